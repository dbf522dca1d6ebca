"""MLflow's tracking server: experiments, runs, metrics, searches, the model registry."""
import uuid
from typing import Any

from application import INSTALLED, Application, Client, equal

PROGRAMS = INSTALLED / "conda" / "bin"
API = "/api/2.0/mlflow"


class MLflow(Application):
    name, health = "mlflow", "/health"

    def configure(self) -> list[str]:
        self.environment |= {"PATH": f"{PROGRAMS}:/usr/bin:/bin", "MLFLOW_DISABLE_TELEMETRY": "true", "DO_NOT_TRACK": "true", "MLFLOW_SERVER_ENABLE_JOB_EXECUTION": "false"}
        return [str(PROGRAMS / "mlflow"), "server", "--backend-store-uri", self.url.replace("postgresql:", "postgresql+psycopg2:"), "--host", "127.0.0.1", "--port", str(self.port), "--workers", "1"]

    def use(self, web: Client) -> None:
        experiment = web("POST", f"{API}/experiments/create", {"name": "Rivers", "tags": [{"key": "team", "value": "water"}]})["experiment_id"]
        web("POST", f"{API}/experiments/create", {"name": "Rivers"}, refused=400)
        runs = []
        for number in range(12):
            run = web("POST", f"{API}/runs/create", {"experiment_id": experiment, "run_name": f"run {number}", "start_time": 1000 + number})["run"]["info"]["run_id"]
            metrics = [{"key": "loss", "value": (number + 1) / (step + 1), "timestamp": 2000 + step, "step": step} for step in range(4)]
            web("POST", f"{API}/runs/log-batch", {"run_id": run, "metrics": metrics, "params": [{"key": "depth", "value": str(number % 3)}], "tags": [{"key": "by", "value": "Ann"}]})
            web("POST", f"{API}/runs/update", {"run_id": run, "status": "FINISHED", "end_time": 3000})
            runs.append(run)
        web("POST", f"{API}/runs/log-parameter", {"run_id": runs[0], "key": "depth", "value": "other"}, refused=400)
        web("POST", f"{API}/runs/log-metric", {"run_id": runs[1], "key": "gain", "value": "NaN", "timestamp": 1})
        web("POST", f"{API}/runs/log-metric", {"run_id": runs[2], "key": "gain", "value": 0.5, "timestamp": 1})
        web("POST", f"{API}/runs/set-tag", {"run_id": runs[3], "key": "by", "value": "Bob"})
        web("POST", f"{API}/runs/log-inputs", {"run_id": runs[3], "datasets": [{"dataset": {"name": "lakes", "digest": "1", "source_type": "local", "source": "{}"}}]})
        web("POST", f"{API}/runs/delete", {"run_id": runs[11]})

        web("POST", f"{API}/registered-models/create", {"name": "flow"})
        for run in runs[:3]:
            web("POST", f"{API}/model-versions/create", {"name": "flow", "source": f"runs:/{run}/model", "run_id": run, "tags": [{"key": "kind", "value": "tree"}]})
        web("POST", f"{API}/registered-models/alias", {"name": "flow", "alias": "best", "version": "2"})
        web("POST", f"{API}/registered-models/rename", {"name": "flow", "new_name": "current"})
        web("DELETE", f"{API}/model-versions/delete", {"name": "current", "version": "3"})

    def check(self, web: Client) -> None:
        [experiment] = web("POST", f"{API}/experiments/search", {"filter": "name ILIKE 'riv%' AND tags.team = 'water'", "max_results": 10})["experiments"]

        def search(**query: Any) -> list[Any]:
            return web("POST", f"{API}/runs/search", {"experiment_ids": [experiment["experiment_id"]], **query})["runs"]

        def numbers(**query: Any) -> list[int]:
            return [int(run["info"]["run_name"].split()[1]) for run in search(**query)]

        equal(numbers(filter="metrics.loss > 1 AND params.depth = '1'", order_by=["metrics.loss DESC"]), [10, 7, 4])
        equal(numbers(order_by=["metrics.gain"], max_results=3), [2, 1, 10])
        equal(numbers(filter="tags.by = 'Bob' AND datasets.name = 'lakes'"), [3])
        equal(numbers(run_view_type="DELETED_ONLY"), [11])
        run = search(filter="run_name = 'run 5'")[0]["info"]["run_id"]
        equal(sorted(metric["value"] for metric in web("GET", f"{API}/metrics/get-history?run_id={run}&metric_key=loss&max_results=10")["metrics"]), [1.5, 2, 3, 6])
        equal(web("GET", f"{API}/registered-models/alias?name=current&alias=best")["model_version"]["version"], "2")
        equal([version["version"] for version in web("GET", f"{API}/model-versions/search?filter=tags.kind%3D'tree'&order_by=version_number")["model_versions"]], ["1", "2"])
        equal([model["name"] for model in web("GET", f"{API}/registered-models/search")["registered_models"]], ["current"])

        name = str(uuid.uuid4())
        made = web("POST", f"{API}/experiments/create", {"name": name})["experiment_id"]
        equal(web("GET", f"{API}/experiments/get?experiment_id={made}")["experiment"]["name"], name)


MLflow().main()
