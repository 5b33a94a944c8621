-- Makes one worker's table available in a schema.  The variables are name, host, port and dbname.
\set ON_ERROR_STOP on
CREATE EXTENSION IF NOT EXISTS postgres_fdw;
CREATE SERVER :"name" FOREIGN DATA WRAPPER postgres_fdw
  OPTIONS (host :'host', port :'port', dbname :'dbname', async_capable 'on', fetch_size '10000');
CREATE USER MAPPING FOR CURRENT_USER SERVER :"name";
CREATE SCHEMA :"name";
IMPORT FOREIGN SCHEMA public LIMIT TO (sale) FROM SERVER :"name" INTO :"name";
