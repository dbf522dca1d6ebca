#!/usr/bin/env python3
"""Writes down what clients ask of PostgreSQL's catalogs: psql.sql, jdbc.sql and sqlalchemy.sql beside this file, each statement with the columns that PostgreSQL gives it.

Needs PostgreSQL 15, psql, java with Debian's libpostgresql-jdbc-java, python3-sqlalchemy and python3-psycopg2, and must run as root or as the user postgres.
"""
from __future__ import annotations

import csv
import os
import pty
import re
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
PROGRAMS = "/usr/lib/postgresql/15/bin"
JDBC = "/usr/share/java/postgresql.jar"
COMMANDS = r"""
\d
\d+
\d t
\d+ t
\d c
\d t_pkey
\d t_name_i
\d v
\d+ v
\d sq
\d c_id_seq
\d pg_class
\dt
\dt+ t*
\dt *.*
\di
\di+
\dv+
\ds+
\dm
\dn+
\du+
\dg
\l+
\df
\df+ lower
\df lower text
\dfa
\da
\dT
\dT+ int4
\dp
\z t
\dx
\db+
\dL
\dC
\do
\dO
\dD
\ddp
\dRp
\dRs
\des
\dew
\deu
\det
\dy
\dF
\dFp
\dX
\dP
\dPi
\dA
\dAc
\dc
\dd
\dl
\drds
\dconfig
\dconfig work_mem
\dE
\sv v
""".split("\n")[1:-1]
COMPLETIONS = [
    "select * from ", "select * from t", "insert into ", "update ", "delete from ", "\\d ", "\\dt ", "\\di ", "\\df lo", "alter table ", "alter table t ", "alter table t drop column ", "alter table t alter column ",
    "drop table ", "drop index ", "drop view ", "drop sequence ", "create index on ", "create index on t (", "grant select on ", "grant select on t to ", "set ", "show ", "truncate ",
    "copy ", "vacuum ", "analyze ", "select * from t where ", "drop user ", "alter user ", "comment on table ", "comment on column ", "reindex table ", "select * from pg_catalog.pg_cl",
]


class Server:
    """A PostgreSQL that writes down all statements."""

    def __init__(self, folder: str) -> None:
        self.folder = folder
        shutil.chown(folder, "postgres")
        self.run("initdb", "-D", f"{folder}/data", "-U", "postgres", "--locale=C", "-E", "UTF8", "-N")
        self.run("pg_ctl", "-D", f"{folder}/data", "-l", f"{folder}/log", "-w", "-s", "-o",
                 f"-k {folder} -p 54329 -c listen_addresses=127.0.0.1 -c fsync=off -c log_statement=all -c logging_collector=on -c log_destination=csvlog -c log_filename=all.log", "start")

    def run(self, program: str, *arguments: str) -> None:
        subprocess.run(["runuser", "-u", "postgres", "--", f"{PROGRAMS}/{program}", *arguments], check=True, stdout=subprocess.DEVNULL)

    def psql(self, *arguments: str, text: str | None = None) -> str:
        return subprocess.run(["psql", "-X", "-h", self.folder, "-p", "54329", "-U", "postgres", *arguments], input=text, capture_output=True, text=True, check=False).stdout

    def statements(self) -> list[tuple[str, str]]:
        """Application and text of each statement until now, in order."""
        found = []
        with open(f"{self.folder}/data/log/all.csv", newline="", encoding="utf-8") as log:
            for row in csv.reader(log):
                if match := re.match(r"(?:statement|execute [^:]*): (.*)", row[13], re.S):
                    found.append((row[22], match.group(1).strip()))
        return found


def record(server: Server) -> dict[str, list[str]]:
    """What each client sends."""
    server.psql("-q", "-f", f"{HERE}/setup.sql")
    marks = [len(server.statements())]
    for command in COMMANDS:
        server.psql("-c", command)
    for words in COMPLETIONS:
        complete(server, words)
    marks.append(len(server.statements()))
    subprocess.run(["java", "-cp", JDBC, f"{HERE}/Metadata.java", "jdbc:postgresql://127.0.0.1:54329/postgres?user=postgres"], check=True)
    marks.append(len(server.statements()))
    subprocess.run(["/usr/bin/python3", __file__, "reflect", "postgresql://postgres@127.0.0.1:54329/postgres"], check=True)
    marks.append(len(server.statements()))
    texts = [text for _, text in server.statements()]
    return {name: list(dict.fromkeys(texts[first:last])) for name, first, last in zip(("psql", "jdbc", "sqlalchemy"), marks, marks[1:])}


def complete(server: Server, words: str) -> None:
    """As a person who writes some words and presses the key for the rest twice."""
    process, terminal = pty.fork()
    if process == 0:
        os.execvp("psql", ["psql", "-X", "-h", server.folder, "-p", "54329", "-U", "postgres"])
    seen = b""
    while not seen.endswith(b"=# "):
        seen += os.read(terminal, 1000)
    for keys in (words, "\t", "\t"):
        os.write(terminal, keys.encode())
        time.sleep(0.1)  # what it asks for meanwhile is in the server's log
    os.close(terminal)
    os.waitpid(process, 0)


def reflect(address: str) -> None:
    """Everything that SQLAlchemy can find out about a database."""
    import sqlalchemy  # type: ignore[import]

    engine = sqlalchemy.create_engine(address)
    look: Any = sqlalchemy.inspect(engine)
    for schema in look.get_schema_names():
        look.get_table_names(schema)
    look.get_view_names()
    look.get_view_definition("v")
    look.get_sequence_names()
    for table in ("t", "c"):
        for what in (look.get_columns, look.get_pk_constraint, look.get_foreign_keys, look.get_indexes, look.get_unique_constraints, look.get_check_constraints, look.get_table_comment):
            what(table)
    sqlalchemy.MetaData().reflect(engine)


def write(server: Server, name: str, statements: list[str]) -> None:
    """Those that read a catalog, with their columns. Numbers of the recorded tables become their names."""
    oids = dict(line.split("|") for line in server.psql("-Atc", "select oid, relname from pg_class where oid >= 16384").split())
    with open(f"{HERE}/{name}.sql", "w", encoding="utf-8") as file:
        for statement in statements:
            text = statement.rstrip("; \n")
            if not re.match(r"select|with", text, re.I) or not re.search("pg_|information_schema", text):
                continue
            described = server.psql("-At", text=re.sub(r"\$\d+", "null", text) + "\n\\gdesc\n")
            columns = [line.rsplit("|", 1)[0] for line in described.splitlines()]
            if columns:
                text = re.sub(r"\b\d{5}\b", lambda number: f"{{oid:{oids[number.group()]}}}" if number.group() in oids else number.group(), text)
                file.write(f"-- {', '.join(columns)}\n{text}\n;;\n")


def main() -> None:
    if sys.argv[1:2] == ["reflect"]:
        reflect(sys.argv[2])
        return
    with tempfile.TemporaryDirectory() as folder:
        server = Server(folder)
        try:
            for name, statements in record(server).items():
                write(server, name, statements)
        finally:
            server.run("pg_ctl", "-D", f"{folder}/data", "-m", "immediate", "-s", "stop")


if __name__ == "__main__":
    main()
