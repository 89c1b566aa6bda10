"""Tests that the chart suits the tools that render it themselves. Argo CD renders without a
cluster, prunes what is no longer rendered, and may delete any hook. Flux sends all objects through
kustomize. tests/k8s/operator_tests.py plays such syncs on a real cluster."""

import pathlib
import subprocess
import tempfile
import unittest

import yaml
from chart_founding_test import UPGRADE, render_in_cluster
from chart_test import (
    BUCKET,
    CHART,
    EVERYTHING,
    INIT,
    MATRIX,
    TOOLS,
    claim,
    documents,
    merged,
    one,
    pod_of,
    render,
)

KEPT = {"helm.sh/resource-policy": "keep",
        "argocd.argoproj.io/sync-options": "Prune=false,Delete=false"}
BACKUPS = {"backup": {"enabled": True}}


def annotations(document):
    return document["metadata"].get("annotations", {})


def of_kind(docs, kind):
    return [d for d in docs if d["kind"] == kind]


def as_installed(docs):
    """Returns the objects that Helm leaves in the cluster, once the servers are ready."""
    owned = {"metadata": {"annotations": {"meta.helm.sh/release-name": "pando"}},
             "status": {"readyReplicas": 3}}
    kinds = ("StatefulSet", "ConfigMap", "PersistentVolumeClaim", "Job", "Secret", "ServiceAccount")
    left = [d for d in docs if d["kind"] in kinds and "helm.sh/hook" not in annotations(d)]
    return [claim("data-pando-1"), *(merged(d, owned) for d in left)]


class Rendering(unittest.TestCase):
    def test_only_the_founding_depends_on_the_cluster(self):
        for values in (INIT, MATRIX["init with a pod for backups"]):
            alone = documents(render(values))
            installed = render_in_cluster(values=values)
            self.assertRegex(" ".join(f"{d['kind']}/{d['metadata']['name']}" for d in installed
                                      if d not in alone),
                             r"^Job/pando-bootstrap-\w+ ConfigMap/pando-rolled-back-\w+$")
            self.assertEqual([d for d in alone if d not in installed], [])
            self.assertEqual(
                render_in_cluster(*as_installed(installed), flags=[UPGRADE], values=values), alone)

    def test_no_template_reads_the_clock(self):
        for file in (CHART / "templates").rglob("*.*"):
            self.assertNotRegex(file.read_text(), r"\{\{[^}/]*\bnow\b", file.name)

    def test_kustomize_takes_all_objects(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "kustomization.yaml").write_text(yaml.safe_dump(
            {"resources": ["all.yaml"], "labels": [{"pairs": {"origin": "flux"}}]}))
        for values in ({}, INIT, EVERYTHING):
            installed = render_in_cluster(values=values)
            never_ready = one(installed, "StatefulSet")
            for docs in (installed, render_in_cluster(never_ready, flags=[UPGRADE], values=values)):
                (folder / "all.yaml").write_text(yaml.safe_dump_all(docs))
                done = subprocess.run([TOOLS / "kubectl", "kustomize", folder],
                                      capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertEqual(len(documents(done.stdout)), len(docs))


class Data(unittest.TestCase):
    def test_what_cannot_be_made_again_is_no_hook_and_is_never_pruned(self):
        values = {"tls": {"enabled": True}, "backup": {"enabled": True}}
        for docs in (documents(render(values)), render_in_cluster(values=merged(values, INIT))):
            for kept in (one(docs, "PersistentVolumeClaim"), *of_kind(docs, "Secret")):
                self.assertEqual({name: value for name, value in annotations(kept).items()
                                  if not name.startswith(("meta.helm.sh/", "pando/"))}, KEPT)

    def test_a_claim_that_helm_cannot_take_into_the_release_is_left_alone(self):
        """The chart of 0.5.0 created the claim as a hook, so it does not belong to the release."""
        for values in (BACKUPS, INIT):
            docs = render_in_cluster(claim("pando-backup"), flags=[UPGRADE], values=values)
            self.assertEqual(of_kind(docs, "PersistentVolumeClaim"), [])
            self.assertNotIn("pando-claim", str(docs))

    def test_the_claim_stays_in_the_release_when_the_backups_leave_it(self):
        """Helm 3 cannot roll back to an object that exists but has left the release."""
        installed = one(render_in_cluster(values=BACKUPS), "PersistentVolumeClaim")
        bound = installed | {"status": {"phase": "Bound"}}
        other_size = merged(BUCKET, {"backup": {"persistence": {"size": "1Gi"}}})
        for there, values, wanted in (([bound], BUCKET, [installed]), ([bound], {}, [installed]),
                                      ([], BUCKET, []), ([installed], BUCKET, []),
                                      ([bound], other_size, [])):
            docs = render_in_cluster(*there, flags=[UPGRADE], values=values)
            self.assertEqual(of_kind(docs, "PersistentVolumeClaim"), wanted, (there, values))
            self.assertNotIn("'claimName': 'pando-backup'", str(docs))

    def test_some_pod_uses_the_claim_at_once(self):
        """A claim that no pod uses might get no volume before the first backup, and the GitOps
        tools would wait for it."""
        for values in (BACKUPS, INIT, MATRIX["init with a pod for backups"]):
            users = [d for d in documents(render(values))
                     if d["kind"] in ("Job", "Deployment") and "helm.sh/hook" not in annotations(d)
                     and "'claimName': 'pando-backup'" in str(pod_of(d))]
            self.assertEqual(len(users), 1, values)

    def test_a_job_that_changes_gets_another_name(self):
        names = [next(d["metadata"]["name"] for d in documents(render(BACKUPS | more))
                      if d["metadata"]["name"].startswith("pando-claim"))
                 for more in ({}, {"replicas": 5}, {"image": {"tag": "9.0.0"}})]
        self.assertEqual(names[0], names[1])
        self.assertNotEqual(names[0], names[2])


if __name__ == "__main__":
    unittest.main()
