-- Declares the table of sales on one PostgreSQL server.  The variable quorum locates HBase.
\set ON_ERROR_STOP on
CREATE EXTENSION IF NOT EXISTS htable_fdw;
CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER hbase;

CREATE FOREIGN TABLE sale (
  shop    text COLLATE "C" NOT NULL,
  at      timestamptz NOT NULL,
  product int NOT NULL,
  cents   int NOT NULL
) SERVER hbase OPTIONS (table_name 'scale_out_sale', family 'd', encoding 'postgres', key 'shop, at');
