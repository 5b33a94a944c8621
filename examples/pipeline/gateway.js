// gateway.js - serves the schema "library" as GraphQL, and the page that uses it.
//
// Settings (environment): DATABASE_URL, a PostgreSQL connection; PORT, on loopback.
'use strict';
const path = require('node:path');
const express = require('express');
const { postgraphile } = require('postgraphile');
const { makePgService } = require('postgraphile/adaptors/pg');
const { grafserv } = require('postgraphile/grafserv/express/v4');
const { makeV4Preset } = require('postgraphile/presets/v4');
const { PostGraphileConnectionFilterPreset } = require('postgraphile-plugin-connection-filter');

const graphql = postgraphile({
  // The V4 preset reads @omit, leaves a column "id" its name, and sorts and filters without an index.
  extends: [makeV4Preset({ extendedErrors: ['errcode', 'constraint'] }), PostGraphileConnectionFilterPreset],
  pgServices: [makePgService({ connectionString: process.env.DATABASE_URL, schemas: ['library'], pubsub: false })],
  grafserv: { graphiqlOnGraphQLGET: false },
  // Conditions that become ranges of row keys; others would read the whole table.
  schema: {
    connectionFilterAllowedOperators: ['equalTo', 'greaterThanOrEqualTo', 'lessThanOrEqualTo', 'startsWith'],
    connectionFilterAllowedFieldTypes: ['String'],
    connectionFilterComputedColumns: false,
    connectionFilterSetofFunctions: false,
  },
  // The filter ignores its options for these.
  disablePlugins: ['PgConnectionArgFilterLogicalOperatorsPlugin', 'PgConnectionArgFilterForwardRelationsPlugin',
    'PgConnectionArgFilterBackwardRelationsPlugin'],
});

const port = Number(process.env.PORT || 8080);
const app = express();

app.disable('x-powered-by');
app.use((request, response, next) => {
  response.set('Content-Security-Policy', "default-src 'self'; frame-ancestors 'none'");
  next();
});
app.use(express.static(path.join(__dirname, 'web')));
// A form of another site can post text, but no JSON without being asked for by this one.
app.post('/graphql', (request, response, next) => (request.is('json') ? next() : response.sendStatus(415)));
graphql.createServ(grafserv).addTo(app);

// A gateway that cannot read the schema or take its port ends with the error.
graphql.getSchema().then(() => {
  const server = app.listen(port, '127.0.0.1');
  server.on('listening', () => console.log(`listening on http://127.0.0.1:${port}`));
  for (const signal of ['SIGTERM', 'SIGINT']) {
    process.on(signal, () => server.close(() => process.exit(0)).closeAllConnections());
  }
});
