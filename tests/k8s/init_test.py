"""On the simulated Kubernetes, old copies of the Secrets replace those of a newer CA."""

import subprocess
import unittest

import yaml

from cluster import Cluster
from deploy.chart_test import CHART, cluster_with, documents, helm
from harness import wait_until
from sandbox import Sandbox
from statefulset_test import BIN


def render(values, existing, is_upgrade):
    with cluster_with(*existing, namespace="pando") as flags:
        return documents(helm("template", "pando", CHART, "-n", "pando", *flags,
                              f"--is-upgrade={is_upgrade}", values=values).stdout)


class Init(unittest.TestCase):
    def setUp(self):
        self.sandbox = Sandbox(BIN)
        self.addCleanup(self.sandbox.close)
        self.cluster = Cluster(self.sandbox, render)
        self.addCleanup(self.cluster.close)
        self.cluster.claims["pando-backup"] = self.sandbox.volume("backups")

    def administer(self, *words):
        return self.cluster.execute_in("pando-admin", "pando", *words)

    def apply(self, *words):
        """Applies the Secrets that the command prints. Returns its errors if it fails."""
        status, output, errors = self.administer(*words)
        self.cluster.apply(documents(output))
        return errors if status else None

    def can_write(self, secret):
        namespace, _ = self.sandbox.add_host()
        words = ["pando", "--profile=/etc/pando-app/shop.profile", "create", "-s", "/order-"]
        files = {f"/etc/pando-app/{name}": content for name, content in secret.items()}
        return self.sandbox.start(namespace, self.sandbox.volume(namespace), words, {}, files,
                                  stdout=subprocess.DEVNULL).wait() == 0

    def install(self, values):
        status, output = self.cluster.install(values)
        self.assertEqual(status, 0, output)
        self.cluster.wait_ready()

    def set_up_with_shop(self):
        """Returns the first Secrets."""
        folder = self.sandbox.folder / "ensemble"
        subprocess.run([BIN / "pando", "init", "--kubernetes", "pando"], cwd=folder.parent,
                       check=True, stdout=subprocess.DEVNULL)
        secrets = documents((folder / "secrets.yaml").read_text())
        values = yaml.safe_load((folder / "values.yaml").read_text())
        self.cluster.apply(secrets)
        self.install(values | {"stopDelaySeconds": 0})
        self.assertIsNone(self.apply("add-app", "shop"))
        return secrets

    def test_the_ca_is_replaced_while_a_node_is_down(self):
        self.set_up_with_shop()
        first = self.cluster.secrets["pando-app-shop"]
        self.cluster.delete_pod("pando-3")
        for step in range(3):
            wait_until(lambda: self.apply("rotate-ca", "--timeout=5s") is None, f"step {step}")
        self.cluster.create_pod("pando-3")
        self.cluster.wait_ready()
        wait_until(lambda: self.administer("doctor", "--only=members,certificates")[0] == 0,
                   "the end of the rotation")
        self.assertFalse(self.can_write(first))
        self.assertTrue(self.can_write(self.cluster.secrets["pando-app-shop"]))

    def test_the_servers_refuse_the_old_copies_and_get_another_ca(self):
        first_secrets = self.set_up_with_shop()
        first = self.cluster.secrets["pando-app-shop"]
        for step in range(3):
            # The command refuses until the servers have read their new files.
            wait_until(lambda: self.apply("rotate-ca") is None, f"step {step} of the rotation")
            self.assertTrue(self.can_write(self.cluster.secrets["pando-app-shop"]))
        wait_until(lambda: self.administer("doctor", "--only=certificates")[0] == 0,
                   "the end of the rotation")
        self.assertFalse(self.can_write(first))

        newest = dict(self.cluster.secrets)
        self.cluster.apply(first_secrets)
        wait_until(lambda: all("CA that was withdrawn" in pod.log()
                               for pod in self.cluster.pods.values()), "the refusal of the files")
        self.assertFalse(self.can_write(first))
        self.assertTrue(self.can_write(newest["pando-app-shop"]))
        self.assertIsNone(self.apply("rotate-ca", "--at-once"))
        wait_until(lambda: self.apply("renew") is None and
                   self.cluster.secrets["pando-app-shop"] != newest["pando-app-shop"], "a renewal")
        self.assertTrue(self.can_write(self.cluster.secrets["pando-app-shop"]))
        self.assertEqual({pod.restarts for pod in self.cluster.pods.values()}, {0})


if __name__ == "__main__":
    unittest.main()
