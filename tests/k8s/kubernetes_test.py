"""Runs the chart on a real Kubernetes with three nodes (real_cluster.py), under load. No
acknowledged write may be lost. Shorter runs use the chart's own certificates and administrators,
and cert-manager's certificates, and one takes over an ensemble. The others follow the manual: the
story of tests/story, and those of operator_tests.py.

Usage: kubernetes_test.py FOLDER [TEST…]. FOLDER contains the images of scripts/image-test
(pando.tar*) and cert-manager's resource definitions (crds/), and receives all other files.
scripts/kubernetes-test runs it.
"""

import base64
import hashlib
import json
import os
import pathlib
import signal
import ssl
import subprocess
import sys
import time
import unittest

from harness import wait_until
from kubernetes_page import READY_S, RESTRICTED
from node import run, succeeds
from operator_tests import *  # noqa: F403  (unittest finds the tests in this module)
from operator_tests import Operator
from real_cluster import RealCluster
from story.steps import Story
from story_platform import Kubernetes
from zookeeper_session import Session

CHART = pathlib.Path(__file__).resolve().parent.parent.parent / "helm/pando"
IMAGE, TAG = "localhost/pando", "test"
# Creates nodes, and prints which were acknowledged.
WRITER = """
i=0
while true; do
  i=$((i + 1))
  if pando --timeout 20s create "/load/$HOSTNAME-$i" "$i" >/dev/null; then echo "$HOSTNAME-$i"; fi
done
"""
# Starts a server as the images of ZooKeeper do, without the variables of Pando's own image.
STAND_IN = """
echo $((${HOSTNAME##*-} + 1)) >/data/myid
printf 'dataDir=/data\\nclientPort=2181\\ntickTime=3000\\n%s\\n' "$SERVERS" >/data/zoo.cfg
exec env -i /usr/bin/pandod --from-zookeeper /data/zoo.cfg
"""


def pod_of(command, environment, volumes):
    """Returns the spec of a pod with the image. `volumes` is {path: source}."""
    return {
        "terminationGracePeriodSeconds": 0,
        "securityContext": {"runAsNonRoot": True, "fsGroup": 65532,
                            "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [{
            "name": "pando", "image": f"{IMAGE}:{TAG}", "command": command,
            "env": [{"name": name, "value": value} for name, value in environment.items()],
            "volumeMounts": [{"name": f"v{i}", "mountPath": path}
                             for i, path in enumerate(volumes)],
            "securityContext": {"allowPrivilegeEscalation": False,
                                "capabilities": {"drop": ["ALL"]}}}],
        "volumes": [{"name": f"v{i}", **source} for i, source in enumerate(volumes.values())]}


