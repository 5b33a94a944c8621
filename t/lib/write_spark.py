"""write_spark.py DIRECTORY SEED JARS - writes random partitioned tables with Apache Spark, and reads them back.

It prints a line for each table: its declaration, a tab, and the rows that Spark has read, both in JSON.
"""

import json
import os
import random
import sys
import tempfile
import time
from collections.abc import Callable
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal

from pyspark.sql import SparkSession

TEXT_CODECS = ['none', 'gzip', 'deflate', 'snappy', 'bzip2']
CODECS = {'json': TEXT_CODECS, 'csv': TEXT_CODECS,
          'avro': ['uncompressed', 'deflate', 'snappy', 'bzip2', 'xz', 'zstandard']}

# Rows of each table.  A third of them share a file, which then has several blocks of Hadoop's snappy.
ROWS = 3000


def random_text() -> str:
    return ''.join(random.choices('ab01 ,;"\'\\/%=:+*?#[{\t\n\u00e9\u732b\U0001f600', k=random.randrange(12)))


def random_time() -> datetime:
    return datetime(1950, 1, 1, tzinfo=UTC) + timedelta(milliseconds=random.randrange(10**13))


# For each Spark type: PostgreSQL's type, and a generator of random values.
SCALARS: dict[str, tuple[str, Callable[[], object]]] = {
    'string': ('text', random_text),
    'int': ('int', lambda: random.randrange(-2**31, 2**31)),
    'bigint': ('bigint', lambda: random.randrange(-2**63, 2**63)),
    'double': ('float8', lambda: random.uniform(-1, 1) * 10.0**random.randrange(-20, 20)),
    'decimal(12,3)': ('numeric(12,3)', lambda: Decimal(random.randrange(-10**11, 10**11)).scaleb(-3)),
    'boolean': ('boolean', lambda: random.random() < 0.5),
    'date': ('date', lambda: date(1900, 1, 1) + timedelta(random.randrange(70000))),
    'timestamp': ('timestamptz', random_time)}
TYPES: dict[str, tuple[str, Callable[[], object]]] = {
    **SCALARS,
    'array<string>': ('text[]', lambda: [random_text() for _ in range(random.randrange(3))]),
    'map<string,int>': ('jsonb', lambda: {random_text(): n for n in range(random.randrange(3))})}


def write_table(spark: SparkSession, directory: str, form: str, codec: str, header: bool) -> None:
    name = f'{form}_{codec}'
    fields = {f'f{i}': kind for i, kind in enumerate(random.sample(list(SCALARS if form == 'csv' else TYPES), 6))}
    keys = {f'p{i}': kind for i, kind in enumerate(['string', *random.sample(list(SCALARS), random.randint(1, 2))])}
    columns = {'id': 'int', 'filler': 'string', **fields, **keys}
    partitions = [[None if n == i + 1 else TYPES[kind][1]() for i, kind in enumerate(keys.values())] for n in range(8)]
    rows = [[n, random.randbytes(150).hex(),
             *(TYPES[kind][1]() if random.random() < 0.8 else None for kind in fields.values()),
             *(partitions[0] if n < ROWS / 3 else random.choice(partitions))] for n in range(ROWS)]
    schema = ', '.join(f'{column} {kind}' for column, kind in columns.items())
    path = f'{directory}/{name}'
    spark.createDataFrame(rows, schema).write.save(path, form, partitionBy=list(keys), compression=codec, header=header)
    read = spark.read.load(path, form, schema, header=header, multiLine=form == 'csv').collect()
    print(json.dumps({
        'name': name, 'format': form, 'header': header, 'written': ROWS,
        'columns': [[column, TYPES[kind][0]] for column, kind in columns.items()],
    }), json.dumps([row.asDict() for row in read], default=str), sep='\t')


def main() -> None:
    directory, seed, jars = sys.argv[1:]
    random.seed(seed)
    with tempfile.TemporaryDirectory() as scratch:
        # Spark must not use the configuration of a cluster that this machine belongs to.
        for name in [name for name in os.environ if name.startswith(('SPARK_', 'PYSPARK_', 'HADOOP_', 'YARN_'))]:
            del os.environ[name]
        os.environ.update(SPARK_LOCAL_IP='127.0.0.1', SPARK_LOCAL_HOSTNAME='localhost', SPARK_LOCAL_DIRS=scratch,
                          PYSPARK_PYTHON=sys.executable, TZ='UTC', LC_ALL='C.UTF-8')
        time.tzset()
        spark = SparkSession.builder.master('local[2]').config(map={
            'spark.driver.bindAddress': '127.0.0.1',
            'spark.driver.extraClassPath': f'{jars}/*',
            'spark.driver.extraJavaOptions': '-XX:TieredStopAtLevel=1',
            'spark.sql.warehouse.dir': scratch,
            'spark.ui.enabled': False,
            'spark.ui.showConsoleProgress': False}).getOrCreate()
        for form, codecs in CODECS.items():
            for i, codec in enumerate(random.sample(codecs, len(codecs))):
                write_table(spark, directory, form, codec, i % 2 == 0)
        spark.stop()


if __name__ == '__main__':
    main()
