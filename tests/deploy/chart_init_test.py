"""Tests the chart with the values of `pando init`, and what it does for security without them."""

import shutil
import tarfile
import tempfile
import unittest
from pathlib import Path

import yaml
from chart_founding_test import UPGRADE, founding_objects, hooks, render_in_cluster
from chart_test import (BUCKET, CHART, INIT, JOINING, ROOT, claim, cluster_with, documents, helm,
                        merged, one, pod_of, render)
from ordinary_clusters_test import variables

FIRST_BACKUP = "Job/pando-first-backup"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
ADOPTED_TLS = {"init": {"clusterId": ""}, "tls": {"optional": True}}
ADOPTED = merged(INIT, ADOPTED_TLS)
SECURED = {"tls": {"enabled": True}, "admin": {"existingSecret": "operators"}}


def notes(values):
    """`helm template` leaves the notes out, so a copy of the chart puts them into an object."""
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(CHART, folder, dirs_exist_ok=True)
        Path(folder, "templates/notes.yaml").write_text(
            'kind: Notes\ntext: {{ include "pando/templates/NOTES.txt" . | quote }}')
        shown = helm("template", "pando", folder, "-s", "templates/notes.yaml", values=values)
    return documents(shown.stdout)[0]["text"]


class Init(unittest.TestCase):
    def test_it_founds_with_its_id_but_only_on_new_volumes(self):
        self.assertEqual(variables(INIT)["PANDO_CLUSTER_ID"], INIT["init"]["clusterId"])
        self.assertIn("Job", founding_objects(render_in_cluster(values=INIT)))
        on_old_volumes = render_in_cluster(claim("data-pando-1"), values=INIT)
        self.assertNotIn("Job", founding_objects(on_old_volumes))

    def test_the_values_that_each_release_has_written_are_accepted(self):
        written = []
        for archive in (ROOT / "tests/promises/fixtures").glob("setup-*.tar.xz"):
            with tarfile.open(archive) as tar:
                written += [yaml.safe_load(tar.extractfile(file)) for file in tar
                            if file.name == "kubernetes/values.yaml"]
        self.assertTrue(written)
        for values in written:
            found = variables(values)
            self.assertEqual((found["PANDO_CLUSTER_ID"], found["PANDO_MAX_VALUE_BYTES"]),
                             (values["init"]["clusterId"], "4MiB"))

    def test_only_the_administrators_pod_has_the_ca(self):
        docs = render_in_cluster(values=merged(INIT, {"console": {"enabled": True}}))
        self.assertEqual([d["metadata"]["name"] for d in docs if "pando-init-ca" in str(d)],
                         ["pando-admin"])
        self.assertNotIn("pando-init-admin", str(one(docs, "Deployment", "pando-console")))

    def test_the_servers_get_the_withdrawals_beside_their_ca(self):
        pod = one(render_in_cluster(values=INIT), "StatefulSet")["spec"]["template"]["spec"]
        (volume,) = (volume for volume in pod["volumes"] if volume["name"] == "tls")
        self.assertEqual([source["secret"] for source in volume["projected"]["sources"]],
                         [{"name": "pando-init-tls"},
                          {"name": "pando-init-withdrawn", "optional": True}])

    def test_only_an_adoption_needs_a_hook_for_its_first_backup(self):
        self.assertNotIn("first-backup", str(render_in_cluster(values=INIT)))
        adopting = render_in_cluster(flags=[UPGRADE], values=ADOPTED)
        self.assertIn(FIRST_BACKUP, hooks(adopting, "post-upgrade"))

    def test_all_pods_that_mount_the_backups_are_on_one_node(self):
        restore = {"restore": {"from": "pvc://pando-backup/file"}}
        for own_pod, holder in ((False, "admin"), (True, "backups")):
            values = merged(INIT, {"backup": {"persistence": {"ownPod": own_pod}}})
            docs = [*render_in_cluster(values=values), *render_in_cluster(values=values | restore),
                    *render_in_cluster(flags=[UPGRADE], values=merged(values, ADOPTED_TLS))]
            mounting = [d for d in docs if pod_of(d) and "pando-backup'" in str(pod_of(d))]
            idle = one(mounting[:3], "Deployment")
            self.assertEqual(idle["metadata"]["name"], f"pando-{holder}")
            jobs = [d for d in mounting if d != idle]
            self.assertEqual({d["metadata"]["name"].split("-")[1] for d in jobs},
                             {"backup", "bootstrap", "restore", "first"})
            for job in jobs:
                (term,) = pod_of(job)[0]["affinity"]["podAffinity"][REQUIRED]
                self.assertEqual(term["labelSelector"], idle["spec"]["selector"])

    def test_one_server_per_node_adds_to_the_given_affinity(self):
        def terms(values):
            pod, _ = pod_of(one(documents(render(values)), "StatefulSet"))
            return pod.get("affinity", {}).get("podAntiAffinity", {}).get(REQUIRED, [])

        self.assertEqual(terms(INIT), [], "it must be off unless the values turn it on")
        given = {"topologyKey": "rack", "labelSelector": {"matchLabels": {"app": "other"}}}
        first, own = terms({"oneServerPerNode": True,
                            "affinity": {"podAntiAffinity": {REQUIRED: [given]}}})
        self.assertEqual(first, given)
        self.assertEqual(own, {"topologyKey": "kubernetes.io/hostname", "labelSelector": one(
            documents(render()), "StatefulSet")["spec"]["selector"]})

    def test_only_the_values_of_init_delay_a_stop_by_default(self):
        for values, seconds in (({}, 0), (INIT, 20), (INIT | {"stopDelaySeconds": 0}, 0),
                                ({"stopDelaySeconds": 35}, 35)):
            pod, _ = pod_of(one(documents(render(values)), "StatefulSet"))
            script = pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"][-1]
            self.assertEqual(script.startswith(f"sleep {seconds}\n"), seconds > 0, script)
            self.assertEqual(pod["terminationGracePeriodSeconds"], 45 + seconds)

    def test_the_hook_checks_one_server_per_node_even_without_a_cluster(self):
        for is_on in (False, True):
            hook = one(documents(render({"oneServerPerNode": is_on})), "Job", "pando-resize-before")
            self.assertIn({"name": "ONE_SERVER_PER_NODE", "value": str(is_on).lower()},
                          pod_of(hook)[0]["containers"][0]["env"])

    def test_doctor_reaches_the_http_ports_whoever_may_scrape_them(self):
        for metrics in ([], [{"namespaceSelector": {"matchLabels": {"metrics": "yes"}}}]):
            docs = documents(render(INIT | {"networkPolicy": {"metrics": metrics}}))
            _, labels = pod_of(one(docs, "Deployment", "pando-admin"))
            own, *others = (peer for rule in one(docs, "NetworkPolicy")["spec"]["ingress"]
                            if rule["ports"] == [{"port": "http"}] for peer in rule["from"])
            self.assertEqual(others, metrics)
            self.assertLessEqual(own["podSelector"]["matchLabels"].items(), labels.items())

    def test_a_pod_tells_doctor_whether_the_bucket_has_backups(self):
        docs = documents(render(INIT | BUCKET))
        (admin,), (watcher,), (job,) = (pod_of(one(docs, *which))[0]["containers"] for which in (
            ("Deployment", "pando-admin"), ("Deployment", "pando-backups"), ("CronJob",)))
        (lock,) = (entry for entry in admin["env"] if entry["name"] == "PANDO_BACKUP_LOCK")
        self.assertEqual(watcher["image"], job["image"])
        for entry in (lock, *job["env"]):
            if entry["name"] != "PANDO_ENDPOINTS":
                self.assertIn(entry, watcher["env"])
        # During an adoption, that pod would count as a client that TLS shuts out.
        self.assertNotIn("PANDO_BACKUP_LOCK", render(ADOPTED | BUCKET))

    def test_a_job_on_a_lost_node_does_not_stop_later_backups(self):
        """A job on a lost node counts as active until the node is deleted, even after the job's
        deadline."""
        self.assertEqual(one(documents(render(INIT)), "CronJob")["spec"]["concurrencyPolicy"],
                         "Allow")

    def test_the_pods_have_the_port_of_the_applications_files_during_an_adoption(self):
        self.assertEqual(variables(ADOPTED)["PANDO_LISTEN_ZOOKEEPER_TLS"], "0.0.0.0:7404")
        rules = one(documents(render(ADOPTED)), "NetworkPolicy")["spec"]["ingress"]
        self.assertIn({"port": 7404}, rules[1]["ports"])

    def test_the_service_has_the_ports_of_the_applications_files(self):
        for values, ports in (
                (INIT, [7400, 7404]), (ADOPTED, [7400, 7403, 7404]),
                (merged(INIT, {"zookeeper": {"plaintext": True}}), [7400, 7403, 7404]),
                (INIT | {"service": {"ports": {"client": 443, "zookeeper": 2181}}},
                 [443, 2181, 7400, 7404])):
            service = one(documents(render(values)), "Service", "pando")
            self.assertEqual(sorted(port["port"] for port in service["spec"]["ports"]), ports)

    def test_values_that_contradict_it_are_refused(self):
        for values, message in (
                ({"init": {"enabled": False}}, "init.clusterId needs init.enabled"),
                ({"tls": {"enabled": True, "certManager": {"enabled": True}}}, "tls.certManager"),
                (JOINING, "has taken over")):
            done = helm("template", "pando", CHART, values=merged(INIT, values), check=False)
            self.assertIn(message, done.stderr)

    def test_the_values_of_another_ensemble_are_refused(self):
        with cluster_with(founding_objects(render_in_cluster())["ConfigMap"]) as flags:
            done = helm("template", "pando", CHART, *flags, UPGRADE, values=INIT, check=False)
        self.assertIn("but this release has the ensemble", done.stderr)


