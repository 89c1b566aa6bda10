"""An operator follows the manual on the real Kubernetes: on good days, after the loss of a node,
of all volumes or of the cluster, from the last release, and with the tools of GitOps.
kubernetes_test.py runs it.
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

import yaml
from bucket import Bucket
from deploy.chart_test import documents
from harness import BIN, ROOT, wait_until
from kubernetes_page import BLOCKS, READY_S, RESTRICTED, VALUES, Reader
from node import run
from scraper import Scraper
from story.shop import Shop
from story.steps import MACHINE_CHECKS

INIT, SECRETS, INSTALL, ADD_APP = BLOCKS["Set up on Kubernetes"][0].splitlines()
# An operator may type this in the place of SECRETS.
APPLY_SECRETS = "kubectl apply -f ensemble/secrets.yaml"
BOOTSTRAP = "app.kubernetes.io/component=bootstrap"
SERVERS = "app.kubernetes.io/component=server"
# Flux labels every object of a release in this way.
POST_RENDERER = """#!/bin/sh
cat >flux/all.yaml
echo '{resources: [all.yaml], labels: [{pairs: {origin: flux}}]}' >flux/kustomization.yaml
exec kubectl kustomize flux
"""
# Helm runs a post-renderer only as a plugin.
PLUGIN = {"apiVersion": "v1", "type": "postrenderer/v1", "name": "flux", "version": "1.0.0",
          "runtime": "subprocess",
          "runtimeConfig": {"platformCommand": [{"command": "${HELM_PLUGIN_DIR}/render"}]}}


class Operator(Reader, unittest.TestCase):
    cluster = None  # kubernetes_test.py sets it

    def __init__(self, *arguments):
        unittest.TestCase.__init__(self, *arguments)

    def setUp(self):
        Reader.__init__(self, Operator.cluster)
        self.addCleanup(self.close)
        self.addCleanup(self.free_the_nodes)
        self.started = time.monotonic()
        self.create_namespace()

    def free_the_nodes(self):
        self.kubectl("uncordon", *self.get("nodes"))
        self.attempt("taint", "nodes", "--all", "away-")

    def say(self, what):
        print(f"{type(self).__name__} {time.monotonic() - self.started:6.1f} s  {what}",
              file=sys.stderr, flush=True)

    def get(self, *words):
        found = json.loads(self.kubectl("get", *words, "-o", "json"))
        return {item["metadata"]["name"]: item for item in found["items"]}

    def node_of(self, component):
        """Returns {pod: node} of the pods that are not being deleted."""
        pods = self.get("pods", "-l", f"app.kubernetes.io/component={component}")
        return {name: pod["spec"].get("nodeName") for name, pod in pods.items()
                if "deletionTimestamp" not in pod["metadata"]}

    def volumes(self):
        return {name: claim["spec"].get("volumeName") for name, claim in self.get("pvc").items()}

    def wait_for(self, condition, what):
        wait_until(lambda: condition() or time.sleep(2), what, deadline_s=2 * READY_S)

    def wait_for_pods(self):
        """Waits until no pod is pending, and all servers are ready."""
        self.kubectl("rollout", "status", "statefulset/pando", f"--timeout={READY_S}s")
        self.wait_for(lambda: all(pod["status"]["phase"] != "Pending"
                                  for pod in self.get("pods").values()), "no pod is pending")

    def bootstrap(self):
        self.wait_for(lambda: self.attempt("exec", "pando-1", "--", "pando",
                                           "bootstrap").returncode == 0, "the bootstrap")

    def create_secrets(self):
        self.docker_run(INIT)
        self.assertIn('namespaces "pando" already exists', self.type(f"! {SECRETS}"))
        labels = self.cluster.kubectl("get", "namespace/pando", "-o=jsonpath={.metadata.labels}")
        self.assertLessEqual(RESTRICTED.items(), json.loads(labels).items())

    def set_up(self):
        self.create_secrets()
        self.type(f"{INSTALL}\n{ADD_APP}")
        self.say("set up")

    def start_prometheus(self):
        scraper = Scraper(self, VALUES["Monitor it"][0])
        self.addCleanup(scraper.close)
        return scraper

    def as_shop(self, *words):
        (self.folder / "shop.profile").write_bytes(self.secret("pando-app-shop")["shop.profile"])
        return run(*self.as_client(self.folder, [BIN / "pando", "--profile=shop.profile",
                                                 "--timeout=60s", *words])).strip()

    def start_shop(self, files):
        """Starts an application with ZooKeeper's Java client."""
        shop = Shop(self, pathlib.Path(tempfile.mkdtemp(dir=self.folder)), files)
        self.addCleanup(shop.kill)
        return shop

    def findings(self):
        """Returns the codes, or None while the administrator's pod cannot be entered."""
        done = self.pando("doctor", "-o", "json", "--skip", MACHINE_CHECKS)
        if not done.stdout:
            return None
        report = json.loads(done.stdout)
        return {finding["code"] for finding in report["findings"]} | (
            {"unchecked"} if report["unchecked"] else set())

    def assert_in_order(self, *findings):
        try:
            self.wait_for(lambda: self.findings() == set(findings), "doctor finds nothing else")
        except AssertionError as error:
            error.add_note(self.pando("doctor").stdout + self.kubectl("get", "pods", "-owide"))
            raise
        self.as_shop("create", "-s", "/order-")

    def restore(self, pod="pando-backups"):
        self.type(BLOCKS["Restore a backup"][0].strip().replace("pando-backups", pod) + " --yes")


