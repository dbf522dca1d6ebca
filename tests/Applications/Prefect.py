"""Prefect: flows with tasks, a retry and a failure, variables, a deployment with a schedule, searches."""
import uuid
from typing import Any

from application import INSTALLED, Application, Client, equal, until

PROGRAMS = INSTALLED / "prefect" / "bin"
FLOWS = """
from prefect import flow, tags, task
from prefect.runtime import task_run

@task(retries=1)
def double(number):
    assert number != 2 or task_run.run_count == 2
    return 2 * number

@flow
def rivers():
    return sum(double(number) for number in range(20))

@flow
def drought():
    raise ValueError("expected")

with tags("water"):
    assert rivers() == 380
assert drought(return_state=True).is_failed()
"""


class Prefect(Application):
    name, health = "prefect", "/api/health"

    def configure(self) -> list[str]:
        self.environment |= {
            "PREFECT_HOME": str(self.folder), "PREFECT_API_URL": f"http://127.0.0.1:{self.port}/api", "PREFECT_UI_ENABLED": "false",
            "PREFECT_API_DATABASE_CONNECTION_URL": self.url.replace("postgresql:", "postgresql+asyncpg:"),
            "PREFECT_SERVER_ANALYTICS_ENABLED": "false", "PREFECT_CLOUD_ENABLE_ORCHESTRATION_TELEMETRY": "false",
            # The defaults of 5 and 10 seconds are too short for a busy machine.
            "PREFECT_SERVER_DATABASE_CONNECTION_TIMEOUT": "120", "PREFECT_SERVER_DATABASE_TIMEOUT": "120",
            "PREFECT_SERVER_SERVICES_SCHEDULER_RECENT_DEPLOYMENTS_LOOP_SECONDS": "2", "PREFECT_SERVER_SERVICES_SCHEDULER_LOOP_SECONDS": "10",
        }
        return [str(PROGRAMS / "prefect"), "server", "start", "--analytics-off", "--host", "127.0.0.1", "--port", str(self.port)]

    def migrate(self) -> None:
        self.command(str(PROGRAMS / "prefect"), "server", "database", "upgrade", "--yes")

    def use(self, web: Client) -> None:
        (self.folder / "flows.py").write_text(FLOWS)
        self.command(str(PROGRAMS / "python"), "flows.py")
        web("POST", "/api/variables/", {"name": "bird", "value": {"kind": "heron"}})
        web("POST", "/api/variables/", {"name": "bird", "value": 1}, refused=409)
        schedule = {"active": True, "schedule": {"interval": 7 * 86400}}
        web("POST", "/api/deployments/", {"name": "weekly", "flow_id": web("GET", "/api/flows/name/rivers")["id"], "schedules": [schedule]})
        until("the tasks are recorded", lambda: web("POST", "/api/task_runs/count", {"task_runs": state("COMPLETED")}) == 20)
        until("runs are scheduled", lambda: web("POST", "/api/flow_runs/count", {"flow_runs": state("SCHEDULED")}) >= 3)
        events = {"filter": {"event": {"name": ["prefect.flow-run.Failed"]}}}
        until("the events are recorded", lambda: web("POST", "/api/events/filter", events)["total"] == 1)
        self.assert_no_errors()

    def check(self, web: Client) -> None:
        def runs(**filters: Any) -> list[str]:
            return [run["state_name"] for run in web("POST", "/api/flow_runs/filter", filters)]

        equal([flow["name"] for flow in web("POST", "/api/flows/filter", {"sort": "NAME_ASC"})], ["drought", "rivers"])
        equal(runs(flow_runs={"tags": {"all_": ["water"]}}), ["Completed"])
        equal(runs(flows={"name": {"like_": "ROUGH"}}), ["Failed"])
        equal(sorted(task["run_count"] for task in web("POST", "/api/task_runs/filter", {})), [1] * 19 + [2])
        equal(web("GET", "/api/variables/name/bird")["value"], {"kind": "heron"})

        deployment = web("GET", "/api/deployments/name/rivers/weekly")["id"]
        tag = str(uuid.uuid4())
        run = web("POST", f"/api/deployments/{deployment}/create_flow_run", {"tags": [tag]})
        equal(web("POST", f"/api/flow_runs/{run['id']}/set_state", {"state": {"type": "CANCELLED"}})["status"], "ACCEPT")
        equal(runs(flow_runs={"tags": {"all_": [tag]}}), ["Cancelled"])
        self.assert_no_errors()

    def assert_no_errors(self) -> None:
        """Its services only log what fails."""
        equal([line for line in self.log.read_text().splitlines() if "asyncpg.exceptions" in line], [])


def state(kind: str) -> dict[str, Any]:
    return {"state": {"type": {"any_": [kind]}}}


Prefect().main()
