"""Patroni: a PostgreSQL primary and a standby.

The primary holds an ephemeral node, and demotes itself if it loses it. So no insert may fail.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
from typing import Any

import harness
from apps.application import PATIENCE_S, Application, http
from harness import servers

SCOPE = "records"
MEMBERS = ("first", "second")
# PostgreSQL refuses to run as root.
USER = "nobody" if os.geteuid() == 0 else None


def postgres_programs() -> pathlib.Path:
    found = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not found:
        sys.exit("PostgreSQL is missing: apt-get install postgresql")
    return found[-1].parent


class Patroni(Application):
    def __init__(self, folder: pathlib.Path, addresses: list[str]) -> None:
        super().__init__(folder, addresses)
        self.programs = postgres_programs()
        self.sql_ports = {name: harness.hold_port() for name in MEMBERS}
        self.api_addresses = {name: f"127.0.0.1:{harness.hold_port()}" for name in MEMBERS}

    def configuration(self, name: str) -> dict[str, Any]:
        api, sql = self.api_addresses[name], f"127.0.0.1:{self.sql_ports[name]}"
        return {
            "scope": SCOPE,
            "name": name,
            "zookeeper": {"hosts": self.addresses},
            "restapi": {"listen": api, "connect_address": api},
            "watchdog": {"mode": "off"},
            "bootstrap": {
                "dcs": {"ttl": 40, "retry_timeout": 18, "loop_wait": 2},
                "initdb": ["no-sync", {"auth": "trust"}, {"locale": "C"}],
            },
            "postgresql": {
                "listen": sql,
                "connect_address": sql,
                "bin_dir": str(self.programs),
                "data_dir": str(self.folder / name),
                "pgpass": str(self.folder / f"{name}.pgpass"),
                "authentication": {"superuser": {"username": "postgres"},
                                   "replication": {"username": "standby"}},
                "parameters": {"unix_socket_directories": "", "fsync": "off",
                               "shared_buffers": "16MB", "dynamic_shared_memory_type": "mmap"},
                "basebackup": {"checkpoint": "fast"},
            },
        }

    def sql(self, name: str, statement: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.programs / "psql", "-XAtq", "-h", "127.0.0.1", "-p", str(self.sql_ports[name]),
             "-U", "postgres", "-c", statement],
            capture_output=True, text=True, timeout=PATIENCE_S, check=False)

    def api(self, name: str, path: str, body: object = None, method: str | None = None) -> bool:
        text = None if body is None else json.dumps(body)
        return http(f"http://{self.api_addresses[name]}{path}", text, method)[0] == 200

    def start_member(self, name: str, role: str) -> None:
        config = self.folder / f"{name}.yml"
        config.write_text(json.dumps(self.configuration(name)))
        self.spawn(name, ["patroni", str(config)], user=USER,
                   env={"PATH": os.defpath, "HOME": str(self.folder)})
        self.wait(f"{name} is the {role}", lambda: self.api(name, f"/{role}"))

    def start(self) -> str:
        servers.need("patroni", "patroni python3-kazoo")
        if USER:
            shutil.chown(self.folder, USER)
        self.start_member("first", "primary")
        self.sql("first", "CREATE TABLE records (record int)").check_returncode()
        self.start_member("second", "replica")
        version = subprocess.check_output(["patroni", "--version"], text=True).split()[1]
        postgres = self.sql("first", "SHOW server_version").stdout.split()[0]
        return f"Patroni {version} with PostgreSQL {postgres}"

    def store(self, record: int) -> None:
        done = self.sql("first", f"INSERT INTO records VALUES ({record})")
        assert done.returncode == 0, done.stderr

    def coordinate(self, turn: int) -> None:
        value = f"{turn + 10}MB"
        change = {"postgresql": {"parameters": {"work_mem": value}}}
        self.wait("a new configuration", lambda: self.api("second", "/config", change, "PATCH"))
        self.wait("both have it", lambda: all(
            self.sql(name, "SHOW work_mem").stdout.strip() == value for name in MEMBERS))

    def held_nodes(self) -> list[str]:
        top = f"/service/{SCOPE}"
        return [f"{top}/leader", *(f"{top}/members/{name}" for name in MEMBERS)]

    def finish(self) -> None:
        # The primary gives up the lock by closing the session that it opened on ZooKeeper.
        # The answer says nothing: it is 503 if the request is gone before the new lock is seen.
        self.api("first", "/switchover", {"leader": "first", "candidate": "second"})
        self.wait("the roles are swapped",
                  lambda: self.api("second", "/primary") and self.api("first", "/replica"))

    def replicas(self) -> list[list[int]]:
        return [[int(line) for line in self.sql(name, "SELECT record FROM records").stdout.split()]
                for name in MEMBERS]

    def close(self) -> None:
        super().close()
        # Patroni starts PostgreSQL in a session of its own.
        for name in MEMBERS:
            pid_file = self.folder / name / "postmaster.pid"
            if pid_file.exists():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid_file.read_text().split()[0]), signal.SIGQUIT)
                    harness.wait_until(lambda path=pid_file: not path.exists(),
                                       "PostgreSQL has stopped", deadline_s=PATIENCE_S)
