"""Kafka in ZooKeeper mode: two brokers with generated ids, and a topic that both replicate.

Brokers and the controller hold ephemeral nodes. A broker's epoch is the czxid of its node, and a
new broker's id comes from the version of /brokers/seqid.
"""

import contextlib
import pathlib
import subprocess
import threading

import harness
from apps.application import PATIENCE_S, Application
from harness import servers
from harness import zookeeper_client as zk
from harness.replacement import Machine

DRIVER = pathlib.Path(__file__).resolve().parent / "kafka_driver"
JARS = harness.ROOT / "build" / "apps" / "kafka"
FIRST_ID = 1001
BROKER = """\
listeners=PLAINTEXT://127.0.0.1:{port}
log.dirs={logs}
zookeeper.connect={connect}/kafka
zookeeper.set.acl={set_acl}
auto.create.topics.enable=false
log.cleaner.enable=false
authorizer.class.name=kafka.security.authorizer.AclAuthorizer
super.users=User:ANONYMOUS
"""
LOGIN = "org.apache.zookeeper.server.auth.DigestLoginModule required"
GET_ACL = 6


class Kafka(Application):
    @staticmethod
    def download() -> None:
        servers.need("javac", "default-jdk-headless")
        servers.fetch_jars(DRIVER / "pom.xml", JARS, "-DincludeScope=runtime")

    def __init__(self, folder: pathlib.Path, addresses: list[str]) -> None:
        super().__init__(folder, addresses)
        self.java = ["java", "-Xmx400m", "-Djava.net.preferIPv4Stack=true", "-cp", f"{JARS}/*"]
        self.broker_options: list[str] = []
        self.brokers = 0
        self.turn = threading.Lock()  # of the driver, which answers one line at a time

    def start_broker(self) -> str:
        port = harness.hold_port()
        self.brokers += 1
        name = f"broker-{self.brokers}"
        config = self.folder / f"{name}.properties"
        config.write_text(BROKER.format(port=port, logs=self.folder / name,
                                        connect=",".join(self.addresses),
                                        set_acl=str(bool(self.broker_options)).lower()))
        self.spawn(name, [*self.java, *self.broker_options, "kafka.Kafka", str(config)])
        return f"127.0.0.1:{port}"

    def ask(self, line: str) -> str:
        """Returns the driver's answer, which starts with "failed" if the command did."""
        with self.turn:
            print(line, file=self.driver.stdin, flush=True)
            return str(self.answers.next(PATIENCE_S)).strip()

    def do(self, line: str) -> str:
        answer = self.ask(line)
        assert not answer.startswith("failed"), f"{line}: {answer}"
        return answer

    def wait_answer(self, line: str, answer: str) -> None:
        self.wait(f"{line} is {answer}", lambda: self.ask(line) == answer)

    def wait_for_brokers(self) -> None:
        self.wait_answer("brokers", " ".join(str(FIRST_ID + i) for i in range(self.brokers)))

    def create_topic(self, name: str) -> None:
        """Creates a topic with a partition on all brokers, and waits until they are in sync."""
        self.do(f"create {name} {self.brokers}")
        self.wait_answer(f"in-sync {name}", str(self.brokers))

    def start(self) -> str:
        bootstrap = f"{self.start_broker()},{self.start_broker()}"
        self.driver = self.spawn("driver", [*self.java, str(DRIVER / "Driver.java"), bootstrap],
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.answers = harness.Lines(self.driver.stdout)
        self.wait_for_brokers()
        self.create_topic("records")
        return "Kafka " + next(JARS.glob("kafka_*.jar")).stem.split("-")[1]

    def store(self, record: int) -> None:
        self.do(f"produce records {record}")

    def coordinate(self, turn: int) -> None:
        self.create_topic(f"turn-{turn}")
        # Brokers learn of new ACLs from sequential nodes, and skip numbers that they have seen.
        self.do(f"allow turn-{turn}")
        self.wait_answer("acls", str(turn))

    def held_nodes(self) -> list[str]:
        return ["/kafka/controller", *(f"/kafka/brokers/ids/{FIRST_ID + i}" for i in range(2))]

    def finish(self) -> None:
        self.start_broker()
        self.wait_for_brokers()
        self.create_topic("everywhere")
        self.wait_answer("in-sync records", "2")

    def replicas(self) -> list[list[int]]:
        return [[int(word) for word in self.do("consume records").split()]]


class SaslKafka(Kafka):
    """Logs in with DIGEST-MD5, and lets nobody else change its nodes."""

    def configure(self, machines: list[Machine]) -> None:
        jaas = self.folder / "server-jaas.conf"
        jaas.write_text(f'Server {{ {LOGIN} user_kafka="secret"; }};\n')
        for machine in machines:
            # The FIPS mode, which is the default, has no DIGEST-MD5.
            machine.configure("fips-mode=false", "authProvider.1="
                              "org.apache.zookeeper.server.auth.SASLAuthenticationProvider")
            (machine.folder / "java.env").write_text(
                f'export SERVER_JVMFLAGS="-Djava.security.auth.login.config={jaas}"\n')

    def start(self) -> str:
        jaas = self.folder / "jaas.conf"
        jaas.write_text(f'Client {{ {LOGIN} username="kafka" password="secret"; }};\n')
        self.broker_options = [f"-Djava.security.auth.login.config={jaas}"]
        return super().start() + " with SASL"

    def coordinate(self, turn: int) -> None:
        super().coordinate(turn)
        path = f"/kafka/brokers/topics/turn-{turn}"
        address = next(one for one in self.addresses if servers.four_letters(one, "srvr"))
        with contextlib.closing(zk.Client(None, port=int(address.split(":")[1]))) as client:
            client.connect()
            client.call(zk.SYNC, zk.text(path))
            assert zk.text("sasl") + zk.text("kafka") in client.call(GET_ACL, zk.text(path))
            try:
                client.set(path, b"")
                raise AssertionError(f"a client without a login may write {path}")
            except zk.Failed as failed:
                assert failed.code == zk.NO_AUTH, failed
            client.call(zk.CLOSE)
