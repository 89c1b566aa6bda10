"""Runs the chart on a simulated Kubernetes, with the real pandod and pando, the rendered objects,
and their scripts and probes.

It has the cases that the real Kubernetes (kubernetes_test.py) lacks, because they need control over
single pods and volumes, and the upgrade from the last release's chart, which CI runs. No write that
was acknowledged under load may be lost.
"""

import base64
import functools
import hashlib
import os
import pathlib
import subprocess
import sys
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
TOOLS = ROOT / "build/tools"
BIN = pathlib.Path(os.environ.get("PANDO_BIN", ROOT / "build" / "release" / "bin"))

import yaml  # noqa: E402  (installed by scripts/deploy-tools)

from cluster import Cluster  # noqa: E402
from deploy.chart_test import cluster_with  # noqa: E402
from harness import wait_until  # noqa: E402
from sandbox import Sandbox  # noqa: E402

WRITERS = 2
# Creates nodes until the file `stop` exists, and records which were acknowledged.
WRITER = """
i=0
while [ ! -e /var/lib/pando/stop ]; do
  i=$((i + 1))
  if pando --timeout 20s create "/load/$WRITER-$i" "$i" >/dev/null 2>>/var/lib/pando/errors; then
    echo "$WRITER-$i" >> /var/lib/pando/acknowledged
  fi
done
"""


def render(values, *flags, chart=ROOT / "helm/pando"):
    words = [TOOLS / "helm", "template", "pando", chart, "--namespace", "pando", *flags]
    for name, value in values.items():
        words += ["--set-string" if name.endswith("clusterId") else "--set", f"{name}={value}"]
    done = subprocess.run(words, capture_output=True, text=True, check=True)
    return [document for document in yaml.safe_load_all(done.stdout) if document]


def render_with_helm(values, existing, is_upgrade, chart=ROOT / "helm/pando"):
    """Renders the chart as `helm install` and `helm upgrade` do, which see the cluster."""
    with cluster_with(*existing, namespace="pando") as flags:
        return render(values, *flags, f"--is-upgrade={is_upgrade}", chart=chart)


class Load:
    """Clients that write continuously through the client Service, each from its own host."""

    def __init__(self, sandbox, environment, files):
        self.volumes, self.processes = [], []
        for writer in range(WRITERS):
            namespace, _ = sandbox.add_host()
            volume = sandbox.volume(f"writer-{writer}")
            self.volumes.append(volume)
            self.processes.append(sandbox.start(
                namespace, volume, ["sh", "-uc", WRITER], {"WRITER": f"w{writer}", **environment},
                files))

    def acknowledged(self):
        files = [volume / "acknowledged" for volume in self.volumes]
        return [line for file in files if file.exists() for line in file.read_text().split()]

    def wait_for_more(self, count=5):
        """Waits until further writes have been acknowledged."""
        had = len(self.acknowledged())
        wait_until(lambda: len(self.acknowledged()) >= had + count, "acknowledged writes")

    def stop(self):
        for volume in self.volumes:
            (volume / "stop").touch()
        for process in self.processes:
            process.wait(60)
        return self.acknowledged()

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()


