"""Airflow: a scheduler that runs mapped tasks and passes their results on, variables, searches."""
import contextlib
import os
import signal
import subprocess
import uuid
from collections.abc import Iterator

from application import INSTALLED, Application, Client, equal, until

PROGRAMS = INSTALLED / "airflow" / "bin"
AIRFLOW = str(PROGRAMS / "airflow")
DAG = "/api/v2/dags/rivers"
SOURCE = """
from airflow.sdk import Variable, dag, task

@dag(schedule=None, tags=["water"])
def rivers():
    @task
    def double(number):
        return 2 * number

    @task
    def total(numbers):
        return sum(numbers) + int(Variable.get("number-7"))

    total(double.expand(number=[1, 2]))

rivers()
"""


class Airflow(Application):
    name, health = "airflow", "/api/v2/version"

    def configure(self) -> list[str]:
        base = f"http://127.0.0.1:{self.port}"
        self.environment |= {
            "PATH": f"{PROGRAMS}:{self.environment['PATH']}", "AIRFLOW_HOME": str(self.folder), "SCARF_ANALYTICS": "false",
            "AIRFLOW__DATABASE__SQL_ALCHEMY_CONN": self.url.replace("postgresql:", "postgresql+psycopg2:"),
            "AIRFLOW__CORE__LOAD_EXAMPLES": "false", "AIRFLOW__CORE__PARALLELISM": "2", "AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS": "true",
            "AIRFLOW__API__BASE_URL": base, "AIRFLOW__CORE__EXECUTION_API_SERVER_URL": f"{base}/execution/",
            "AIRFLOW__API_AUTH__JWT_SECRET": "only-for-this-test" * 4,
            # The defaults of 5 and 30 seconds are too short for a busy machine.
            "AIRFLOW__WORKERS__EXECUTION_API_TIMEOUT": "120", "AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT": "300",
        }
        (self.folder / "dags").mkdir(exist_ok=True)
        (self.folder / "dags" / "rivers.py").write_text(SOURCE)
        return [AIRFLOW, "api-server", "--host", "127.0.0.1", "--port", str(self.port), "--workers", "1"]

    def migrate(self) -> None:
        self.command(AIRFLOW, "db", "migrate")
        self.command(AIRFLOW, "dags", "reserialize")

    def use(self, web: Client) -> None:
        admin = signed_in(web)
        for number in range(12):
            admin("POST", "/api/v2/variables", {"key": f"number-{number}", "value": str(number)})
        admin("POST", "/api/v2/variables", {"key": "number-0", "value": "again"}, refused=409)
        admin("PATCH", DAG, {"is_paused": False})
        self.run(admin, "first")

    def check(self, web: Client) -> None:
        admin = signed_in(web)
        equal([dag["dag_id"] for dag in admin("GET", "/api/v2/dags?tags=water")["dags"]], ["rivers"])
        found = admin("GET", "/api/v2/variables?variable_key_pattern=NUMBER-1&order_by=key")["variables"]
        equal([variable["value"] for variable in found], ["1", "10", "11"])
        tasks = admin("GET", f"{DAG}/dagRuns/first/taskInstances?state=success")["task_instances"]
        equal(sorted((task["task_id"], task["map_index"]) for task in tasks), [("double", 0), ("double", 1), ("total", -1)])
        for page in ("/ui/dags", "/ui/grid/runs/rivers", "/ui/dashboard/dag_stats", "/api/v2/eventLogs", "/api/v2/pools", f"{DAG}/details"):
            admin("GET", page)
        self.run(admin, str(uuid.uuid4()))

    def run(self, admin: Client, name: str) -> None:
        run = f"{DAG}/dagRuns/{name}"
        admin("POST", f"{DAG}/dagRuns", {"dag_run_id": name, "logical_date": None})
        with self.scheduling() as scheduler:
            until("the run has ended", lambda: scheduler.poll() is not None or admin("GET", run)["state"] in ("success", "failed"), 600)
        equal(admin("GET", run)["state"], "success")
        equal(admin("GET", f"{run}/taskInstances/total/xcomEntries/return_value")["value"], 13)

    @contextlib.contextmanager
    def scheduling(self) -> Iterator[subprocess.Popen[bytes]]:
        # Its server of logs would listen on all addresses.
        command = [AIRFLOW, "scheduler", "--skip-serve-logs"]
        with self.log.open("a") as log:
            scheduler = subprocess.Popen(command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        try:
            yield scheduler
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(scheduler.pid, signal.SIGKILL)
            scheduler.wait()


def signed_in(web: Client) -> Client:
    return Client(web.base, {"Authorization": "Bearer " + web("GET", "/auth/token")["access_token"]})


Airflow().main()
