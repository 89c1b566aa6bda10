"""Pinot, Solr and Storm on three servers of `pando init`, whose leader is killed. run.py runs this.

What an application is told about Pando is taken from the table in docs/production.md. It has a
network of its own, so its ports are fixed."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import unittest
import zipfile
from collections.abc import Callable
from typing import Any

import harness
from apps.application import PATIENCE_S, http
from harness import servers
from harness.hosts import HostsCase

HERE = pathlib.Path(__file__).resolve().parent
MANUAL = (harness.ROOT / "docs/production.md").read_text()


def quoted_in_manual(beginning: str, application: str) -> str:
    (text,) = set(re.findall(f"`({re.escape(beginning)}[^`]*)`", MANUAL))
    return str(text).replace("shop", application)


def kill_group(process: subprocess.Popen[str]) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


class Secured(HostsCase):
    name = ""
    jvm = "java"

    @classmethod
    def download(cls) -> pathlib.Path:
        return pathlib.Path(servers.fetch_jars(
            HERE / f"{cls.name}_driver/pom.xml", harness.ROOT / "build/apps" / cls.name,
            "-DincludeScope=runtime"))

    def add_app(self, *options: str) -> None:
        """Founds the ensemble, and sets the connect string and the options for the JVM."""
        self.found(3)
        self.pando("add-app", self.name, *options)
        self.work = self.folder / self.name
        self.work.mkdir()
        self.processes: list[subprocess.Popen[str]] = []
        settings = (self.dir / f"apps/{self.name}.properties").read_text()
        (self.connect,) = re.findall("(?m)^zookeeper.connect=(.*)", settings)
        self.options = subprocess.check_output(
            ["sh", "-c", "echo " + quoted_in_manual("$(sed", self.name)], cwd=self.dir / "apps",
            text=True).split()

    def java(self, *words: object, **popen: Any) -> subprocess.Popen[str]:
        """Starts a JVM in a process group of its own, which ends with the test."""
        with open(self.work / "log", "ab") as log:
            process = subprocess.Popen(
                [self.jvm, "-cp", f"{self.download()}/*", *self.options, *map(str, words)],
                cwd=self.work, text=True, start_new_session=True,
                **({"stdin": subprocess.PIPE, "stdout": log, "stderr": log} | popen))
        self.enterContext(process)
        self.addCleanup(kill_group, process)
        self.processes.append(process)
        return process

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        def holds() -> bool:
            assert all(one.poll() is None for one in self.processes), "a process has ended"
            return bool(condition())

        try:
            harness.wait_until(holds, what, deadline_s=PATIENCE_S)
        except AssertionError as error:
            self.fail(f"{what}: {error}\n{self.end_of_log()}")

    def end_of_log(self) -> str:
        return str((self.work / "log").read_text()[-6000:])

    def ephemeral_owners(self, path: str) -> dict[str, object]:
        names = self.admin("ls", "--linearizable", path).split()
        owners = {name: json.loads(self.admin("stat", "-o", "json", f"{path}/{name}"))["stat"]
                  for name in names}
        self.assertTrue(owners)
        return owners

    def kill_leader_between(self, work: Callable[[str], None], live_nodes: str) -> None:
        """Kills the leader, and checks that `work` succeeds before and afterwards, and that the
        application keeps its ephemeral nodes below `live_nodes`."""
        work("earlier")
        owners = self.ephemeral_owners(live_nodes)
        leader = json.loads(self.admin("status", "-o", "json"))["leader_id"]
        self.hosts[int(leader) - 1].stop()
        self.admin("set", "-p", "/has-a-leader", "again")
        work("later")
        self.assertEqual(self.ephemeral_owners(live_nodes), owners)


class Pinot(Secured):
    """Pinot uses the client of ZooKeeper 3.5."""

    name = "pinot"

    def test_it_takes_tables_and_answers_queries(self) -> None:
        self.add_app()
        opens = [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in (
            "java.nio", "sun.nio.ch", "java.lang", "java.util", "jdk.internal.ref")]
        driver = self.java(*opens, HERE / "pinot_driver/Driver.java", self.connect)
        tables = []

        def rows(table: str) -> object:
            status, body = http("http://localhost:8099/query/sql",
                                json.dumps({"sql": f"select word from {table}"}))
            return status == 200 and json.loads(body).get("resultTable", {}).get("rows")

        def work(table: str) -> None:
            print(table, file=driver.stdin, flush=True)
            tables.append(table)
            self.wait(f"the row of {table}", lambda: all(rows(one) == [[one]] for one in tables))

        self.kill_leader_between(work, "/pinot/cluster/LIVEINSTANCES")


class Solr(Secured):
    """Solr runs under a security manager that, like its own, lets it read only listed files.

    The security manager cannot be enabled from Java 24 on, so Solr gets Debian's Java 17."""

    name = "solr"

    def setUp(self) -> None:
        super().setUp()
        found = sorted(pathlib.Path("/usr/lib/jvm").glob("java-17-openjdk-*/bin/java"))
        self.assertTrue(found, "Java 17 is missing: run scripts/install-deps apps")
        self.jvm = str(found[0])

    def write_files(self) -> None:
        for port in "8983", "8984":
            (self.work / port).mkdir()
            (self.work / port / "solr.xml").write_text(
                '<solr><solrcloud><str name="host">127.0.0.1</str>'
                f'<int name="hostPort">{port}</int><str name="hostContext">solr</str>'
                '<str name="zkHost">${zkHost}</str></solrcloud></solr>')
        defaults = self.work / "default"
        defaults.mkdir()
        (defaults / "solrconfig.xml").write_text(
            '<config><luceneMatchVersion>LATEST</luceneMatchVersion>'
            '<schemaFactory class="ClassicIndexSchemaFactory"/>'
            '<updateHandler class="solr.DirectUpdateHandler2"><updateLog/></updateHandler>'
            '<requestHandler name="/select" class="solr.SearchHandler"/></config>')
        (defaults / "schema.xml").write_text(
            '<schema name="words" version="1.6"><uniqueKey>id</uniqueKey>'
            '<fieldType name="string" class="solr.StrField"/>'
            '<fieldType name="long" class="solr.LongPointField" docValues="true"/>'
            '<field name="id" type="string"/><field name="_version_" type="long"/></schema>')
        store = quoted_in_manual("grant {", self.name).replace("/etc/pando-app",
                                                               str(self.dir / "apps"))
        policy = (HERE / "solr_driver/security.policy").read_text()
        (self.work / "policy").write_text(policy + store)

    def test_it_makes_collections_with_two_replicas(self) -> None:
        self.add_app()
        self.write_files()
        subprocess.run(["javac", "--release", "17", "-proc:none", "-cp", f"{self.download()}/*",
                        "-d", self.work, HERE / "solr_driver/Driver.java"], check=True)
        self.java("-cp", f"{self.download()}/*:.", f"-Djars={self.download()}",
                  "-Djava.security.manager", "-Djava.security.policy=policy", "-Djava.io.tmpdir=.",
                  f"-Dsolr.default.confdir={self.work}/default", "Driver", self.connect)
        nodes = ["http://127.0.0.1:8983/solr", "http://127.0.0.1:8984/solr"]
        self.wait("both nodes", lambda: all(
            http(f"{node}/admin/info/health")[0] == 200 for node in nodes))
        collections = []

        def ask(url: str) -> Any:
            status, body = http(url)
            self.assertEqual(status, 200, body)
            return json.loads(body)

        def work(word: str) -> None:
            ask(f"{nodes[0]}/admin/collections?action=CREATE&name={word}&numShards=1"
                "&replicationFactor=2&collection.configName=_default")
            collections.append(word)
            for name in collections:
                update = f"{nodes[0]}/{name}/update?commit=true"
                subprocess.run(["curl", "-fsS", "--noproxy", "*", "-o", "/dev/null", update,
                                "--json", json.dumps([{"id": word}])], check=True)
                for node in nodes:
                    found = ask(f"{node}/{name}/select?q=id:{word}&distrib=false")
                    self.assertEqual(found["response"]["numFound"], 1)

        self.kill_leader_between(work, "/solr/live_nodes")