class FourCommands(Operator):
    def test_they_lead_to_a_secure_ensemble_whose_ca_can_be_replaced(self):
        self.set_up()
        self.assert_in_order()
        holders = self.pando("ls", "/zookeeper/backup-volume").stdout
        self.follow("Renew the certificates")
        self.wait_for(lambda: self.pando("ls", "/zookeeper/backup-volume").stdout
                      not in ("", holders), "pando-backups connects with the new certificate")
        self.wait_for_secrets()
        before = self.secret("pando-init-tls")["ca.crt"]
        for _ in range(3):
            wait_until(lambda: self.follows_unless_early("Replace the CA"), "the next step")
            self.wait_for_secrets()
        newest = self.get("secrets")
        self.assertNotIn(before, self.secret("pando-init-tls")["ca.crt"])
        for command in (SECRETS, APPLY_SECRETS, f"{APPLY_SECRETS} --server-side --force-conflicts"):
            self.type(f"! {command}")
            self.assertEqual(self.get("secrets"), newest, command)
        self.type("helm test pando -n pando")
        self.assert_in_order()


class GoodDay(Operator):
    def test_a_java_client_keeps_a_short_session_while_all_pods_get_new_addresses(self):
        """Java keeps a name's address for 30 s, which is longer than this session's timeout."""
        self.set_up()
        files = self.secret("pando-app-shop")
        files["shop.properties"] += b"shop.sessionTimeoutMs=15000\n"
        shop = self.start_shop(files)
        shop.ask("order before")
        self.kubectl("rollout", "restart", "statefulset/pando")
        self.wait_for_pods()
        self.say("restart")
        self.assertEqual(shop.ask("has-first-session"), "true", shop.log())

    def test_no_alert_fires_for_planned_work(self):
        self.set_up()
        prometheus = self.start_prometheus()
        # Five servers share the three nodes.
        self.add_values({"oneServerPerNode": False, "stopDelaySeconds": 0})
        self.upgrade({"podAnnotations": {"restarted": "once"}})
        self.say("restart")
        self.add_values_of("Add a server")
        self.upgrade({})
        self.upgrade({"podAnnotations": {"restarted": "twice"}})
        self.upgrade({"replicas": 3})
        self.say("scale")
        (node,) = self.node_of("backups").values()
        self.kubectl("drain", node, "--delete-emptydir-data", f"--timeout={READY_S}s")
        self.wait_for(self.findings, "doctor runs while the node is drained")
        self.kubectl("uncordon", node)
        self.wait_for_pods()
        self.say("drain")
        self.restore()
        self.wait_for_pods()
        self.save_backup()
        self.say("restore")
        self.wait_for(lambda: self.pando("status").returncode == 0 and not prometheus.active(),
                      "no alert is about to fire")
        self.assertEqual(prometheus.fired(), set())


