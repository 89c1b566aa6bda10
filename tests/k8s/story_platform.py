"""The platform of tests/story for the real Kubernetes."""

import json
import pathlib
import shutil
import time
from collections.abc import Callable

from harness import servers, wait_until
from kubernetes_page import BLOCKS, READY_S, VALUES, Reader
from scraper import Scraper
from story import manual
from story.deployment import Deployment, Files

HOSTS = [f"zk-{number}.zk-headless.pando.svc.cluster.local" for number in range(3)]
LABELS = {"app.kubernetes.io/name": "zookeeper"}
START = 'ZOO_MY_ID=$((${HOSTNAME##*-} + 1)) exec /docker-entrypoint.sh "$@"'
TAKE_OVER = "Switch to Pando's Helm chart"
SECURE = "Adopt a running ensemble"


def zookeeper_pod(borrow: Callable[[str, str], None]) -> dict:
    """No registry is available. So the pod uses the stand-in for ZooKeeper's image from the start,
    but runs the real ZooKeeper in it, with the Java and the jars of this machine.
    `borrow(CLAIM, FOLDER)` creates a claim for a folder of this machine."""
    java = pathlib.Path(shutil.which("java")).resolve()
    jars = servers.zookeeper_jars().resolve()
    borrowed = [str(path) for path in (java.parents[1], jars, *pathlib.Path("/etc").glob("java-*"))]
    for i, path in enumerate(borrowed):
        borrow(f"borrowed-{i}", path)
    lines = (f"server.{i}={host}:2888:3888;2181" for i, host in enumerate(HOSTS, 1))
    variables = {"ZOO_SERVERS": " ".join(lines), "ZOO_4LW_COMMANDS_WHITELIST": "ruok,srvr,mntr",
                 "ZOO_ADMINSERVER_ENABLED": "false", "ZOO_DATA_LOG_DIR": "/data",
                 "ZOO_CFG_EXTRA": "initLimit=10 syncLimit=5 quorumListenOnAllIPs=true"}
    return {
        "securityContext": {"runAsUser": 1000, "fsGroup": 1000, "runAsNonRoot": True,
                            "seccompProfile": {"type": "RuntimeDefault"}},
        "enableServiceLinks": False,
        "containers": [{
            "name": "zookeeper", "image": "localhost/pando:zookeeper",
            "securityContext": {"allowPrivilegeEscalation": False,
                                "capabilities": {"drop": ["ALL"]}},
            "command": ["bash", "-c", START, "start"],
            "args": [str(java), "-Xmx256m", "-cp", f"{jars}/*",
                     "org.apache.zookeeper.server.quorum.QuorumPeerMain", "/conf/zoo.cfg"],
            "env": [{"name": name, "value": value} for name, value in variables.items()],
            "ports": [{"name": "zookeeper", "containerPort": 2181}],
            "readinessProbe": {"periodSeconds": 2, "timeoutSeconds": 5, "exec": {
                "command": ["sh", "-c", "echo ruok | nc -w 2 127.0.0.1 2181 | grep imok"]}},
            "volumeMounts": [{"name": "data", "mountPath": "/data"}, *(
                {"name": f"v{i}", "mountPath": path, "readOnly": True}
                for i, path in enumerate(borrowed))]}],
        "volumes": [{"name": f"v{i}", "persistentVolumeClaim": {
            "claimName": f"borrowed-{i}", "readOnly": True}} for i in range(len(borrowed))]}


