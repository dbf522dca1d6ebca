"""Unleash: users, feature flags with strategies, segments and tags, searches, what its clients fetch."""
import uuid

from application import INSTALLED, PASSWORD, Application, Client, equal, until

FLAGS = "/api/admin/projects/default/features"
TOKEN = "default:development.only-for-this-test"


class Unleash(Application):
    name, health = "unleash", "/health"

    def configure(self) -> list[str]:
        self.environment |= {
            "DATABASE_URL": self.url, "DATABASE_SSL": "false", "HTTP_HOST": "127.0.0.1", "HTTP_PORT": str(self.port), "NODE_ENV": "production", "LOG_LEVEL": "warn",
            "CHECK_VERSION": "false", "SEND_TELEMETRY": "false",
            "UNLEASH_DEFAULT_ADMIN_USERNAME": "ann", "UNLEASH_DEFAULT_ADMIN_PASSWORD": PASSWORD, "INIT_BACKEND_API_TOKENS": TOKEN,
        }
        return [str(INSTALLED / "conda" / "bin" / "node"), str(INSTALLED / "node_modules" / "unleash-server" / "dist" / "server.js")]

    def use(self, web: Client) -> None:
        web("POST", "/auth/simple/login", {"username": "ann", "password": PASSWORD})
        web("POST", "/api/admin/user-admin", {"username": "bob", "password": PASSWORD, "rootRole": "Editor", "sendEmail": False})
        web("POST", "/api/admin/context", {"name": "region", "legalValues": [{"value": "north"}, {"value": "south"}]})
        north = [{"contextName": "region", "operator": "IN", "values": ["north"]}]
        segment = web("POST", "/api/admin/segments", {"name": "North", "constraints": north})
        for number in range(12):
            web("POST", FLAGS, {"name": f"river-{number:02}", "description": "A heron" if number == 7 else "dry", "type": "experiment" if number % 3 == 0 else "release"})
        web("POST", FLAGS, {"name": "river-00"}, refused=409)
        rollout = {"name": "flexibleRollout", "parameters": {"rollout": "100", "stickiness": "default", "groupId": "rivers"}, "segments": [segment["id"]]}
        web("POST", f"{FLAGS}/river-01/environments/development/strategies", rollout)
        web("POST", f"{FLAGS}/river-01/environments/development/on", {})
        web("POST", f"{FLAGS}/river-02/dependencies", {"feature": "river-01"})
        web("POST", "/api/admin/features/river-04/tags", {"type": "simple", "value": "water"})
        web("POST", f"{FLAGS}/river-05/favorites", {})
        web("PATCH", f"{FLAGS}/river-05", [{"op": "replace", "path": "/description", "value": "Changed"}])
        web("DELETE", f"{FLAGS}/river-10")
        web("DELETE", f"{FLAGS}/river-11")
        # Unleash inserts this stage in the background. After the flag's deletion, that insert would violate its foreign key.
        until("the flag is archived", lambda: "archived" in [one["stage"] for one in web("GET", f"{FLAGS}/river-11/lifecycle")])
        web("DELETE", "/api/admin/archive/river-11")

    def check(self, web: Client) -> None:
        web("POST", "/auth/simple/login", {"username": "ann", "password": PASSWORD})
        Client(web.base)("POST", "/auth/simple/login", {"username": "bob", "password": PASSWORD})

        def numbers(query: str) -> list[int]:
            return [int(flag["name"][-2:]) for flag in web("GET", f"/api/admin/search/features?sortBy=name&{query}")["features"]]

        equal(numbers("query=HERON"), [7])
        equal(numbers("type=IS:experiment&sortOrder=desc"), [9, 6, 3, 0])
        equal(numbers("tag=INCLUDE:simple:water"), [4])
        equal(numbers("segment=INCLUDE:North"), [1])
        equal(numbers("favoritesFirst=true&limit=3"), [5, 0, 1])
        equal(numbers("archived=IS:true"), [10])
        equal(web("GET", f"{FLAGS}/river-05")["description"], "Changed")
        equal(web("GET", "/api/admin/search/events?type=IS:feature-created")["total"], 12)
        flags = Client(web.base, {"Authorization": TOKEN})("GET", "/api/client/features")["features"]
        equal((len(flags), [flag["name"] for flag in flags if flag["enabled"]]), (10, ["river-01"]))
        for region, enabled in (("north", ["river-01"]), ("south", [])):
            tried = web("POST", "/api/admin/playground", {"environment": "development", "projects": "*", "context": {"appName": "test", "region": region}})
            equal([flag["name"] for flag in tried["features"] if flag["isEnabled"]], enabled)
        for page in ("projects", "projects/default/overview", "projects/default/status", "projects/default/insights", "personal-dashboard", "instance-admin/statistics", "user-admin", "metrics/applications"):
            web("GET", f"/api/admin/{page}")

        value = str(uuid.uuid4())
        web("POST", "/api/admin/features/river-08/tags", {"type": "simple", "value": value})
        equal(numbers(f"tag=INCLUDE:simple:{value}"), [8])
        # its scheduled jobs only log what fails
        equal([line for line in self.log.read_text().splitlines() if "[ERROR]" in line], [])


Unleash().main()