class LostNode(Operator):
    def test_the_node_with_the_backups_is_lost_for_good(self):
        self.set_up()
        self.assert_in_order()
        self.as_shop("create", "/kept", "yes")
        self.assertIn("pando-3.pando-peers",
                      self.secret("pando-app-shop")["shop.properties"].decode())
        prometheus = self.start_prometheus()
        (lost,) = self.node_of("backups").values()
        (server,) = (pod for pod, node in self.node_of("server").items() if node == lost)
        self.put_the_administrator_on(lost)
        shop = self.start_shop_on(server)

        self.cluster.pull_plug(lost)
        self.assertEqual(self.as_shop("get", "/kept"), "yes")
        self.wait_for(lambda: set(self.node_of("admin").values()) - {lost}, "pando-admin moves")
        self.wait_for(lambda: "member-down" in (self.findings() or ()), "doctor names the server")
        self.wait_for(lambda: "backups-missing" in self.findings(), "doctor misses the backups")
        self.say("doctor works")
        self.assertEqual(set(shop.ask("order after").split()), {"before", "after"})
        self.assertEqual(shop.ask("has-first-session"), "true")
        self.assertGreater(int(shop.ask("connections")), 1)
        shop.stop()
        self.say("the Java client has kept its session")
        self.follow("Withdraw a profile")
        self.wait_for(lambda: self.follows_unless_early("Renew the certificates"), "a renewal")
        self.say("withdraw and renew")
        self.wait_for(lambda: "PandoPeerUnreachable" in prometheus.fired(), "an alert")
        self.assertFalse({"PandoNoMajority", "PandoNoLeader"} & prometheus.fired())

        save, give_up, replace_backups = BLOCKS["A lost node"]
        self.type(f"{save}\npando snapshot inspect meanwhile.snapshot")

        # Without a new node, the pod stays pending instead of sharing a node with another server.
        self.type(give_up.replace("NODE", lost).replace("pando-3", server))
        self.wait_for(lambda: "match pod anti-affinity" in str(self.get("pods").get(server)),
                      "the pod waits")
        *new_volume, back_up = replace_backups.splitlines()
        self.type("\n".join(new_volume))
        self.kubectl("rollout", "status", "deploy/pando-backups", f"--timeout={READY_S}s")
        self.assertIn("backups-missing", self.findings())
        self.wait_for_job_of(back_up)
        self.assertIn(".snapshot",
                      self.kubectl("exec", "deploy/pando-backups", "--", "ls", "/var/lib/backup"))
        self.say("backups are saved again")

        new = self.cluster.add_node()
        self.wait_for_pods()
        self.assertEqual(self.node_of("server")[server], new)
        self.say("replace the node")
        self.upgrade({})
        self.assertIn("kind: PersistentVolumeClaim", self.type("helm get manifest pando -n pando"))
        self.assert_in_order("member-rejoined")
        self.assertEqual(self.as_shop("get", "/kept"), "yes")

    def start_shop_on(self, server):
        """Starts the application again and again until its client, which picks a server at random,
        has connected to `server`."""
        address = self.get("pods")[server]["status"]["podIP"]
        for _ in range(40):
            shop = self.start_shop(self.secret("pando-app-shop"))
            shop.ask("order before")
            if run("ss", "-Htn", "state", "established", "dst", f"{address}:7404"):
                return shop
            shop.stop()
        self.fail(f"the client has never picked {server}")

    def put_the_administrator_on(self, node):
        others = [name for name in self.get("nodes") if name != node]
        self.kubectl("cordon", *others)
        self.kubectl("delete", "pods", "-l", "app.kubernetes.io/component=admin")
        self.kubectl("rollout", "status", "deploy/pando-admin", f"--timeout={READY_S}s")
        self.kubectl("uncordon", *others)


class LostCluster(Operator):
    def test_the_data_comes_back_from_the_bucket_and_a_withdrawn_profile_stays_out(self):
        bucket = Bucket(self.folder)
        self.addCleanup(bucket.close)
        self.set_up()
        self.as_shop("create", "/kept", "yes")
        self.add_values_of("Send the backups to a bucket")
        self.add_values({"objectStorage": {"endpoint": bucket.endpoint}})
        self.wait_for_job_of(BLOCKS["Send the backups to a bucket"][0])
        # The backup is older than the withdrawal, so its state still admits the leaked profile.
        (backup,) = bucket.backups()
        (self.folder / "leaked.profile").write_bytes(self.secret("pando-app-shop")["shop.profile"])
        self.follow("Withdraw a profile")
        self.follow("What to secure")
        self.say("back up and withdraw")

        # Deleting the namespace also deletes all Secrets, all volumes and Helm's records.
        self.close()
        with self.assertRaises(AssertionError, msg="an empty list has replaced the copies"):
            self.follow("What to secure")
        self.add_values({"restore": {"from": backup}})
        self.follow("A lost Kubernetes cluster")
        self.say("restore")
        self.assert_only_the_new_profile_works()
        self.upgrade({"restore": {"from": ""}, "podAnnotations": {"restarted": "once"}})
        self.assert_only_the_new_profile_works()
        self.save_backup()
        self.assert_in_order()
        for file in list(bucket.folder.rglob("*.snapshot")):
            run("rclone", "deletefile", f":s3:{file.relative_to(bucket.folder.parent)}",
                *bucket.options)
        self.assert_in_order("backups-missing")

    def assert_only_the_new_profile_works(self):
        self.assertEqual(self.as_shop("get", "/kept"), "yes")
        for pod in self.node_of("server"):
            words = [BIN / "pando", "--profile=leaked.profile", "create", "/leaked",
                     f"--endpoints={pod}.pando-peers.pando.svc.cluster.local:7400"]
            with self.assertRaisesRegex(AssertionError, "withdrawn"):
                run(*self.as_client(self.folder, words))