class ChartLifecycle(unittest.TestCase):
    VALUES = {}
    STEPS = ("scale_up", "keep_the_majority")
    STEPS_AFTER_THE_LOAD = ("miss_all_volumes",)
    # The clients' variables.
    ENVIRONMENT = {"PANDO_ENDPOINTS": "pando.pando.svc.cluster.local:7400"}

    def setUp(self):
        if os.geteuid() != 0:
            self.fail("network namespaces need root")
        self.sandbox = Sandbox(BIN)
        self.addCleanup(self.sandbox.close)
        self.cluster = Cluster(self.sandbox, render_with_helm)
        self.addCleanup(self.cluster.close)

    def say(self, what):
        print(f"{type(self).__name__} {time.monotonic() - self.started:6.1f} s  {what}",
              file=sys.stderr, flush=True)

    def pando(self, *words, pod="pando-1"):
        status, output, errors = self.cluster.pods[pod].execute("pando", *words)
        self.assertEqual(status, 0, errors)
        self.assertNotIn("ignoring the variable", errors)
        return output

    def members(self):
        """Returns {id: role} of the members."""
        rows = self.pando("-o", "raw", "member", "ls").splitlines()
        return {int(row.split("\t")[0]): row.split("\t")[1] for row in rows}

    def upgrade(self, wait=False, **values):
        status, output = self.try_upgrade(wait, **values)
        self.assertEqual(status, 0, output)

    def try_upgrade(self, wait=False, **values):
        return self.cluster.upgrade({**self.VALUES, **values}, wait)

    def client_files(self):
        """Returns {path: content} of the clients' files, all below /etc."""
        return {}

    def restarts(self):
        return {name: pod.restarts for name, pod in self.cluster.pods.items()}

    def voters(self, count):
        return dict.fromkeys(range(1, count + 1), "VOTER")

    def test_no_acknowledged_write_is_lost(self):
        self.started = time.monotonic()
        self.install()
        load = Load(self.sandbox, self.ENVIRONMENT, self.client_files())
        self.addCleanup(load.close)
        for step in self.STEPS:
            load.wait_for_more()
            getattr(self, step)()
            self.say(step.replace("_", " "))
        load.wait_for_more()
        acknowledged = load.stop()
        self.say(f"{len(acknowledged)} writes were acknowledged")
        for step in self.STEPS_AFTER_THE_LOAD:
            getattr(self, step)()
            self.say(step.replace("_", " "))
        there = set(self.pando("-o", "raw", "ls", "/load").split())
        self.assertTrue(acknowledged)
        self.assertEqual([name for name in acknowledged if name not in there], [])

    def found(self):
        status, output = self.cluster.install(self.VALUES)
        self.assertEqual(status, 0, output)

    def install(self):
        self.found()
        self.cluster.wait_ready()
        self.assertEqual(self.members(), self.voters(3))
        self.assertEqual(set(self.restarts().values()), {0})
        status, output = self.cluster.run_hooks("test")
        self.assertEqual(status, 0, output)
        self.pando("--timeout", "60s", "create", "/load", "--acl=world:anyone:cdrwa")
        self.say("install")

    def scale_up(self):
        before = self.restarts()
        self.upgrade(replicas=5, wait=True)
        self.assertEqual(self.members(), self.voters(5))
        self.assertEqual({name: self.restarts()[name] for name in before}, before)

    def keep_the_majority(self):
        """Two of the three servers that would stay are down: five servers work without them, but
        three would not."""
        down = [self.cluster.pods[name] for name in ("pando-2", "pando-3")]
        for pod in down:
            pod.hold_back()
        wait_until(lambda: not any(pod.ready for pod in down), "two servers are down")
        wait_until(lambda: self.cluster.pods["pando-1"].execute("pando", "status")[0] == 0,
                   "a leader")
        status, output = self.try_upgrade(replicas=3)
        self.assertEqual(status, 1, output)
        self.assertIn("only 1 vote and are healthy, and a majority is 2", output)
        for pod in down:
            pod.let_run()
        self.cluster.wait_ready()
        self.assertEqual(self.members(), self.voters(5))
        self.upgrade(replicas=3)
        self.assertEqual(self.members(), self.voters(3))

    def delete_all_pods(self):
        names = list(self.cluster.pods)
        for name in names:
            self.cluster.delete_pod(name)
        return names

    def wait_for_lack_of_bootstrap(self):
        """A server logs this only after it has run for some seconds without an ensemble."""
        for pod in self.cluster.pods.values():
            wait_until(lambda pod=pod: "`pando bootstrap`" in pod.log() or pod.ready, pod.name)
            self.assertFalse(pod.ready, pod.log())

    def miss_all_volumes(self):
        """The servers found no other ensemble, and go on when their volumes are back."""
        names = self.delete_all_pods()
        volumes, self.cluster.volumes = self.cluster.volumes, {}
        for name in names:
            self.cluster.create_pod(name)
        self.wait_for_lack_of_bootstrap()
        self.delete_all_pods()
        self.cluster.volumes = volumes
        for name in names:
            self.cluster.create_pod(name)
        self.cluster.wait_ready()

    def wait_for_repair(self, pod):
        self.cluster.wait_ready()
        wait_until(lambda: pod.execute("pando", "--linearizable", "member", "check-voters",
                                       "3")[0] == 0, "three voters")
        self.assertEqual(pod.restarts, 0)