def is_ready(pod):
    conditions = {condition["type"]: condition["status"]
                  for condition in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


def process_of(pod):
    """Returns the pid of the pod's server."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        if ((process / "comm").read_text() == "pandod\n"
                and f"POD_NAME={pod}\0".encode() in (process / "environ").read_bytes()):
            return int(process.name)
    raise AssertionError(f"{pod} has no process")


class ChartLifecycle(unittest.TestCase):
    NAMESPACE = "plain"
    VALUES = {}
    FIRST_POD = "pando-1"
    STEPS = ("harden", "lose_the_leader", "scale_up", "roll", "evict", "hang", "scale_down",
             "scale_up", "scale_down", "keep_the_cluster_id", "install_again")
    STEPS_AFTER_THE_LOAD = ("restore_a_backup", "lose_all_volumes")
    # The clients' variables and volumes.
    ENVIRONMENT = {"PANDO_ENDPOINTS": "pando:7400"}
    FILES = {}

    def say(self, what):
        print(f"{type(self).__name__} {time.monotonic() - self.started:6.1f} s  {what}",
              file=sys.stderr, flush=True)

    def kubectl(self, *words, **popen):
        return cluster.kubectl("--namespace", self.NAMESPACE, *words, **popen)

    def apply(self, kind, name, **fields):
        metadata = {"name": name, "namespace": self.NAMESPACE}
        cluster.apply({"apiVersion": kind.rsplit("/", 1)[0], "kind": kind.rsplit("/", 1)[1],
                    "metadata": metadata, **fields})

    def helm(self, command, *words, **values):
        changes = [word for name, value in values.items() for word in ("--set", f"{name}={value}")]
        return run("helm", "--kubeconfig", cluster.kubeconfig, "--namespace", self.NAMESPACE,
                   command, "pando", *words, *changes)

    def upgrade(self, **values):
        self.helm("upgrade", CHART, "--reuse-values", "--wait", **values)

    def pando(self, *words):
        return self.kubectl("exec", self.FIRST_POD, "--", "pando", *words)

    # --- State ----------------------------------------------------------------------------------

    def pods(self):
        """Returns the servers' pods by name."""
        pods = self.kubectl("get", "pods", "-l", "app.kubernetes.io/component=server", "-o", "json")
        return {pod["metadata"]["name"]: pod for pod in json.loads(pods)["items"]}

    def uids(self):
        return {name: pod["metadata"]["uid"] for name, pod in self.pods().items()}

    def restarts(self):
        return {name: pod["status"]["containerStatuses"][0]["restartCount"]
                for name, pod in self.pods().items()}

    def wait_ready(self, count):
        wait_until(lambda: [is_ready(pod) for pod in self.pods().values()] == [True] * count,
                   f"{count} servers are ready", deadline_s=READY_S)

    def roles(self):
        """Returns {pod: role} of the members."""
        rows = [row.split("\t") for row in self.pando("-o", "raw", "status").splitlines()]
        return {f"pando-{row[0]}": row[1] for row in rows}

    def assert_voters(self, count):
        self.assertEqual(sorted(self.roles().values()), ["FOLLOWER"] * (count - 1) + ["LEADER"])

    def acknowledged(self):
        lines = self.kubectl("logs", "--selector=app=writer", "--tail=-1").splitlines()
        return [line for line in lines if line.startswith("writers-")]

    def assert_there(self, acknowledged):
        there = set(self.pando("-o", "raw", "ls", "/load").split())
        self.assertGreater(len(acknowledged), 100)
        self.assertEqual([name for name in acknowledged if name not in there], [])

    # --- Steps ----------------------------------------------------------------------------------

    def test_no_acknowledged_write_is_lost(self):
        self.started = time.monotonic()
        try:
            self.live()
        except BaseException:
            self.say("\n" + self.kubectl("get", "pods,jobs,persistentvolumeclaims,events"))
            self.say("\n" + self.kubectl("logs", "--selector=job-name", "--prefix", "--tail=20"))
            raise

    def live(self):
        self.prepare()
        self.install()
        self.pando("create", "/load")
        self.apply("apps/v1/Deployment", "writers", spec={
            "replicas": 2, "selector": {"matchLabels": {"app": "writer"}},
            "template": {"metadata": {"labels": {"app": "writer"}},
                         "spec": pod_of(["sh", "-uc", WRITER], self.ENVIRONMENT, self.FILES)}})
        self.kubectl("rollout", "status", "deployment/writers", "--timeout=60s")
        for step in self.STEPS:
            self.wait_for_writes()
            getattr(self, step)()
            self.say(step.replace("_", " "))
        self.wait_for_writes()
        self.written = self.acknowledged()
        self.kubectl("delete", "deployment", "writers")
        self.say(f"{len(self.written)} writes were acknowledged")
        self.assert_there(self.written)
        for step in self.STEPS_AFTER_THE_LOAD:
            getattr(self, step)()
            self.say(step.replace("_", " "))
        self.uninstall()

    def wait_for_writes(self):
        had = len(self.acknowledged())
        wait_until(lambda: len(self.acknowledged()) > had, "writes go on", deadline_s=READY_S)

    def prepare(self):
        """Creates a namespace with the strictest security standard for pods."""
        cluster.apply({"apiVersion": "v1", "kind": "Namespace",
                    "metadata": {"name": self.NAMESPACE, "labels": RESTRICTED}})

    def create_administrator(self):
        digest = base64.b64encode(hashlib.sha1(b"root:password").digest()).decode()
        self.apply("v1/Secret", "operators", stringData={
            "super-digest": f"root:{digest}", "credentials": "digest:root:password\n"})

    def install(self, **values):
        self.helm("install", CHART, "--wait", **{
            "image.repository": IMAGE, "image.tag": TAG, "resources.requests.cpu": "50m",
            **self.VALUES, **values})
        self.assert_voters(3)
        self.assertEqual(set(self.restarts().values()), {0})
        self.helm("test")
        self.say("install")

    def uninstall(self):
        self.helm("uninstall", "--wait")
        wait_until(lambda: not self.pods(), "no server is left", deadline_s=READY_S)

    def harden(self):
        """The container runtime applies the chart's security settings."""
        status = self.kubectl("exec", "pando-1", "--", "grep", "-E",
                              "^(Uid|CapEff|CapBnd|NoNewPrivs|Seccomp):", "/proc/1/status")
        self.assertEqual(dict(line.split(":\t") for line in status.splitlines()), {
            "Uid": "\t".join(["65532"] * 4), "NoNewPrivs": "1", "Seccomp": "2",
            "CapEff": "0" * 16, "CapBnd": "0" * 16})
        with self.assertRaisesRegex(AssertionError, "Read-only file system"):
            self.kubectl("exec", "pando-1", "--", "touch", "/tmp/file")

    def lose_the_leader(self):
        """The leader transfers the leadership before it stops."""
        leader = next(pod for pod, role in self.roles().items() if role == "LEADER")
        words = cluster.words_of_kubectl("--namespace", self.NAMESPACE, "logs", leader, "--follow",
                                      "--tail=1")
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as log:
            log.stdout.readline()  # This shows that kubectl follows the log.
            self.kubectl("delete", "pod", leader)
            self.assertRegex(log.communicate(timeout=60)[0], '(?s)role FOLLOWER.*"stopping"')
        self.wait_ready(3)

    def scale_up(self):
        before = self.uids()
        self.upgrade(replicas=5)
        self.assert_voters(5)
        self.assertLess(before.items(), self.uids().items())

    def scale_down(self):
        before = self.uids()
        self.upgrade(replicas=3)
        self.wait_ready(3)
        self.assert_voters(3)
        self.assertLess(self.uids().items(), before.items())
        self.assertIn(f"data-{max(before)}", self.kubectl("get", "persistentvolumeclaims"))

    def roll(self):
        before = self.uids()
        self.upgrade(**{"podAnnotations.rolled": "yes"})
        self.wait_ready(len(before))
        self.assertFalse(before.items() & self.uids().items())
        self.assert_voters(len(before))

    def evict(self):
        """Like a drain: the second eviction has to wait until the first pod is ready again."""
        def go(name):
            where = f"/api/v1/namespaces/{self.NAMESPACE}/pods/{name}/eviction"
            eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
            self.kubectl("create", "--raw", where, "-f", "-", input=json.dumps(eviction))

        go("pando-2")
        with self.assertRaisesRegex(AssertionError, "disruption budget"):
            go("pando-3")
        self.wait_ready(5)

    def hang(self):
        """The liveness probe restarts a server that does not respond."""
        os.kill(process_of("pando-2"), signal.SIGSTOP)
        wait_until(lambda: self.restarts()["pando-2"] == 1, "a restart", deadline_s=READY_S)
        self.wait_ready(5)

    def keep_the_cluster_id(self):
        """After all upgrades, the servers still have the id that the installation has chosen."""
        cluster = json.loads(self.pando("status", "-o", "json"))["cluster_id"]
        for pod in self.pods():
            self.assertEqual(self.kubectl("exec", pod, "--", "printenv", "PANDO_CLUSTER_ID"),
                             f"{cluster}\n")
        self.assertNotIn("bootstrap", self.kubectl("get", "jobs"))

    def install_again(self):
        """The volumes outlive the release."""
        self.uninstall()
        self.install()

    def restore_a_backup(self):
        """Uninstalls the release, deletes its servers' volumes, and restores onto new ones."""
        self.upgrade(**{"backup.enabled": "true"})
        self.kubectl("create", "job", "backup", "--from=cronjob/pando-backup")
        self.kubectl("wait", "--for=condition=complete", "--timeout=120s", "job/backup")
        file = self.kubectl("logs", "job/backup").split()[-1]
        self.upgrade(**{"backup.keep": "2"})  # which does not change its volume
        self.pando("rm", "-r", "/load")
        self.uninstall()
        self.kubectl("delete", "persistentvolumeclaims", "-l", "app.kubernetes.io/component=server")
        self.install(**{"restore.from": f"pvc://pando-backup/{file}"})
        self.assert_there(self.written)

    def lose_all_volumes(self):
        """Only the operator founds another ensemble."""
        self.kubectl("scale", "statefulset/pando", "--replicas=0")
        wait_until(lambda: not self.pods(), "no server is left", deadline_s=READY_S)
        self.kubectl("delete", "persistentvolumeclaims", "-l", "app.kubernetes.io/component=server")
        self.kubectl("scale", "statefulset/pando", "--replicas=3")
        wait_until(lambda: [pod["status"]["phase"] for pod in self.pods().values()] ==
                   ["Running"] * 3, "the servers run", deadline_s=READY_S)
        for name in self.pods():
            wait_until(lambda name=name: "`pando bootstrap`" in self.kubectl("logs", name),
                       f"{name} waits", deadline_s=READY_S)
        self.assertIn("founded", self.pando("--timeout", "60s", "bootstrap"))
        self.wait_ready(3)


class LifecycleWithTls(ChartLifecycle):
    """With the chart's own certificates, and administrators."""

    NAMESPACE = "secure"
    VALUES = {"tls.enabled": "true", "admin.existingSecret": "operators"}
    STEPS = ("lose_the_leader", "scale_up", "scale_down", "install_again")
    STEPS_AFTER_THE_LOAD = ()
    ENVIRONMENT = {**ChartLifecycle.ENVIRONMENT, "PANDO_TLS_CA": "/etc/client/ca.crt",
                   "PANDO_TLS_CERT": "/etc/client/tls.crt", "PANDO_TLS_KEY": "/etc/client/tls.key"}
    FILES = {"/etc/client": {"secret": {"secretName": "pando-tls-client"}}}

    def prepare(self):
        super().prepare()
        self.create_administrator()


class LifecycleWithCertManager(LifecycleWithTls):
    """With certificates of a cert-manager issuer."""

    NAMESPACE = "issued"
    VALUES = {**LifecycleWithTls.VALUES, "tls.certManager.enabled": "true"}
    STEPS = ("roll", "renew")

    def prepare(self):
        super().prepare()
        cluster.start_cert_manager()
        key, certificate = FOLDER / "ca.key", FOLDER / "ca.crt"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=CA",
            "-keyout", key, "-out", certificate)
        self.kubectl("create", "secret", "tls", "ca", f"--key={key}", f"--cert={certificate}")
        self.apply("cert-manager.io/v1/Issuer", "pando-ca", spec={"ca": {"secretName": "ca"}})
        self.apply("cert-manager.io/v1/Certificate", "client", spec={
            "secretName": "pando-tls-client", "commonName": "client", "usages": ["client auth"],
            "issuerRef": {"name": "pando-ca"}})

    def renew(self):
        """The servers load the new certificate without a restart."""
        addresses = [pod["status"]["podIP"] for pod in self.pods().values()]

        def shown():
            return {ssl.get_server_certificate((address, 7402)) for address in addresses}

        (before,), uids = shown(), self.uids()
        self.kubectl("delete", "secret", "pando-tls")
        wait_until(lambda: len(shown()) == 1 and before not in shown(), "a new one",
                   deadline_s=READY_S)
        self.assertEqual((self.uids(), set(self.restarts().values())), (uids, {0}))


