"""ClickHouse: two replicas of a ReplicatedMergeTree.

It names its parts by sequence numbers, and drops an insert whose number a merged part covers.
"""

import pathlib

import harness
from apps.application import Application, http
from harness import servers

SERVER = "/usr/sbin/clickhouse-server"
USERS = """\
<yandex>
  <profiles><default/></profiles>
  <quotas><default/></quotas>
  <users><default>
    <password/><networks><ip>127.0.0.1</ip></networks>
    <profile>default</profile><quota>default</quota>
  </default></users>
</yandex>
"""
CONFIG = """\
<yandex>
  <logger><level>information</level><console>1</console></logger>
  <path>{path}/</path>
  <users_config>users.xml</users_config>
  <mark_cache_size>5368709120</mark_cache_size>
  <listen_host>127.0.0.1</listen_host>
  <http_port>{http}</http_port>
  <tcp_port>{tcp}</tcp_port>
  <interserver_http_host>127.0.0.1</interserver_http_host>
  <interserver_http_port>{interserver}</interserver_http_port>
  <zookeeper>{nodes}</zookeeper>
</yandex>
"""
# Parts that were merged are forgotten within seconds, as in a table of some age.
TABLE = """\
CREATE TABLE records (record UInt64, turn UInt8)
ENGINE = ReplicatedMergeTree('/clickhouse/records', '{replica}') ORDER BY record
SETTINGS old_parts_lifetime = 1, cleanup_delay_period = 1, cleanup_delay_period_random_add = 0,
         replicated_deduplication_window = 100000
"""


class ClickHouse(Application):
    def __init__(self, folder: pathlib.Path, addresses: list[str]) -> None:
        super().__init__(folder, addresses)
        self.ports: list[int] = harness.free_ports(2)

    def ask(self, port: int, query: str) -> str:
        """Repeats the query until it succeeds: tables are read-only without a session."""
        answers = []

        def succeeds() -> bool:
            answers.append(http(f"http://127.0.0.1:{port}/", query))
            return answers[-1][0] == 200

        try:
            self.wait(query, succeeds)
        except AssertionError as error:
            error.add_note(str(answers[-1:]))
            raise
        return answers[-1][1]

    def start(self) -> str:
        servers.need(SERVER, "clickhouse-server")
        (self.folder / "users.xml").write_text(USERS)
        nodes = "".join("<node><host>{}</host><port>{}</port></node>".format(*address.split(":"))
                        for address in self.addresses)
        for port in self.ports:
            path = self.folder / f"server-{port}"
            path.mkdir()
            config = path.with_suffix(".xml")
            config.write_text(CONFIG.format(path=path, http=port, tcp=harness.hold_port(),
                                            interserver=harness.hold_port(), nodes=nodes))
            self.spawn(path.name, [SERVER, f"--config-file={config}"])
        for port in self.ports:
            self.ask(port, TABLE.format(replica=port))
        return "ClickHouse " + self.ask(self.ports[0], "SELECT version()")

    def store(self, record: int) -> None:
        # The table ignores a block that it has seen, which it looks up in ZooKeeper.
        self.ask(self.ports[record % 2], f"INSERT INTO records VALUES ({record}, 0)")

    def coordinate(self, turn: int) -> None:
        self.ask(self.ports[0], "OPTIMIZE TABLE records")
        # A mutation, because version 18.16 never sees a new column once its session has ended.
        self.ask(self.ports[1], f"ALTER TABLE records UPDATE turn = {turn} WHERE record = 0")
        self.wait("the mutation", lambda: all(
            self.ask(port, "SELECT max(turn) FROM records") == str(turn) for port in self.ports))

    def held_nodes(self) -> list[str]:
        # Its client never resumes a session: it opens a new one whenever a connection breaks.
        return []

    def finish(self) -> None:
        # A repeated insert of before the move is still recognized, also after a merge of all parts.
        self.store(0)
        self.ask(self.ports[0], "OPTIMIZE TABLE records FINAL")

    def replicas(self) -> list[list[int]]:
        return [[int(line) for line in self.ask(port, "SELECT record FROM records").split()]
                for port in self.ports]