class InstallAgain(Operator):
    def lose_the_servers_volumes(self):
        self.wait_for(lambda: not self.get("pods", "-l", SERVERS), "no server is left")
        self.kubectl("delete", "pvc", "-l", SERVERS)

    def wait_for_log(self, text):
        self.wait_for(lambda: text in self.attempt("logs", "-l", BOOTSTRAP).stdout, text)

    def test_after_a_failure_and_beside_the_backups(self):
        self.create_secrets()
        self.add_values({"image": {"tag": "missing", "pullPolicy": "Never"}})
        self.type(f"! {INSTALL} --timeout=20s")
        # After a refused upgrade, the uninstallation leaves the job of the installation.
        self.type(f"! {BLOCKS['Change a setting'][0].strip()} --timeout=5s")
        self.add_values({"image": {"tag": ""}})
        notes = self.type(BLOCKS["A failed installation"][0])
        self.assertIn("kubectl -n pando exec pando-1 -- pando bootstrap", notes)
        self.bootstrap()
        self.wait_for_pods()
        self.type(ADD_APP)
        self.as_shop("create", "/kept", "yes")
        for _ in range(2):
            self.save_backup()
        self.say("after a failure")

        self.type("helm uninstall pando -n pando --wait")
        self.lose_the_servers_volumes()
        self.type(INSTALL.removesuffix("--wait"))
        self.wait_for_log("has backups in /var/lib/backup")
        self.kubectl("rollout", "status", "deploy/pando-backups", f"--timeout={READY_S}s")
        self.restore()
        self.wait_for(lambda: self.get("pods", "-l", BOOTSTRAP,
                                       "--field-selector=status.phase=Succeeded"), "the job ends")
        self.assertEqual(self.as_shop("get", "/kept"), "yes")
        self.say("beside the backups")

        self.upgrade({})
        self.kubectl("scale", "statefulset/pando", "--replicas=0")
        self.lose_the_servers_volumes()
        self.type("helm rollback pando 1 -n pando --no-hooks")
        self.wait_for_log("a rollback founds no ensemble")


class FromTheLastRelease(Operator):
    """The chart is that of the last release. The image is today's."""

    def test_no_claim_is_lost_and_no_pod_is_pending(self):
        source = subprocess.check_output([ROOT / "scripts/released", "source"], text=True)
        self.create_secrets()
        self.add_values({"image": {"tag": "test"}, "oneServerPerNode": False,
                         "backup": {"persistence": {"ownPod": False}}})
        # Two servers get volumes on one node.
        spare = next(iter(self.get("nodes")))
        self.kubectl("taint", "node", spare, "away=yes:NoSchedule")
        self.type(INSTALL.replace("helm/pando", f"{source.strip()}/helm/pando") + f"\n{ADD_APP}")
        volumes = self.volumes()
        self.as_shop("create", "/kept", "yes")
        self.say("set up")
        reuse = "helm upgrade pando helm/pando -n pando --reuse-values --wait"
        for command in (reuse, "helm rollback pando 1 -n pando --wait",
                        f"kubectl taint node {spare} away- && {reuse}",
                        BLOCKS["Change a setting"][0]):
            self.type(command)
            self.wait_for_pods()
            self.assertEqual(self.volumes(), volumes)
            self.say(command.strip())
        self.assert_in_order("majority-on-one-machine", "majority-in-one-zone")

        # A failed upgrade must not delete the claim of the backups.
        self.type(f"! {reuse} --cleanup-on-fail --timeout=10s "
                  "--set image.tag=missing,image.pullPolicy=Never")
        self.assertEqual(self.volumes(), volumes)
        self.assertNotIn("deletionTimestamp", self.get("pvc")["pando-backup"]["metadata"])
        self.follow("Change a setting")

        self.save_backup()
        self.restore("pando-admin")
        self.wait_for_pods()

        # The operator turns oneServerPerNode on, at first too early.
        self.type(f"! {reuse} --set oneServerPerNode=true")
        self.assertIn("share the node", self.kubectl("logs", "job/pando-resize-before"))
        nodes = self.node_of("server")
        crowded = next(pod for pod, node in nodes.items() if list(nodes.values()).count(node) == 2)
        self.type(BLOCKS["A lost disk"][0].replace("pando-3", crowded))
        self.assert_in_order("member-rejoined")
        volumes[f"data-{crowded}"] = self.volumes()[f"data-{crowded}"]
        self.upgrade({"oneServerPerNode": True, "backup": {"persistence": {"ownPod": True}}})
        self.wait_for_pods()
        self.restore()
        self.assertEqual(self.as_shop("get", "/kept"), "yes")
        self.type("helm uninstall pando -n pando --wait")
        self.assertEqual(self.volumes(), volumes)