class TakeOver(ChartLifecycle):
    """The release joins servers that stand in for ZooKeeper in another StatefulSet, and replaces
    them. A ZooKeeper client keeps its session throughout."""

    NAMESPACE = "moved"
    FIRST_POD = "pando-4"
    STEPS = ("take_over", "delete_the_old_servers", "scale_up", "scale_down", "lose_a_volume",
             "back_up", "close_the_session")
    STEPS_AFTER_THE_LOAD = ()
    OLD_HOSTS = tuple(f"zk-{number}.zk.moved.svc.cluster.local" for number in range(3))

    def prepare(self):
        super().prepare()
        self.create_administrator()
        lines = [f"server.{i}={host}:2888:3888" for i, host in enumerate(self.OLD_HOSTS, 1)]
        pod = pod_of(["sh", "-euc", STAND_IN], {"SERVERS": "\n".join(lines)},
                     {"/data": {"emptyDir": {}}})
        labels = {"app": "zk"}
        self.apply("v1/Service", "zk", spec={
            "clusterIP": "None", "publishNotReadyAddresses": True, "selector": labels})
        self.apply("apps/v1/StatefulSet", "zk", spec={
            "replicas": 3, "serviceName": "zk", "podManagementPolicy": "Parallel",
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod}})
        health = cluster.words_of_kubectl("--namespace", self.NAMESPACE, "exec", "zk-0", "--",
                                          "pando", "health")
        wait_until(lambda: succeeds(*health), "the old servers serve", deadline_s=READY_S)
        self.session = Session(self.kubectl("get", "pod", "zk-0", "-o=jsonpath={.status.podIP}"))
        self.addCleanup(self.session.stop)

    def install(self):
        status = self.kubectl("exec", "zk-0", "--", "pando", "status", "-o", "json")
        values = FOLDER / "join.json"
        values.write_text(json.dumps({
            "clusterId": json.loads(status)["cluster_id"], "admin": {"existingSecret": "operators"},
            "zookeeper": {"enabled": True}, "service": {"ports": {"zookeeper": 2181}},
            "join": {"firstId": 4, "servers": [f"{host}:2888" for host in self.OLD_HOSTS],
                     "from": [{"podSelector": {"matchLabels": {"app": "zk"}}}]}}))
        for i in 4, 5, 6:
            self.kubectl("exec", "zk-0", "--", "pando", "--auth-file", "/data/pando/admin.auth",
                         "member", "add", str(i),
                         f"pando-{i}.pando-peers.{self.NAMESPACE}.svc.cluster.local:7401")
        self.helm("install", CHART, "--wait", "--values", values, **{
            "image.repository": IMAGE, "image.tag": TAG, "resources.requests.cpu": "50m"})
        self.assertEqual([self.roles()[pod] for pod in self.pods()], ["LEARNER"] * 3)
        self.helm("test")
        service = self.kubectl("get", "service", "pando", "-o=jsonpath={.spec.clusterIP}")
        self.session.addresses = lambda: [(service, 2181)]
        self.say("install")

    def take_over(self):
        self.upgrade(**{"join.takeOver": "true"})
        self.wait_ready(3)
        self.assertEqual(set(self.roles()), set(self.pods()))
        self.assert_voters(3)

    def delete_the_old_servers(self):
        self.kubectl("delete", "statefulset/zk", "service/zk", "--cascade=foreground")
        self.helm("test")

    def lose_a_volume(self):
        self.kubectl("delete", "persistentvolumeclaim/data-pando-6", "pod/pando-6")
        self.wait_ready(3)
        self.assert_voters(3)

    def back_up(self):
        self.upgrade(**{"backup.enabled": "true"})
        self.kubectl("create", "job", "backup", "--from=cronjob/pando-backup")
        self.kubectl("wait", "--for=condition=complete", "--timeout=120s", "job/backup")

    def close_the_session(self):
        self.assertEqual(self.session.losses(), [])


class OnKubernetes(Story, unittest.TestCase):
    def setUp(self):
        self.deployment = Kubernetes(cluster)
        self.addCleanup(self.deployment.close)

    def test_from_zookeeper_to_a_restore(self):
        """The lost disk is the only reason for an alert."""
        super().test_from_zookeeper_to_a_restore()
        self.assertEqual(self.deployment.prometheus.fired(), {"PandoMemberRejoined"})


if __name__ == "__main__":
    FOLDER = pathlib.Path(sys.argv.pop(1))
    cluster = Operator.cluster = RealCluster(FOLDER)
    unittest.main()