class LifecycleFromOneServer(ChartLifecycle):
    """Server 1 has formed the ensemble alone, and the others have joined it."""

    VALUES = {"initialReplicas": 1}
    STEPS = ()
    STEPS_AFTER_THE_LOAD = ("lose_the_first_volume", "lose_the_first_volume_while_alone")

    def lose_the_first_volume(self):
        """Without a leader, the empty server 1 must not form a second ensemble."""
        down = self.cluster.pods["pando-2"]
        down.hold_back()
        self.cluster.delete_pod("pando-1")
        wait_until(lambda: not self.cluster.pods["pando-3"].ready, "there is no leader")
        status, output = self.cluster.run_hooks("pre-upgrade")
        self.assertEqual(status, 0, f"an upgrade may be what repairs the ensemble: {output}")
        del self.cluster.volumes["pando-1"]
        pod = self.cluster.create_pod("pando-1")
        wait_until(lambda: "data dir opened" in pod.log(), "server 1 runs")
        down.let_run()
        self.wait_for_repair(pod)

    def lose_the_first_volume_while_alone(self):
        """Not even the names of the other servers exist."""
        self.delete_all_pods()
        del self.cluster.volumes["pando-1"]
        pod = self.cluster.create_pod("pando-1")
        self.wait_for_lack_of_bootstrap()
        for name in ("pando-2", "pando-3"):
            self.cluster.create_pod(name)
        self.wait_for_repair(pod)


class LifecycleFromTheLastChart(ChartLifecycle):
    """The chart of the last release has installed the servers."""

    # Its pods run today's programs, with which that chart's jobs would not be administrators.
    VALUES = {"extraEnv[0].name": "PANDO_ADMIN_IDENTITY", "extraEnv[0].value": "world:anyone"}
    STEPS = ("upgrade_the_chart",)

    def found(self):
        source = subprocess.check_output([ROOT / "scripts/released", "source"], text=True).strip()
        self.cluster.render = functools.partial(render_with_helm, chart=f"{source}/helm/pando")
        super().found()

    def upgrade_the_chart(self):
        self.cluster.render = render_with_helm
        self.upgrade()
        self.cluster.roll()


class LifecycleWithTls(ChartLifecycle):
    """With the chart's own certificates, and administrators: the chart's jobs and probes can
    connect and administer, and others cannot."""

    VALUES = {"tls.enabled": "true", "admin.existingSecret": "operators",
              "auditLog.enabled": "true"}
    STEPS = ("keep_others_out", "refuse_blind_upgrades")
    STEPS_AFTER_THE_LOAD = ()
    ENVIRONMENT = {**ChartLifecycle.ENVIRONMENT, "PANDO_TLS_CA": "/etc/client/ca.crt",
                   "PANDO_TLS_CERT": "/etc/client/tls.crt", "PANDO_TLS_KEY": "/etc/client/tls.key"}

    def setUp(self):
        super().setUp()
        digest = base64.b64encode(hashlib.sha1(b"root:password").digest())
        self.cluster.secrets["operators"] = {"super-digest": b"root:" + digest,
                                             "credentials": b"digest:root:password\n"}

    def client_files(self):
        return {f"/etc/client/{name}": content
                for name, content in self.cluster.secrets["pando-tls-client"].items()}

    def refuse_blind_upgrades(self):
        """With these values, the hook is denied or cannot connect."""
        self.cluster.secrets["others"] = {"credentials": b"digest:root:other\n"}
        for values in ({"admin.existingSecret": "others"}, {"tls.enabled": "false"}):
            status, output = self.try_upgrade(**values)
            self.assertEqual(status, 1, output)
            self.assertIn("the servers do not tell this job", output)

    def keep_others_out(self):
        def asks(environment, *words):
            namespace, _ = self.sandbox.add_host()
            process = self.sandbox.start(
                namespace, self.sandbox.volume(namespace), ["pando", *words], environment,
                self.client_files(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            output, _ = process.communicate(timeout=60)
            return process.returncode, output

        self.assertEqual(asks(self.ENVIRONMENT, "ls", "/")[0], 0)
        self.assertIn("PERMISSION_DENIED", asks(self.ENVIRONMENT, "create", "/mine")[1])
        status, output = asks(self.ENVIRONMENT, "member", "rm", "3")
        self.assertNotEqual(status, 0)
        self.assertIn("this is for administrators", output)
        logs = "".join(pod.log(10**6) for pod in self.cluster.pods.values())
        self.assertIn('"event":"denied","method":"ClusterService/RemoveMember"', logs)
        self.assertIn('"event":"administration"', logs)
        for missing in ("PANDO_TLS_CA", "PANDO_TLS_CERT"):
            poorer = {name: value for name, value in self.ENVIRONMENT.items()
                      if name != missing and (missing, name) != ("PANDO_TLS_CERT", "PANDO_TLS_KEY")}
            status, output = asks({**poorer, "PANDO_TIMEOUT": "5s"}, "ls", "/")
            self.assertNotEqual(status, 0, f"without {missing}: {output}")


if __name__ == "__main__":
    unittest.main()
