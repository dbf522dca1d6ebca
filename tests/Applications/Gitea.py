"""Gitea: users, an organization, a repository, issues, a pull request."""
import base64
import os
import shutil
import uuid

from application import HOST, INSTALLED, PASSWORD, PORT, Application, Client, equal, until

PROGRAM = str(INSTALLED / "conda" / "bin" / "gitea")
REPO = "/api/v1/repos/acme/maps"


class Gitea(Application):
    name, health = "gitea", "/api/healthz"

    def configure(self) -> list[str]:
        settings = self.folder / "app.ini"
        settings.write_text(f"""
WORK_PATH = {self.folder}
[database]
DB_TYPE = postgres
HOST = {HOST}:{PORT}
NAME = gitea
USER = gitea
PASSWD = {PASSWORD}
DB_RETRIES = 1
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {self.port}
DOMAIN = 127.0.0.1
DISABLE_SSH = true
OFFLINE_MODE = true
[security]
INSTALL_LOCK = true
SECRET_KEY = only-for-this-test
[session]
PROVIDER = db
[indexer]
ISSUE_INDEXER_TYPE = db
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
""")
        if os.geteuid() == 0:
            # Gitea does not run as root
            self.user = "nobody"
            shutil.chown(self.folder, self.user)
            shutil.chown(settings, self.user)
        self.gitea = [PROGRAM, "--config", str(settings), "--work-path", str(self.folder)]
        return [*self.gitea, "web"]

    def migrate(self) -> None:
        self.command(*self.gitea, "migrate")
        self.command(*self.gitea, "admin", "user", "create", "--admin", "--username", "ann", "--password", PASSWORD, "--email", "ann@example.invalid")

    def use(self, web: Client) -> None:
        ann, bob = web.of_user("ann", PASSWORD), web.of_user("bob", PASSWORD)
        user = {"username": "bob", "email": "bob@example.invalid", "password": PASSWORD, "must_change_password": False}
        ann("POST", "/api/v1/admin/users", user)
        ann("POST", "/api/v1/admin/users", user, refused=422)
        ann("POST", "/api/v1/orgs", {"username": "acme"})
        ann("POST", "/api/v1/orgs/acme/repos", {"name": "maps", "description": "Rivers and lakes", "auto_init": True, "default_branch": "main"})
        team = ann("POST", "/api/v1/orgs/acme/teams", {"name": "writers", "permission": "write", "includes_all_repositories": True, "units": ["repo.code", "repo.issues", "repo.pulls"]})
        ann("PUT", f"/api/v1/teams/{team['id']}/members/bob")
        ann("PUT", f"{REPO}/topics", {"topics": ["water", "geography"]})
        bob("PUT", "/api/v1/user/starred/acme/maps")

        label = ann("POST", f"{REPO}/labels", {"name": "bug", "color": "#ee0701"})
        milestone = ann("POST", f"{REPO}/milestones", {"title": "First"})
        for number in range(1, 13):
            issue = {"title": f"River {number}", "body": "Волга" if number == 7 else "dry", "labels": [label["id"]] if number % 3 == 0 else [], "milestone": milestone["id"]}
            equal(bob("POST", f"{REPO}/issues", issue)["number"], number)
        ann("POST", f"{REPO}/issues/2/comments", {"body": "A heron was here, @bob; see #3"})
        ann("POST", f"{REPO}/issues/2/reactions", {"content": "heart"})
        ann("POST", f"{REPO}/issues/2/times", {"time": 90})
        ann("PATCH", f"{REPO}/issues/1", {"state": "closed", "title": "Brook", "assignees": ["bob"]})
        ann("DELETE", f"{REPO}/issues/12")

        bob("POST", f"{REPO}/contents/lakes.txt", {"content": base64.b64encode(b"Ladoga\n").decode(), "new_branch": "lakes"})
        equal(bob("POST", f"{REPO}/pulls", {"title": "Add lakes", "head": "lakes", "base": "main"})["number"], 13)
        ann("POST", f"{REPO}/pulls/13/reviews", {"event": "APPROVED", "body": "Fine"})
        until("the pull request can be merged", lambda: ann("GET", f"{REPO}/pulls/13")["mergeable"])
        ann("POST", f"{REPO}/pulls/13/merge", {"Do": "merge"})
        ann("POST", f"{REPO}/releases", {"tag_name": "v1", "name": "One"})
        bob("POST", f"{REPO}/forks", {})
        bob("DELETE", "/api/v1/repos/bob/maps")

    def check(self, web: Client) -> None:
        ann, bob = web.of_user("ann", PASSWORD), web.of_user("bob", PASSWORD)

        def numbers(query: str) -> list[int]:
            return sorted(issue["number"] for issue in bob("GET", f"{REPO}/issues?type=issues&{query}"))

        equal([user["login"] for user in ann("GET", "/api/v1/admin/users")], ["ann", "bob"])
        equal([repo["full_name"] for repo in bob("GET", "/api/v1/repos/search?q=water&topic=true")["data"]], ["acme/maps"])
        repo = bob("GET", REPO)
        equal([repo[count] for count in ("stars_count", "forks_count", "open_issues_count", "release_counter")], [1, 0, 10, 1])
        equal(numbers("labels=bug"), [3, 6, 9])
        equal(numbers("state=closed&assigned_by=bob"), [1])
        equal(numbers("q=HERON"), [2])
        equal(numbers("q=%D0%92%D0%BE%D0%BB%D0%B3%D0%B0"), [7])
        equal([(one["open_issues"], one["closed_issues"]) for one in bob("GET", f"{REPO}/milestones")], [(10, 1)])
        equal([time["time"] for time in ann("GET", f"{REPO}/times")], [90])
        equal(bob("GET", f"{REPO}/pulls/13")["merged"], True)
        equal(bob("GET", f"{REPO}/raw/lakes.txt"), "Ladoga\n")
        assert sum(day["contributions"] for day in bob("GET", "/api/v1/users/bob/heatmap")) >= 12
        assert "River 11" in web("GET", "/acme/maps/issues?sort=mostcomment")
        for page in ("/explore/repos", "/explore/users", "/acme", "/bob?tab=activity", "/acme/maps", "/acme/maps/issues/2", "/acme/maps/pulls/13", "/acme/maps/activity", "/acme/maps/milestones"):
            web("GET", page)

        comment = bob("POST", f"{REPO}/issues/4/comments", {"body": str(uuid.uuid4())})
        equal(ann("GET", f"{REPO}/issues/comments/{comment['id']}")["body"], comment["body"])
        equal([line for line in self.log.read_text().splitlines() if "pq:" in line], [])


Gitea().main()
