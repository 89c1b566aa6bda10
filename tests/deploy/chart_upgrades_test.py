"""Tests which releases of the chart hold their upgrades."""

import unittest

from chart_founding_test import UPGRADE, render_in_cluster
from chart_test import claim, documents, one, render


def held(docs):
    """Returns the value of the servers' variable, or None if it is not set."""
    (container,) = one(docs, "StatefulSet")["spec"]["template"]["spec"]["containers"]
    (entry,) = (entry for entry in container["env"] if entry["name"] == "PANDO_HOLD_UPGRADES")
    if "value" in entry:
        return entry["value"]
    source = entry["valueFrom"]["configMapKeyRef"]
    assert source["optional"]
    return next((d["data"][source["key"]] for d in config_maps(docs)
                 if d["metadata"]["name"] == source["name"]), None)


def config_maps(docs):
    return [d for d in docs if d["kind"] == "ConfigMap"]


class HeldUpgrades(unittest.TestCase):
    def test_a_new_release_holds_them_from_then_on(self):
        for values in (None, {"clusterId": "feed000000000002"}):
            installed = render_in_cluster(values=values)
            self.assertEqual(held(installed), "on", values)
            upgraded = render_in_cluster(*config_maps(installed), flags=[UPGRADE], values=values)
            self.assertEqual(held(upgraded), "on", values)
            again = render_in_cluster(*config_maps(installed), claim("data-pando-1"), values=values)
            self.assertEqual(held(again), "on", values)

    def test_a_release_that_may_exist_does_not(self):
        self.assertIsNone(held(render_in_cluster(flags=[UPGRADE])))
        self.assertIsNone(held(render_in_cluster(claim("data-pando-1"))))
        self.assertIsNone(held(documents(render())), "Argo CD calls every rendering an install")

    def test_the_values_decide_also_if_yaml_has_made_a_boolean_of_them(self):
        for on, off in (("on", "off"), (True, False)):
            opted_in = render_in_cluster(flags=[UPGRADE], values={"config": {"hold-upgrades": on}})
            self.assertEqual(held(opted_in), "on")
            opted_out = render_in_cluster(values={"config": {"hold-upgrades": off}})
            self.assertEqual(held(opted_out), "off")


if __name__ == "__main__":
    unittest.main()