class Kubernetes(Reader, Deployment):
    prometheus: Scraper | None = None  # It runs from the adoption on.

    def close(self) -> None:
        if self.prometheus:
            self.prometheus.close()
        super().close()

    def create(self, version: str, kind: str, name: str, **spec: object) -> None:
        self.cluster.apply({"apiVersion": version, "kind": kind, "spec": spec,
                         "metadata": {"name": name, "namespace": "pando"}})

    def borrow(self, name: str, folder: str) -> None:
        """The namespace admits no pod with a hostPath, but a claim may be bound to one."""
        size = {"storage": "1Gi"}
        common = {"accessModes": ["ReadOnlyMany"], "storageClassName": ""}
        self.cluster.apply({"apiVersion": "v1", "kind": "PersistentVolume",
                            "metadata": {"name": name},
                            "spec": {"hostPath": {"path": folder}, "capacity": size, **common}})
        self.create("v1", "PersistentVolumeClaim", name, volumeName=name,
                    resources={"requests": size}, **common)

    def point_clients_at(self, labels: dict[str, str]) -> None:
        self.create("v1", "Service", "zookeeper", selector=labels,
                    ports=[{"port": 2181, "targetPort": "zookeeper"}])

    def wait_in(self, pod: str, command: str) -> None:
        wait_until(lambda: self.attempt("exec", pod, "--", "sh", "-c", command).returncode == 0,
                   f"{command} in {pod}", deadline_s=READY_S)

    def start_zookeeper(self) -> str:
        self.create_namespace()
        self.create("v1", "Service", "zk-headless", clusterIP="None", selector=LABELS,
                    publishNotReadyAddresses=True)
        self.point_clients_at(LABELS)
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        self.create("apps/v1", "StatefulSet", "zk", replicas=3, serviceName="zk-headless",
                    podManagementPolicy="Parallel", selector={"matchLabels": LABELS},
                    template={"metadata": {"labels": LABELS}, "spec": zookeeper_pod(self.borrow)},
                    volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": claim}])
        for number in range(3):
            self.wait_in(f"zk-{number}", "echo srvr | nc -w 2 127.0.0.1 2181 | grep Mode")
        return "zookeeper.pando.svc.cluster.local:2181"

    def move(self) -> None:
        rehearsal = next(iter(manual.blocks("migration.md").values()))[0]
        for number in range(3):
            self.type(f"kubectl -n pando exec zk-{number} -- "
                      + rehearsal.replace("/etc/zookeeper/conf", "/conf"))
        container = {"name": "zookeeper", "args": ["zkServer.sh", "start-foreground"]}
        for partition, pause_s in ((2, 60), (0, 0)):
            self.kubectl("patch", "statefulset/zk", "--patch", json.dumps({"spec": {
                "template": {"spec": {"containers": [container]}},
                "updateStrategy": {"rollingUpdate": {"partition": partition}}}}))
            self.kubectl("rollout", "status", "statefulset/zk", f"--timeout={READY_S}s")
            time.sleep(pause_s)
        self.wait_in("zk-0", "pando health && pando member check-voters 3")
        self.kubectl("exec", "zk-0", "--", "pando", "finalize-move", "--auth-file",
                     "/data/pando/admin.auth")
        self.take_over()

    def take_over(self) -> None:
        status = json.loads(self.kubectl("exec", "zk-0", "--", "pando", "status", "-o", "json"))
        self.add_values_of(TAKE_OVER)
        self.add_values({"clusterId": status["cluster_id"]})
        self.follow(TAKE_OVER)
        for i in 4, 5, 6:
            self.kubectl("exec", "zk-0", "--", "pando", "member", "add", str(i),
                         f"pando-{i}.pando-peers.pando.svc.cluster.local:7401",
                         "--auth-file", "/data/pando/admin.auth")
        self.follow(TAKE_OVER, 1)
        self.point_clients_at({"app.kubernetes.io/component": "server"})
        self.add_values_of(TAKE_OVER, 1)
        self.follow(TAKE_OVER, 2)
        self.kubectl("delete", "statefulset/zk", "service/zk-headless", "--cascade=foreground")

    def adopt(self) -> None:
        self.add_values_of(SECURE)
        self.follow(SECURE)
        self.prometheus = Scraper(self, VALUES["Monitor it"][0])

    def files(self) -> Files:
        self.wait_for_secrets()
        return self.secret("pando-app-shop")

    def add_app(self) -> Files:
        (command,) = BLOCKS["Add an application"]
        self.type(command.replace("shop", "shop --path /shop --path /shop-jobs"))
        return self.files()

    def demand_tls(self) -> None:
        self.add_values_of(SECURE, 1)
        self.follow(SECURE, 1)

    def replace_host(self) -> None:
        self.type(BLOCKS["A lost disk"][0].replace("pando-3", "pando-6"))
        self.wait_in("pando-6", "pando health && pando member check-voters 3")

    def withdraw_app(self) -> Files:
        self.follow("Withdraw a profile")
        return self.files()

    def renew(self) -> Files:
        self.follow("Renew the certificates")
        return self.files()

    def restore(self) -> None:
        self.type(BLOCKS["Restore a backup"][0].strip() + " --yes")
