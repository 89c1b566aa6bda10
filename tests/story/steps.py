"""One user's story, from a ZooKeeper to a restore. The application works after each step."""

import json
import pathlib
import re
import tempfile

import harness
from apps.curator import Curator
from story.shop import Shop

# These checks judge the machine on which the test runs.
MACHINE_CHECKS = "disk-speed,disk-space,memory,clocks"


class Story:
    """A mixin for a TestCase whose setUp sets `deployment` to a Deployment."""

    def start_shop(self, files):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shop = Shop(self.deployment, folder, files)
        self.addCleanup(shop.kill)
        return shop

    def assert_works(self, shop, step, keeps_session=True):
        self.orders.add(step)
        self.assertEqual(set(shop.ask(f"order {step}").split()), self.orders)
        self.assertEqual(shop.ask("has-first-session") == "true", keeps_session,
                         f"{step}:\n{shop.log()}")
        # Curator replaces its connect string by the addresses in /zookeeper/config, if any.
        given = re.search("zookeeper.connect=(.*)", (shop.folder / "shop.properties").read_text())
        self.assertGreaterEqual(shop.ask("servers").count(","), given[1].count(","), step)
        print(f"the application works: {step}", flush=True)

    def redeploy(self, old, files, step):
        new = self.start_shop(files)
        self.assert_works(new, step)
        old.stop()
        return new

    def assert_doctor_passes(self, *tolerated):
        runs = []

        def passes():
            runs.append(self.deployment.pando("doctor", "-o", "json", "--skip", MACHINE_CHECKS))
            report = json.loads(runs[-1].stdout or "{}")
            return report.get("unchecked") == [] and all(
                finding["code"] in tolerated for finding in report["findings"]
                if finding["severity"] != "note" or finding["check"] == "backups")

        try:
            harness.wait_until(passes, "a clean report")
        except AssertionError as error:
            self.fail(f"{error}\n{runs[-1].stdout}{runs[-1].stderr}")

    def assert_shut_out(self, leaked, current):
        profile = (current.folder / "shop.profile").read_text()
        for endpoint in re.search(r'(?m)^endpoints *= *"?([^"\n]+)', profile)[1].split(","):
            words = f"--endpoints={endpoint.strip()}", "ls", "/shop"
            self.assertIn("orders", current.pando(*words).stdout)
            self.assertIn("withdrawn", leaked.pando(*words).stderr)
        self.assertEqual(leaked.ask("is-connected"), "false")

    def move_and_secure(self):
        site = self.deployment
        settings = f"zookeeper.connect={site.start_zookeeper()}\n"
        shop = self.start_shop({"shop.properties": settings.encode()})
        self.assert_works(shop, "on-zookeeper")
        site.move()
        self.assert_works(shop, "moved")
        site.adopt()
        self.assert_works(shop, "adopted")
        self.assertIn("open-root", site.pando("doctor", "--only=access", "-o", "raw").stdout)
        files = site.add_app()
        self.assert_works(shop, "added")
        shop = self.redeploy(shop, files, "with-tls")
        site.demand_tls()
        self.assert_works(shop, "secured")
        self.assertEqual([shop.ask("reset-jobs") for _ in range(2)], ["false", "true"])
        self.assertIn("PERMISSION_DENIED", shop.pando("create", "/other").stderr)
        self.assert_doctor_passes()
        return shop

    def test_from_zookeeper_to_a_restore(self):
        Curator.download()
        site = self.deployment
        self.orders = set()
        leaked = self.move_and_secure()

        site.replace_host()
        self.assert_works(leaked, "host-replaced")
        self.assert_doctor_passes("member-rejoined")

        # The backup is older than the withdrawal, so its state still admits the leaked profile.
        site.save_backup()
        saved = set(self.orders)
        shop = self.start_shop(site.withdraw_app())
        harness.wait_until(lambda: leaked.ask("is-connected") == "false", "the connection's end")
        self.assert_works(shop, "withdrawn")
        self.assert_shut_out(leaked, shop)
        connections = leaked.ask("connections")

        files = site.renew()
        self.assertNotEqual(files["shop.profile"], (shop.folder / "shop.profile").read_bytes())
        self.assert_works(shop, "servers-renewed")
        shop = self.redeploy(shop, files, "renewed")

        site.restore()
        self.orders = saved
        self.assert_works(shop, "restored", keeps_session=False)
        self.assertEqual(shop.ask("reset-jobs"), "true")
        self.assert_doctor_passes("member-rejoined")
        self.assert_shut_out(leaked, shop)
        self.assertEqual(leaked.ask("connections"), connections)