class AnyRelease(unittest.TestCase):
    def test_the_notes_say_that_it_is_open_unless_it_demands_tls(self):
        for values, is_open in (({}, True), ({"admin": SECURED["admin"]}, True), (ADOPTED, True),
                                (SECURED, False), (INIT, False)):
            self.assertEqual("the ensemble is open" in notes(values), is_open, values)

    def test_tls_and_an_administrator_close_the_root(self):
        for values, closed in ((INIT, "on"), (SECURED, "on"), ({"tls": SECURED["tls"]}, None),
                               ({"admin": SECURED["admin"]}, None),
                               (SECURED | {"config": {"closed-root": False}}, "off")):
            self.assertEqual(variables(values).get("PANDO_CLOSED_ROOT"), closed, values)

    def test_the_pods_of_all_jobs_take_annotations(self):
        values = INIT | {"jobs": {"podAnnotations": {"inject": "false"}}}
        docs = render_in_cluster(values=values)
        docs += render_in_cluster(values=values | {"restore": {"from": "https://files/backup"}})
        for document in filter(pod_of, docs):
            spec = document["spec"].get("jobTemplate", document)["spec"]
            annotations = spec.get("template", document)["metadata"].get("annotations", {})
            self.assertEqual("inject" in annotations, document["kind"] in ("Job", "CronJob", "Pod"),
                             document["metadata"]["name"])


if __name__ == "__main__":
    unittest.main()
