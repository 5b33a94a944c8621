"""mlflow_keys.py DATABASE STEP - MLflow logs, upgrades its schema or deletes, for t/full/application_keys.pl."""

import os
import sys

import mlflow
import sqlalchemy
from mlflow.entities import Metric, Param
from mlflow.store.db.utils import _upgrade_db


def log(name: str) -> None:
    """Logs two runs and three traces in a new experiment."""
    client = mlflow.MlflowClient()
    experiment = mlflow.set_experiment(name).experiment_id
    for number in range(2):
        client.log_batch(client.create_run(experiment).info.run_id,
                         [Metric("loss", step / 2, 1000, step) for step in range(5)], [Param("n", str(number))])
    for number in range(3):
        with mlflow.start_span("question") as span:
            span.set_inputs({"prompt": number})
            with mlflow.start_span("model"):
                pass


def delete() -> None:
    """Deletes a run and two traces of each experiment, and prints the error for a tag of a missing trace."""
    client = mlflow.MlflowClient()
    for experiment in "1", "2":
        print(client.delete_traces(experiment, max_timestamp_millis=2**50, max_traces=2), "traces")
        run = client.search_runs([experiment], "params.n = '1'")[0].info.run_id
        client.delete_run(run)
        client._tracking_client.store._hard_delete_run(run)
    try:
        client.set_trace_tag("tr-none", "key", "value")
    except mlflow.MlflowException as error:
        print(str(error).splitlines()[0])


def main() -> None:
    database, step = sys.argv[1:]
    uri = "postgresql://{PGUSER}@{PGHOST}:{PGPORT}/".format(**os.environ) + database
    mlflow.set_tracking_uri(uri)
    if step == "upgrade":
        _upgrade_db(sqlalchemy.create_engine(uri))
    elif step == "delete":
        delete()
    else:
        log(step)


main()