class GitOps(Operator):
    def test_helm_with_kustomize_as_flux_runs_it(self):
        self.create_secrets()
        (self.folder / "flux").mkdir()
        (self.folder / "flux/render").write_text(POST_RENDERER)
        (self.folder / "flux/render").chmod(0o755)
        (self.folder / "flux/plugin.yaml").write_text(yaml.safe_dump(PLUGIN))
        for command in (INSTALL, BLOCKS["Change a setting"][0].strip()):
            self.type(f"HELM_PLUGINS=$PWD {command} --wait-for-jobs --post-renderer flux")
        self.assertIn("pando-backup", self.get("pvc", "-l", "origin=flux"))
        self.type(ADD_APP)
        self.assert_in_order()

    def run_hooks(self, objects, phase):
        for hook in objects:
            events = hook["metadata"].get("annotations", {}).get("helm.sh/hook", "")
            if f"{phase}-upgrade" not in events and f"{phase}-install" not in events:
                continue
            self.assertEqual(hook["kind"], "Job", "a sync may delete any hook")
            name = hook["metadata"]["name"]
            self.kubectl("delete", f"job/{name}", "--ignore-not-found")
            self.cluster.apply(hook)
            self.wait_for(lambda name=name: self.get("jobs")[name]["status"].get("conditions"),
                          name)
            if not self.get("jobs")[name]["status"].get("succeeded"):
                return False
        return True

    def sync(self, meanwhile=lambda: None):
        """Does what Argo CD documents for a sync that prunes. Returns whether it has succeeded."""
        objects = documents(self.type("helm template pando helm/pando -n pando "
                                      "-f ensemble/values.yaml"))
        if not self.run_hooks(objects, "pre"):
            return False
        wanted = {f"{one['kind']}/{one['metadata']['name']}": one for one in objects
                  if "helm.sh/hook" not in one["metadata"].get("annotations", {})}
        self.cluster.apply(*wanted.values())
        for name in self.synced - wanted.keys():
            annotations = self.kubectl("get", name, "-o=jsonpath={.metadata.annotations}")
            if "Prune=false" not in annotations:
                self.kubectl("delete", name)
        self.synced = set(wanted)
        meanwhile()
        self.wait_for_pods()
        self.assertNotIn(None, self.volumes().values(), "Argo CD would wait for the claim")
        return self.run_hooks(objects, "post")

    def test_syncs_without_the_cluster_as_argo_cd_runs_them(self):
        self.create_secrets()
        self.synced = set()
        self.assertTrue(self.sync(meanwhile=self.bootstrap))
        self.type(ADD_APP)
        volumes, pods = self.volumes(), self.get("pods", "-l", SERVERS)
        self.assertTrue(self.sync())
        self.assertEqual(*([pod["metadata"]["uid"] for pod in found.values()]
                           for found in (pods, self.get("pods", "-l", SERVERS))))
        for claim in self.get("pvc").values():
            self.assertIn("Prune=false", str(claim["metadata"]["annotations"]))

        node = self.node_of("server")["pando-1"]
        self.kubectl("cordon", node)
        self.kubectl("delete", "pod/pando-1")
        self.assertFalse(self.sync())
        self.kubectl("uncordon", node)
        self.wait_for_pods()
        self.add_values({"backup": {"enabled": False}})
        self.assertTrue(self.sync())
        self.assertEqual(self.get("cronjobs"), {})
        self.assertEqual(self.volumes(), volumes)
        self.assert_in_order("no-backup")
