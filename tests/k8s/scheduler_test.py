"""Installs the chart on a real API server, and lets a real scheduler place its pods on nodes that
exist only as objects. etcd, kube-apiserver and kube-scheduler must be in PATH, as
scripts/kubernetes-test has them.
"""

import collections
import json
import pathlib
import shutil
import ssl
import subprocess
import urllib.request

import harness
from deploy import chart_test

START_S = 180
CONTROL_PLANE = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}


class Scheduler(harness.TestCase):
    def setUp(self):
        super().setUp()
        etcd, peer, api = harness.free_ports(3)
        self.url = f"https://127.0.0.1:{api}"
        self.kubeconfig = self.folder / "kubeconfig"
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": self.url,
                                                      "insecure-skip-tls-verify": True}}],
            "users": [{"name": "test", "user": {"token": "test"}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        (self.folder / "tokens").write_text("test,test,test,system:masters\n")
        subprocess.run(["openssl", "genrsa", "-out", self.folder / "key", "2048"], check=True)
        self.start("etcd", f"--listen-client-urls=http://127.0.0.1:{etcd}",
                   f"--advertise-client-urls=http://127.0.0.1:{etcd}",
                   f"--listen-peer-urls=http://127.0.0.1:{peer}")
        self.start("kube-apiserver", f"--etcd-servers=http://127.0.0.1:{etcd}",
                   "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                   f"--secure-port={api}", "--endpoint-reconciler-type=none", "--cert-dir=.",
                   "--token-auth-file=tokens", "--service-account-issuer=test",
                   "--service-account-key-file=key", "--service-account-signing-key-file=key",
                   "--service-cluster-ip-range=10.97.0.0/16",
                   # They wait for controllers that do not run.
                   "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")
        harness.wait_until(self.is_ready, "the API server", deadline_s=START_S)
        self.start("kube-scheduler", f"--kubeconfig={self.kubeconfig}", "--leader-elect=false",
                   "--secure-port=0")

    def start(self, *command):
        with open(self.folder / f"{command[0]}.log", "w") as log:
            self.popen(command, cwd=self.folder, stdout=log, stderr=log)

    def call(self, path, body=None, method=None):
        request = urllib.request.Request(
            self.url + path, body and json.dumps(body).encode(), method=method,
            headers={"Authorization": "Bearer test", "Content-Type": "application/json"})
        context = ssl._create_unverified_context()
        with urllib.request.urlopen(request, timeout=30, context=context) as response:
            return json.load(response)

    def is_ready(self):
        try:
            return self.call("/api/v1/namespaces/default")
        except OSError:
            return False

    def add_node(self, name, *taints):
        room = {"cpu": "16", "memory": "64Gi", "pods": "110"}
        self.call("/api/v1/nodes", {
            "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
            "spec": {"taints": taints}, "status": {"capacity": room, "allocatable": room}})

    def servers_per_node(self, release, replicas):
        """Installs the chart, and creates the pods of its StatefulSet without their volumes."""
        chart = pathlib.Path(shutil.copytree(chart_test.CHART, self.folder / release))
        about = (chart / "Chart.yaml").read_text()
        (chart / "Chart.yaml").write_text(about.replace("\nappVersion", "+3f2a\nappVersion"))
        chart_test.helm("install", release, chart, "--kubeconfig", self.kubeconfig, "--no-hooks",
                        "--namespace", release, "--create-namespace",
                        values={"replicas": replicas, "serviceAccount": {"create": True}})
        (stateful,) = self.call(f"/apis/apps/v1/namespaces/{release}/statefulsets")["items"]
        pod, pods = stateful["spec"]["template"], f"/api/v1/namespaces/{release}/pods"
        pod["spec"]["volumes"] = [{"name": "data", "emptyDir": {}}]
        for number in range(replicas):
            pod["metadata"]["name"] = f"server-{number}"
            self.call(pods, pod)

        def nodes():
            return [pod["spec"].get("nodeName") for pod in self.call(pods)["items"]]

        harness.wait_until(lambda: all(nodes()), "all pods are scheduled")
        return sorted(collections.Counter(nodes()).values())

    def test_servers_spread_over_the_workers_of_a_cluster_with_a_tainted_control_plane(self):
        self.add_node("control-plane", CONTROL_PLANE)
        self.add_node("worker-1")
        self.add_node("worker-2")
        self.assertEqual(self.servers_per_node("2027", 3), [1, 2])
        self.add_node("worker-3")
        self.assertEqual(self.servers_per_node("three", 3), [1, 1, 1])
        self.assertEqual(self.servers_per_node("five", 5), [1, 2, 2])


if __name__ == "__main__":
    harness.main()
