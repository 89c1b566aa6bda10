"""On the simulated Kubernetes, the chart joins servers that stand in for ZooKeeper, and takes over.

As in a chart of ZooKeeper, those servers have the ids 1 to 3, and only their ZooKeeper and peer
ports can be reached.
"""

import base64
import hashlib
import json
import subprocess
import unittest

import statefulset_test
from cluster import Cluster
from harness import wait_until
from deploy.chart_test import one
from sandbox import Sandbox, run

DIGEST = base64.b64encode(hashlib.sha1(b"root:password").digest())
ADMINISTRATOR = {"super-digest": b"root:" + DIGEST, "credentials": b"digest:root:password\n"}
TLS = {"tls.enabled": "true", "tls.existingSecret": "servers", "tls.clientCertificates": "false"}


def self_signed(folder, name, *names):
    """Returns the certificate and the key, in PEM."""
    certificate, key = folder / f"{name}.crt", folder / f"{name}.key"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
        "-subj", f"/CN={name}", "-addext", f"subjectAltName={','.join(names)}",
        "-keyout", key, "-out", certificate)
    return certificate.read_bytes(), key.read_bytes()


class OldServers:
    """Three servers with --from-zookeeper. `secret` is that of a release which they would trust."""

    def __init__(self, sandbox, tls):
        self.sandbox = sandbox
        self.namespaces, self.hosts = zip(*(sandbox.add_host() for _ in range(3)), strict=True)
        self.volumes = [sandbox.volume(f"zk-{host}") for host in self.hosts]
        old, old_key = self_signed(sandbox.folder, "old", *(f"IP:{host}" for host in self.hosts))
        new, new_key = self_signed(sandbox.folder, "new", "IP:127.0.0.1", *(
            f"DNS:{name}.pando.svc.cluster.local"
            for name in ("*.pando-peers", "pando", "pando-join")))
        self.secret = {"tls.crt": new, "tls.key": new_key, "ca.crt": old + new}
        config = "dataDir=/var/lib/pando\nclientPort=2181\ntickTime=3000\n" + "".join(
            f"server.{i}={host}:2888:3888\n" for i, host in enumerate(self.hosts, 1))
        files = {"/etc/zk/zoo.cfg": config.encode(), "/etc/zk/cert": old, "/etc/zk/key": old_key,
                 "/etc/zk/ca": old + new}
        flags = [f"--peer-tls-{name}=/etc/zk/{name}" for name in ("cert", "key", "ca") if tls]
        self.processes = []
        for i, (namespace, volume) in enumerate(zip(self.namespaces, self.volumes, strict=True), 1):
            (volume / "myid").write_text(f"{i}\n")
            with open(sandbox.folder / f"zk-{i}.log", "wb") as log:
                self.processes.append(sandbox.start(
                    namespace, volume, ["pandod", "--from-zookeeper", "/etc/zk/zoo.cfg", *flags],
                    {}, files, stdout=log, stderr=log))

    def pando(self, *words):
        """Runs the command beside server 1. Returns its output, or None if it fails."""
        process = self.sandbox.start(self.namespaces[0], self.volumes[0], ["pando", *words], {}, {},
                                     stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        output, _ = process.communicate(timeout=60)
        return output if process.returncode == 0 else None

    def voters(self):
        members = json.loads(self.pando("status", "-o", "json"))["members"]
        return [member["id"] for member in members if member["role"] != "LEARNER"]

    def add_pods(self, *ids):
        """Adds the release's servers as learners, which they need if they have no certificate."""
        for i in ids:
            assert self.pando("--auth-file", "/var/lib/pando/pando/admin.auth", "member", "add",
                              str(i), f"pando-{i}.pando-peers.pando.svc.cluster.local:7401")

    def values(self):
        """Returns the values with which a release joins these servers, as soon as they serve."""
        wait_until(lambda: self.pando("health"), "the old servers serve")
        return {"clusterId": json.loads(self.pando("status", "-o", "json"))["cluster_id"],
                "admin.existingSecret": "operators", "zookeeper.enabled": "true",
                "join.firstId": 4, "join.from[0].ipBlock.cidr": "10.244.0.0/16",
                "join.servers": "{" + ",".join(f"{host}:2888" for host in self.hosts) + "}"}

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()


class TakeOver(statefulset_test.ChartLifecycle):
    """The release takes over, and later loses its majority."""

    STEPS = ("take_over", "delete_the_old_servers")
    STEPS_AFTER_THE_LOAD = ("recover_the_quorum",)

    def setUp(self):
        super().setUp()
        self.old = OldServers(self.sandbox, tls=bool(self.VALUES))
        self.addCleanup(self.old.close)
        self.cluster.secrets |= {"operators": ADMINISTRATOR, "servers": self.old.secret}
        self.VALUES = self.old.values() | self.VALUES

    def pando(self, *words, pod="pando-4"):
        return super().pando(*words, pod=pod)

    def voters(self, count):
        return dict.fromkeys(range(4, count + 4), "VOTER")

    def install(self):
        if "tls.enabled" not in self.VALUES:
            self.old.add_pods(4, 5, 6)
        self.found()
        self.cluster.wait_ready()
        self.assertEqual(self.members(), {1: "VOTER", 2: "VOTER", 3: "VOTER",
                                          4: "LEARNER", 5: "LEARNER", 6: "LEARNER"})
        self.upgrade()
        self.assertEqual(self.old.voters(), [1, 2, 3])
        self.pando("create", "/load")

    def take_over(self):
        self.VALUES["join.takeOver"] = "true"
        self.upgrade()
        self.assertEqual(self.members(), self.voters(3))

    def delete_the_old_servers(self):
        self.old.close()
        self.cluster.roll()
        status, output = self.cluster.run_hooks("test")
        self.assertEqual(status, 0, output)

    def recover_the_quorum(self):
        """Two servers without data refuse to found an ensemble, and the third has the last copy."""
        self.pando("--linearizable", "ls", "/")
        for name in ("pando-5", "pando-6"):
            self.cluster.delete_pod(name)
            del self.cluster.volumes[name]
        for pod in [self.cluster.create_pod(name) for name in ("pando-5", "pando-6")]:
            wait_until(lambda pod=pod: "it has --join" in pod.execute("pando", "bootstrap")[2],
                       f"{pod.name} refuses a bootstrap")
        # The survivor refuses until it has been without a leader for a while.
        survivor = self.cluster.pods["pando-4"]
        recover = ("pando", "--timeout", "60s", "recover-quorum", "--yes")
        wait_until(lambda: survivor.execute(*recover)[0] == 0, "the recovery")
        self.wait_for_repair(pod)


class TakeOverWithTls(TakeOver):
    """Each side has its own CA, and the old servers' certificate has other names than the pods'."""

    VALUES = TLS
    STEPS = ("take_over",)
    STEPS_AFTER_THE_LOAD = ()
    ENVIRONMENT = {**TakeOver.ENVIRONMENT, "PANDO_TLS_CA": "/etc/client/ca.crt"}

    def client_files(self):
        return {"/etc/client/ca.crt": self.old.secret["ca.crt"]}


class WrongValues(unittest.TestCase):
    """An installation fails and says why, and neither it nor a takeover changes the voters."""

    def setUp(self):
        self.sandbox = Sandbox(statefulset_test.BIN)
        self.addCleanup(self.sandbox.close)
        self.old = OldServers(self.sandbox, tls=False)
        self.addCleanup(self.old.close)

    def install(self, wrong):
        """Returns the release. Its hook does not wait for the servers, so the tests do."""
        def render(*arguments):
            documents = statefulset_test.render_with_helm(*arguments)
            hook = one(documents, "Job", "pando-resize-after")["spec"]["template"]["spec"]
            variables = {entry["name"]: entry for entry in hook["containers"][0]["env"]}
            variables["JOIN_TIMEOUT_S"]["value"] = "0"
            return documents

        cluster = Cluster(self.sandbox, render)
        self.addCleanup(cluster.close)
        cluster.secrets |= {"operators": ADMINISTRATOR, "servers": self.old.secret}
        self.assertEqual(cluster.install(self.old.values() | wrong)[0], 1)
        return cluster

    def assert_explains(self, wrong, in_the_pod, in_the_job):
        cluster = self.install({"replicas": 1} | wrong)
        wait_until(lambda: in_the_pod in cluster.pods["pando-4"].log(10**6), in_the_pod)
        wait_until(lambda: in_the_job in cluster.run_hooks("post-install")[1], in_the_job)
        self.assertEqual(self.old.voters(), [1, 2, 3])

    def test_the_id_of_another_ensemble(self):
        self.assert_explains({"clusterId": "feed000000000002"}, "WRONG_CLUSTER",
                             "but --cluster-id names feed000000000002")

    def test_a_server_that_cannot_be_reached(self):
        self.assert_explains({"join.servers": f"{{{self.old.hosts[0]}:2999}}"},
                             "Connection refused", "join.servers has the peer ports")

    def test_tls_on_one_side(self):
        self.assert_explains(TLS, "the TLS handshake failed", "both or neither use TLS")

    def test_an_id_that_is_taken(self):
        wrong = {"join.firstId": 3}
        cluster = self.install(wrong)
        self.old.add_pods(4, 5)
        cluster.wait_ready("pando-4", "pando-5")
        status, output = cluster.upgrade(self.old.values() | wrong | {"join.takeOver": "true"})
        self.assertEqual(status, 1, output)
        self.assertIn(f"the member at {self.old.hosts[2]}:2888 has its id", output)
        self.assertEqual(self.old.voters(), [1, 2, 3])

        # The operator gives up, as docs/migration.md describes.
        cluster.close()
        for learner in "4", "5":
            self.assertIsNotNone(self.old.pando("--auth-file", "/var/lib/pando/pando/admin.auth",
                                                "member", "rm", learner))
        members = json.loads(self.old.pando("status", "-o", "json"))["members"]
        self.assertEqual([member["id"] for member in members], [1, 2, 3])
        self.assertIsNotNone(self.old.pando("create", "/afterwards"))


if __name__ == "__main__":
    unittest.main()
