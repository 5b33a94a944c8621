"""report.py JDBC_URL... - prints the revenue by product.  Spark reads two key ranges from each PostgreSQL server."""

import sys
from functools import reduce

from pyspark.sql import DataFrame, SparkSession

urls = sys.argv[1:]
if not urls:
    sys.exit(__doc__)
spark = SparkSession.builder.appName('revenue by product').getOrCreate()
driver = {'driver': 'org.postgresql.Driver', 'fetchsize': '10000'}

ranges = spark.read.jdbc(urls[0], f"htable_key_ranges('sale', {2 * len(urls)})", properties=driver)
predicates = [row[0] for row in ranges.collect()]
parts = [spark.read.jdbc(url, 'sale', predicates=predicates[i::len(urls)], properties=driver)
         for i, url in enumerate(urls)]
report = reduce(DataFrame.union, parts).groupBy('product').sum('cents')

for product, cents in sorted(report.collect()):
    print(f'{product}|{cents}')
spark.stop()
