-- For template1: every foreign server of a database made from it logs in by Kerberos,
-- and its rows travel as HTABLE_TEST_PROTECTION and HTABLE_TEST_TLS say.  So tests of an
-- open HBase run on a secured one.
\getenv keytabs HTABLE_KEYTABS
\getenv protection HTABLE_TEST_PROTECTION
\getenv tls HTABLE_TEST_TLS
SELECT format('ADD auth ''kerberos'', ADD keytab %L, ADD principal ''pgsvc'', ADD protection %L, ADD tls %L',
              :'keytabs' || '/pgsvc.keytab', :'protection', :'tls')
  || CASE :'tls' WHEN 'on' THEN format(', ADD tls_ca %L', :'keytabs' || '/ca.pem') ELSE '' END
  || :'more' AS options \gset
\ir server_options.sql
