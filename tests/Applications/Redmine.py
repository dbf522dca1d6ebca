"""Redmine: users, nested projects and issues, a wiki, time entries, searches and reports."""
import shutil
import uuid

from application import HOST, INSTALLED, PASSWORD, PORT, Application, Client, equal


class Redmine(Application):
    name, health = "redmine", "/robots.txt"

    def configure(self) -> list[str]:
        home = self.folder / "redmine"
        if not home.exists():
            # Debian's links lead to /etc and /var, and to scripts for browsers
            shutil.copytree(INSTALLED / "debian" / "usr" / "share" / "redmine", home, ignore=lambda folder, names: [name for name in names if INSTALLED.joinpath(folder, name).is_symlink()])
            (home / "Gemfile.local").write_text("gem 'pg'\ngem 'webrick'\n")
        settings = home / "instances" / "default" / "config"
        settings.mkdir(parents=True, exist_ok=True)
        (settings / "secret_key.txt").write_text("only-for-this-test")
        (settings / "database.yml").write_text(f"production:\n  adapter: postgresql\n  host: {HOST}\n  port: {PORT}\n  database: redmine\n  username: redmine\n  password: {PASSWORD}\n")
        self.environment |= {"RAILS_ENV": "production", "REDMINE_LANG": "en"}
        self.log = settings.with_name("log") / "production.log"
        self.log.parent.mkdir(exist_ok=True)
        self.rails = ["env", "-C", str(home), "ruby", "bin/rails"]
        return [*self.rails, "server", "--using=webrick", "--binding=127.0.0.1", f"--port={self.port}"]

    def migrate(self) -> None:
        self.command("env", "-C", str(self.folder / "redmine"), "bundle", "install", "--local")
        self.command(*self.rails, "db:migrate")
        assert "data loaded" in self.command(*self.rails, "redmine:load_default_data")
        self.command(*self.rails, "runner", f"Setting.rest_api_enabled = '1'; User.find_by!(login: 'admin').update!(password: '{PASSWORD}', must_change_passwd: false)")

    def use(self, web: Client) -> None:
        admin, bob = web.of_user("admin", PASSWORD), web.of_user("bob", PASSWORD)
        user = {"login": "bob", "firstname": "Bob", "lastname": "Brook", "mail": "bob@example.invalid", "password": PASSWORD}
        bob_id = admin("POST", "/users.json", {"user": user})["user"]["id"]
        admin("POST", "/users.json", {"user": user | {"login": "BOB", "mail": "other@example.invalid"}}, refused=422)
        project = admin("POST", "/projects.json", {"project": {"name": "Maps", "identifier": "maps"}})["project"]["id"]
        for name in ("lakes", "hills"):
            admin("POST", "/projects.json", {"project": {"name": name, "identifier": name, "parent_id": project, "inherit_members": True}})
        manager = next(role["id"] for role in admin("GET", "/roles.json")["roles"] if role["name"] == "Manager")
        admin("POST", "/projects/maps/memberships.json", {"membership": {"user_id": bob_id, "role_ids": [manager]}})
        version = bob("POST", "/projects/maps/versions.json", {"version": {"name": "First"}})["version"]["id"]
        for number in range(1, 13):
            issue = {"project_id": "maps", "subject": f"River {number}", "description": "Волга" if number == 7 else "dry", "fixed_version_id": version, "estimated_hours": number}
            equal(bob("POST", "/issues.json", {"issue": issue | ({"parent_issue_id": 2} if number % 3 == 0 else {})})["issue"]["id"], number)
        bob("PUT", "/issues/1.json", {"issue": {"status_id": 5, "assigned_to_id": bob_id, "notes": "A heron was here"}})
        bob("PUT", "/issues/9.json", {"issue": {"parent_issue_id": 3}})
        bob("POST", "/issues/4/relations.json", {"relation": {"issue_to_id": 5, "relation_type": "blocks"}})
        bob("POST", "/time_entries.json", {"time_entry": {"issue_id": 9, "hours": 1.5, "activity_id": bob("GET", "/enumerations/time_entry_activities.json")["time_entry_activities"][0]["id"]}})
        for text in ("Ladoga", "Ladoga and Onega"):
            bob("PUT", "/projects/maps/wiki/Lakes.json", {"wiki_page": {"text": text}})
        bob("DELETE", "/issues/12.json")
        admin("DELETE", "/projects/hills.json")

    def check(self, web: Client) -> None:
        bob = web.of_user("bob", PASSWORD)

        def numbers(query: str) -> list[int]:
            return [issue["id"] for issue in bob("GET", f"/issues.json?{query}")["issues"]]

        def found(words: str) -> list[tuple[str, int]]:
            return [(result["type"], result["id"]) for result in bob("GET", f"/search.json?q={words}")["results"]]

        equal([project["identifier"] for project in bob("GET", "/projects.json")["projects"]], ["maps", "lakes"])
        equal(numbers("sort=estimated_hours:desc&limit=3"), [11, 10, 9])
        equal(numbers("parent_id=~2&sort=id"), [3, 6, 9])
        equal(numbers("status_id=closed&assigned_to_id=me"), [1])
        equal(numbers("blocks=*"), [4])
        equal(found("HERON"), [("issue-closed", 1)])
        equal(found("%D0%92%D0%BE%D0%BB%D0%B3%D0%B0"), [("issue", 7)])
        equal(found("onega"), [("wiki-page", 1)])
        parent = bob("GET", "/issues/2.json")["issue"]
        equal((parent["total_estimated_hours"], parent["total_spent_hours"]), (20, 1.5))
        equal(bob("GET", "/projects/maps/wiki/Lakes/1.json")["wiki_page"]["text"], "Ladoga")
        assert "River 11" in web("GET", "/projects/maps/issues?set_filter=1&group_by=fixed_version&t[]=estimated_hours&t[]=spent_hours&sort=total_spent_hours:desc")
        for page in ("", "/activity", "/roadmap", "/issues/gantt", "/issues/calendar", "/issues/report", "/time_entries/report?criteria[]=user&columns=week", "/wiki/Lakes/history"):
            web("GET", f"/projects/maps{page}")

        notes = str(uuid.uuid4())
        bob("PUT", "/issues/8.json", {"issue": {"notes": notes}})
        equal(bob("GET", "/issues/8.json?include=journals")["issue"]["journals"][-1]["notes"], notes)


Redmine().main()
