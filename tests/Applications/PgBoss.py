"""pg-boss: queues of each policy, workers, retries, dead letters, schedules, maintenance. See pg-boss.cjs."""
from pathlib import Path

from application import INSTALLED, Library

Library("pgboss", str(INSTALLED / "conda" / "bin" / "node"), str(Path(__file__).resolve().with_name("pg-boss.cjs"))).main()
