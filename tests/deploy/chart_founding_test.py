"""Tests when the chart chooses a cluster id and founds an ensemble. tests/k8s runs the result."""

import unittest

from chart_test import (BUCKET, CHART, INIT, claim, cluster_with, documents, helm, one, pod_of,
                        render)
from k8s.cluster import environment_of, files_of
from ordinary_clusters_test import variables

UPGRADE = "--is-upgrade"


def founding_objects(docs):
    """Returns the ConfigMap with the id and the job that founds, by their kind."""
    return {d["kind"]: d for d in docs
            if d["metadata"]["name"].startswith(("pando-cluster-id", "pando-bootstrap"))}


def render_in_cluster(*existing, flags=(), values=None):
    with cluster_with(*existing) as cluster:
        return documents(helm("template", "pando", CHART, *cluster, *flags, values=values).stdout)


def hooks(docs, event):
    """Returns the hooks of `event` by KIND/NAME."""
    return {f"{d['kind']}/{d['metadata']['name']}": d for d in docs
            if event in d["metadata"].get("annotations", {}).get("helm.sh/hook", "").split(",")}


class Founding(unittest.TestCase):
    def test_each_new_release_gets_its_own_id_and_a_job(self):
        ids = set()
        for existing in ([], [claim("data-pando-web-1"), claim("pando-backup")]):
            found = founding_objects(render_in_cluster(*existing))
            self.assertEqual(set(found), {"ConfigMap", "Job"})
            self.assertRegex(found["ConfigMap"]["data"]["cluster-id"], "^[0-9a-f]{16}$")
            ids.add(found["ConfigMap"]["data"]["cluster-id"])
        self.assertEqual(len(ids), 2)

    def test_an_installation_does_not_meet_the_job_of_an_earlier_one(self):
        """After a refused upgrade, an uninstallation leaves the founding job behind. A job cannot
        be changed, so the next installation needs a job with another name."""
        self.assertNotEqual(*(founding_objects(render_in_cluster(values=INIT))["Job"]["metadata"]
                              for _ in range(2)))

    def test_no_installation_starts_while_a_job_of_an_earlier_one_waits_for_servers(self):
        """That job would found or restore the new servers with the earlier values."""
        def refusal(job, *flags):
            with cluster_with(job) as cluster:
                return helm("template", "pando", CHART, *cluster, *flags, check=False).stderr

        ended = {"status": {"conditions": [{"type": "Complete", "status": "True"}]}}
        for values in ({}, {"restore": {"from": "https://files/backup"}}):
            (job,) = (d for d in render_in_cluster(values=values)
                      if d["kind"] == "Job" and "annotations" not in d["metadata"])
            self.assertIn(f"delete job {job['metadata']['name']}", refusal(job))
            self.assertEqual((refusal(job | ended), refusal(job, UPGRADE)), ("", ""))

    def test_nothing_is_founded_where_data_may_exist(self):
        self.assertEqual(founding_objects(documents(render())), {}, "helm template")
        for name, docs in {
            "an old claim": render_in_cluster(claim("data-pando-5")),
            "an upgrade": render_in_cluster(flags=[UPGRADE]),
            "a given id": render_in_cluster(values={"clusterId": "feed000000000002"}),
            "a restore": render_in_cluster(values={"restore": {"from": "https://files/backup"}}),
        }.items():
            self.assertEqual(founding_objects(docs), {}, name)

    def test_a_given_id_reaches_the_servers_as_text(self):
        given = "1234567890123456"
        self.assertEqual(variables({"clusterId": given})["PANDO_CLUSTER_ID"], given)

    def test_an_upgrade_keeps_the_chosen_id_unless_one_is_given(self):
        installed = render_in_cluster()
        chosen = founding_objects(installed)["ConfigMap"]
        upgraded = render_in_cluster(chosen, flags=[UPGRADE])
        self.assertEqual(founding_objects(upgraded), {"ConfigMap": chosen})
        self.assertEqual(one(upgraded, "StatefulSet")["spec"],
                         one(installed, "StatefulSet")["spec"])
        self.assertEqual(founding_objects(render_in_cluster(
            chosen, flags=[UPGRADE], values={"clusterId": "feed000000000002"})), {})

    def test_the_job_of_a_rollback_learns_that_it_is_one(self):
        docs = render_in_cluster()
        (mark,) = (hook for hook in hooks(docs, "pre-rollback").values()
                   if hook["kind"] == "ConfigMap")
        self.assertEqual(mark["metadata"]["annotations"], {"helm.sh/hook": "pre-rollback"})
        (container,) = pod_of(founding_objects(docs)["Job"])[0]["containers"]
        for config_maps, is_told in (({}, False), ({mark["metadata"]["name"]: mark["data"]}, True)):
            self.assertEqual("ROLLED_BACK" in environment_of(container, "job", {}, config_maps),
                             is_told)

    def test_the_rollback_of_an_earlier_installation_does_not_count(self):
        """An uninstallation does not delete hooks, and the values of `pando init` repeat the
        cluster id. So a new installation can find the rollback record of an earlier one."""
        earlier = hooks(render_in_cluster(values=INIT), "pre-rollback").values()
        left = {hook["metadata"]["name"]: hook["data"] for hook in earlier if "data" in hook}
        job = founding_objects(render_in_cluster(values=INIT))["Job"]
        (container,) = pod_of(job)[0]["containers"]
        self.assertNotIn("ROLLED_BACK", environment_of(container, "job", {}, left))

    def test_the_job_of_a_rollback_without_hooks_finds_the_record_of_a_later_revision(self):
        pod = pod_of(founding_objects(render_in_cluster())["Job"])[0]
        (container,) = pod["containers"]
        file = environment_of(container, "job", {}, {})["NEXT_REVISION"]
        for revision, is_told in ((1, False), (2, True)):
            secrets = {f"sh.helm.release.v1.pando.v{revision}": {"release": b""}}
            self.assertEqual(file in files_of(pod, container, secrets), is_told)


class Restoring(unittest.TestCase):
    def job(self, docs):
        (job,) = (d for d in docs if d["metadata"]["name"].startswith("pando-restore"))
        return job

    def test_the_job_knows_whether_its_backup_lies_among_those_of_the_release(self):
        volume = {"backup": {"enabled": True}}
        for values, source, own in ((BUCKET, "s3://bucket/pando/file", "file"),
                                    (BUCKET, "s3://bucket/pando/chosen/file", ""),
                                    (BUCKET, "pvc://pando-backup/file", ""),
                                    (volume, "pvc://pando-backup/file", "file"),
                                    (volume, "https://pando-backup/file", ""),
                                    ({}, "pvc://pando-backup/file", "")):
            pod, _ = pod_of(self.job(documents(render(values | {"restore": {"from": source}}))))
            for container in (*pod.get("initContainers", []), *pod["containers"]):
                self.assertIn({"name": "OWN_BACKUP", "value": own}, container["env"], source)

    def test_an_installation_does_not_meet_the_job_of_an_earlier_one(self):
        """Helm would take over the finished job, and nothing would restore the new servers."""
        values = {"restore": {"from": "https://files/backup"}}
        self.assertNotEqual(*(self.job(render_in_cluster(values=values))["metadata"]
                              for _ in range(2)))
        self.assertEqual(render(values), render(values), "each sync would replace the job")


if __name__ == "__main__":
    unittest.main()
