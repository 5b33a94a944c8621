-- Variables that tell whether the HBase under test is older than a release, for the few
-- places where its answers differ.
\set release ''
\getenv release HTABLE_HBASE_RELEASE
SELECT :'release' ~ '^2\.[0-2]\.' AS before_2_3, :'release' ~ '^2\.[0-3]\.' AS before_2_4,
       :'release' ~ '^2\.[0-4]\.' AS before_2_5 \gset
