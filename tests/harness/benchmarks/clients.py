"""The clients that users run: ours in Go and Java against etcd's and ZooKeeper's own (4 minutes).

Starts three servers of each system, and one program of stock_clients/ for each client, with 30
connections. The clients take turns at each load. Needs Go, Java and Maven.
"""

import argparse
import contextlib
import json
import subprocess
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from .. import servers
from ..system import ROOT
from . import plan, systems
from .results import Results

SYSTEMS = (systems.Pando, systems.ZooKeeper, systems.Etcd)
SOURCES = ROOT / "tests" / "harness" / "benchmarks" / "stock_clients"
BUILD = ROOT / "build" / "stock_clients"
CONNECTIONS = 30
LOADS = (("set", 1), ("set", 16), ("get", 1), ("get", 16))
WARMUP_MS = 500


class Client(NamedTuple):
    name: str
    language: str
    system: str
    protocol: str
    # Of each load before anything is measured. A JVM needs longer, to compile its hot paths.
    start_ms: int


CLIENTS = (
    Client("Pando, Go", "go", "Pando", "pipeline", 500),
    Client("etcd, Go", "go", "etcd", "etcd", 500),
    Client("Pando, Java", "java", "Pando", "pipeline", 8_000),
    Client("ZooKeeper, Java", "java", "ZooKeeper", "zookeeper", 8_000),
)


def load_name(operation: str, outstanding: int) -> str:
    return f"{operation}, {CONNECTIONS} x {outstanding}"


def build_go() -> list[str]:
    program = str(BUILD / "go")
    subprocess.run(["go", "build", "-o", program, "."], cwd=SOURCES, check=True)
    return [program]


def build_java() -> list[str]:
    libraries = BUILD / "classpath"
    subprocess.run(["mvn", "-q", "-B", "-ntp", "-f", ROOT / "clients" / "java", "compile",
                    "dependency:build-classpath", "-DincludeScope=runtime",
                    f"-Dmdep.outputFile={libraries}"], check=True, stdout=2)
    path = ":".join(map(str, (BUILD, ROOT / "build" / "clients" / "java" / "classes",
                              libraries.read_text(),
                              servers.zookeeper_jars(systems.ZooKeeper.RELEASE) / "*")))
    subprocess.run(["javac", "-cp", path, "-d", BUILD, SOURCES / "Load.java"], check=True)
    return ["java", "-Xmx1g", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", path, "Load"]


@contextlib.contextmanager
def started(command: list[str], client: Client,
            endpoints: list[str]) -> Iterator[Callable[[str, int, int], Any]]:
    """Yields a function that puts a load on the servers for so many ms, and returns the report."""
    words = (client.system.lower(), ",".join(endpoints), CONNECTIONS, plan.NODES, plan.DATA_BYTES)
    with subprocess.Popen([*command, *map(str, words)], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as process:
        def measure(operation: str, outstanding: int, duration_ms: int) -> Any:
            assert process.stdin and process.stdout
            print(operation, outstanding, WARMUP_MS, duration_ms, file=process.stdin, flush=True)
            report = process.stdout.readline()
            if not report:
                raise SystemExit(f"{client.name}: the load has failed")
            return json.loads(report)

        try:
            yield measure
        finally:
            process.kill()


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--duration-ms", type=int, default=2_000, help="of each run (default 2000)")
    parser.add_argument("--repeat", type=int, default=3, help="rounds (default 3)")
    parser.add_argument("--language", choices=("go", "java"), help="only the clients in this one")


def run(options: argparse.Namespace, results: Results) -> None:
    BUILD.mkdir(parents=True, exist_ok=True)
    for language, build in (("go", build_go), ("java", build_java)):
        if options.language in (None, language):
            compare(build(), [one for one in CLIENTS if one.language == language], options, results)


def compare(command: list[str], clients: list[Client], options: argparse.Namespace,
            results: Results) -> None:
    with contextlib.ExitStack() as stack:
        programs = {}
        for client in clients:
            kind = next(kind for kind in SYSTEMS if kind.name == client.system)
            endpoints = stack.enter_context(systems.running(kind)).endpoints(client.protocol)
            programs[client] = stack.enter_context(started(command, client, endpoints))
            for load in LOADS:
                programs[client](*load, client.start_ms)
        for load in LOADS:
            for client in clients * options.repeat:
                report = programs[client](*load, options.duration_ms)
                results.add_report(load_name(*load), report, client.name)