class Storm(Secured):
    """Storm has its own copy of ZooKeeper's client, in another Java package."""

    name = "storm"

    def write_home(self) -> None:
        for name in "lib", "lib-worker":
            (self.work / name).symlink_to(self.download())
        (self.work / "log4j2").mkdir()
        (self.work / "log4j2/worker.xml").write_text("<configuration/>")
        zipfile.ZipFile(self.work / "topology.jar", "w").close()
        addresses = [address.split(":") for address in self.connect.split(",")]
        (self.work / "conf").mkdir()
        (self.work / "conf/storm.yaml").write_text(json.dumps({
            "storm.zookeeper.servers": [host for host, _ in addresses],
            "storm.zookeeper.port": int(addresses[0][1]),
            "worker.childopts": " ".join(self.options),
            "storm.local.hostname": "localhost",
            "executor.metrics.frequency.secs": 1}))
        self.options += [f"-Dstorm.home={self.work}", f"-Dstorm.log.dir={self.work}/logs",
                         f"-Dstorm.conf.file={self.work}/conf/storm.yaml"]

    def test_it_runs_topologies_in_workers(self) -> None:
        self.add_app(*quoted_in_manual("--path /storm", self.name).split())
        self.options.append(quoted_in_manual("-Dzookeeper.clientCnxnSocket", self.name))
        self.write_home()
        self.java("org.apache.storm.daemon.nimbus.Nimbus")
        self.java("org.apache.storm.daemon.supervisor.Supervisor")
        self.wait("Nimbus and the supervisor", lambda: all(
            self.admin("ls", path, status=None) and self.admin("ls", path)
            for path in ("/storm/leader-lock", "/storm/supervisors")))
        driver = self.java("-Dstorm.jar=topology.jar", HERE / "storm_driver/Driver.java",
                           stdout=subprocess.PIPE)
        answers = harness.Lines(driver.stdout)
        topologies = []

        def counted(topology: str) -> int:
            print(topology, file=driver.stdin, flush=True)
            answer = answers.next(PATIENCE_S)
            self.assertTrue(answer, self.end_of_log())
            return int(answer)

        def work(topology: str) -> None:
            topologies.append(topology)
            for one in reversed(topologies):
                before = counted(one)
                self.wait(f"more words in {one}", lambda: counted(one) > before)  # noqa: B023

        self.kill_leader_between(work, "/storm/leader-lock")


APPLICATIONS: dict[str, type[Secured]] = {kind.name: kind for kind in (Pinot, Solr, Storm)}


def run(name: str) -> None:
    tests = unittest.defaultTestLoader.loadTestsFromTestCase(APPLICATIONS[name])
    assert unittest.TextTestRunner(verbosity=2).run(tests).wasSuccessful(), f"{name} has failed"
