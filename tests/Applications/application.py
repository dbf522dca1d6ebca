"""What the programs beside this file share: an application's server, its HTTP interface, and the order of a run.

A program is run in a folder that it keeps the application's files in, with the server of the PG* variables:
  NAME.py begin   makes a user and a database, migrates, uses the application, restarts it and looks for its data
  NAME.py again   starts it, looks for its data, and writes some more
"begin REPLICASET" places the database at that replicaset.
A library has no server: a program in its own language uses it, and is started anew for each step.
"""
from __future__ import annotations

import base64
import contextlib
import http.cookiejar
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

INSTALLED = Path(__file__).resolve().parents[2] / "artifacts" / "applications"
HOST, PORT = os.environ["PGHOST"], os.environ["PGPORT"]
PASSWORD = "An0ther-secret"
START_SECONDS = 900


def equal(seen: Any, expected: Any) -> None:
    assert seen == expected, f"{seen!r} instead of {expected!r}"


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]


class Client:
    """Asks one server, never through a proxy, and keeps its cookies."""

    def __init__(self, base: str, headers: dict[str, str] | None = None) -> None:
        self.base, self.headers = base, headers or {}
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))

    def of_user(self, name: str, password: str) -> Client:
        return Client(self.base, {"Authorization": "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()})

    def __call__(self, method: str, path: str, body: Any = None, refused: int | None = None) -> Any:
        """Gives the answer, parsed if it is JSON. Its status must be `refused`, or else one of success."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.base + path, data, {"Content-Type": "application/json", **self.headers} if data else self.headers, method=method)
        try:
            answer = self.opener.open(request, timeout=300)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            text = answer.read().decode()
        assert answer.status == refused if refused else answer.status < 300, f"{method} {path}: {answer.status} {text[:2000]}"
        return json.loads(text) if text and answer.headers.get_content_type() == "application/json" else text


class Program:
    name: str
    """Also that of its user and its database."""

    def __init__(self) -> None:
        self.folder = Path.cwd()
        self.url = f"postgresql://{self.name}:{PASSWORD}@{HOST}:{PORT}/{self.name}"
        self.environment = {
            "PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": str(self.folder), "LANG": "C.UTF-8", "DO_NOT_TRACK": "1", "AWS_EC2_METADATA_DISABLED": "true",
        }
        self.user: str | None = None

    def begin(self) -> None:
        raise NotImplementedError

    def again(self) -> None:
        raise NotImplementedError

    def command(self, *words: str) -> str:
        done = subprocess.run(words, env=self.environment, user=self.user, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        assert done.returncode == 0, f"{' '.join(words)} ended with {done.returncode}:\n{done.stdout[-6000:]}"
        return done.stdout

    def main(self) -> None:
        signal.signal(signal.SIGTERM, lambda *_: sys.exit("told to stop"))
        if sys.argv[1] == "begin":
            statements = [f"CREATE ROLE {self.name} WITH LOGIN PASSWORD '{PASSWORD}'", f"CREATE DATABASE {self.name} WITH OWNER {self.name} ENCODING 'UTF8'"]
            statements += [f"ALTER DATABASE {self.name} SET REPLICASET {replicaset}" for replicaset in sys.argv[2:]]
            subprocess.run(["psql", "-X", "-q", "-v", "ON_ERROR_STOP=1", *(f"--command={statement}" for statement in statements)], check=True)
            self.begin()
        self.again()
        print("done")


class Library(Program):
    """Its program gets "use" or "check" as the last argument. Both mean what the methods of Application do."""

    def __init__(self, name: str, *program: str) -> None:
        self.name, self.program = name, program
        super().__init__()
        self.environment |= {
            "DATABASE_URL": self.url, "NODE_PATH": str(INSTALLED / "node_modules"),
            "CONNECTION_STRING": f"Host={HOST};Port={PORT};Username={name};Password={PASSWORD};Database={name};Include Error Detail=true",
        }

    @staticmethod
    def of_dotnet(name: str) -> Library:
        return Library(name, shutil.which("dotnet") or "dotnet", str(INSTALLED / "dotnet" / "Picodata.Applications.dll"), name)

    def begin(self) -> None:
        self.command(*self.program, "use")

    def again(self) -> None:
        self.command(*self.program, "check")


class Application(Program):
    health: str
    """A path that answers when it is ready."""

    def __init__(self) -> None:
        super().__init__()
        self.port = free_port()
        self.log = self.folder / "application.log"
        self.server = self.configure()

    def configure(self) -> list[str]:
        """Writes its settings; gives the command of its server."""
        raise NotImplementedError

    def migrate(self) -> None:
        """What is done before the first start, for those that do not migrate when they start."""

    def use(self, web: Client) -> None:
        raise NotImplementedError

    def check(self, web: Client) -> None:
        """Finds what `use` made, and writes something that a later check does not mind."""
        raise NotImplementedError

    @contextlib.contextmanager
    def serving(self, command: list[str]) -> Iterator[Client]:
        with self.log.open("a") as log:
            server = subprocess.Popen(command, env=self.environment, user=self.user, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        try:
            web = Client(f"http://127.0.0.1:{self.port}")
            self.wait(server, web)
            yield web
            served = self.log.stat().st_size
            server.terminate()
            server.wait(120)
            # A stopping application aborts its background jobs and logs that as errors. A later check must not see them.
            os.truncate(self.log, served)
        except BaseException:
            print(self.log.read_text(errors="replace")[-8000:], file=sys.stderr)
            raise
        finally:
            # its workers too
            with contextlib.suppress(ProcessLookupError):
                os.killpg(server.pid, signal.SIGKILL)
            server.wait()

    def wait(self, server: subprocess.Popen[bytes], web: Client) -> None:
        end = time.monotonic() + START_SECONDS
        while True:
            assert server.poll() is None, f"{self.name} ended with {server.returncode}"
            assert time.monotonic() < end, f"{self.name} did not start"
            with contextlib.suppress(OSError):
                web("GET", self.health)
                return
            time.sleep(0.2)

    def begin(self) -> None:
        self.migrate()
        with self.serving(self.server) as web:
            self.use(web)

    def again(self) -> None:
        with self.serving(self.server) as web:
            self.check(web)


def until(what: str, condition: Callable[[], object], seconds: float = 120) -> None:
    """For what an application does in the background."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"not in time: {what}"
        time.sleep(0.2)
