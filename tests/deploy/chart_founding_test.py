"""Tests when the chart chooses a cluster id and founds an ensemble. tests/k8s runs the result."""

import time
import unittest

from chart_test import CHART, claim, cluster_with, documents, helm, merged, one, render
from ordinary_clusters_test import variables

UPGRADE = "--is-upgrade"


def founding_objects(docs):
    """Returns the ConfigMap with the id and the job that founds, by their kind."""
    return {d["kind"]: d for d in docs
            if d["metadata"]["name"].startswith(("pando-cluster-id", "pando-bootstrap"))}


def render_in_cluster(*existing, flags=(), values=None):
    with cluster_with(*existing) as cluster:
        return documents(helm("template", "pando", CHART, *cluster, *flags, values=values).stdout)


class Founding(unittest.TestCase):
    def test_each_new_release_gets_its_own_id_and_a_job(self):
        ids = set()
        for existing in ([], [claim("data-pando-web-1"), claim("pando-backup")]):
            found = founding_objects(render_in_cluster(*existing))
            self.assertEqual(set(found), {"ConfigMap", "Job"})
            self.assertRegex(found["ConfigMap"]["data"]["cluster-id"], "^[0-9a-f]{16}$")
            ids.add(found["ConfigMap"]["data"]["cluster-id"])
        self.assertEqual(len(ids), 2)

    def test_nothing_is_founded_where_data_may_exist(self):
        self.assertEqual(founding_objects(documents(render())), {}, "helm template")
        for name, docs in {
            "an old claim": render_in_cluster(claim("data-pando-5")),
            "an upgrade": render_in_cluster(flags=[UPGRADE]),
            "a given id": render_in_cluster(values={"clusterId": "feed000000000002"}),
            "a restore": render_in_cluster(values={"restore": {"from": "https://files/backup"}}),
            "an old image": render_in_cluster(values={"image": {"tag": "0.3.0"}}),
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
        self.assertEqual(one(upgraded, "StatefulSet"), one(installed, "StatefulSet"))
        self.assertEqual(founding_objects(render_in_cluster(
            chosen, flags=[UPGRADE], values={"clusterId": "feed000000000002"})), {})

    def test_an_upgrade_takes_over_only_a_job_that_is_still_at_work(self):
        # `helm template` always renders revision 1.
        job = merged(founding_objects(render_in_cluster())["Job"],
                     {"metadata": {"name": "pando-bootstrap-0"}})
        successor = founding_objects(render_in_cluster(job, flags=[UPGRADE]))["Job"]
        self.assertEqual(successor["spec"], job["spec"])
        for change in ({"status": {"succeeded": 1}},
                       {"metadata": {"annotations": {"pando/deadline": str(int(time.time()))}}}):
            upgraded = render_in_cluster(merged(job, change), flags=[UPGRADE])
            self.assertEqual(founding_objects(upgraded), {}, change)


if __name__ == "__main__":
    unittest.main()
