"""Tests the values that fit the chart into a cluster, and that it refuses half a setting."""

import base64
import pathlib
import re
import shutil
import tempfile
import unittest

import yaml
from chart_test import (
    CHART,
    EMBEDDED,
    EVERYTHING,
    claim,
    cluster_with,
    documents,
    helm,
    merged,
    one,
    pod_of,
    render,
)
from ordinary_clusters_test import openssl

ALL = merged(EVERYTHING, EMBEDDED)
URL = "restore.from=https://files.example/backup"


class Embedded(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.text = render(ALL)
        cls.docs = documents(cls.text)

    def test_names_and_labels_reach_every_object_but_nothing_immutable(self):
        for document in self.docs:
            self.assertRegex(document["metadata"]["name"], "^keeper|^servers$")
            self.assertEqual(document["metadata"]["labels"]["team"], "1")
            if pod_of(document):
                self.assertEqual(pod_of(document)[1]["team"],
                                 "core" if document["kind"] == "StatefulSet" else "1")
        spec = one(self.docs, "StatefulSet")["spec"]
        self.assertNotIn("team", str([spec["selector"], spec["volumeClaimTemplates"]]))
        self.assertIn({"targetLabel": "job", "replacement": "pando"},
                      one(self.docs, "ServiceMonitor")["spec"]["endpoints"][0]["relabelings"])

    def test_every_container_of_pando_has_the_digest(self):
        self.assertEqual(set(re.findall(r'image: "?registry.example/pando([^"\n]*)', self.text)),
                         {":1.2.3@" + EMBEDDED["image"]["digest"]})

    def test_the_pods_use_the_ports_of_the_service(self):
        ports = one(self.docs, "Service", "keeper")["spec"]["ports"]
        self.assertEqual([(port["port"], port["targetPort"]) for port in ports],
                         [(443, "client"), (2181, "zookeeper")])
        self.assertEqual(set(re.findall(r"keeper.default.svc.k8s.example:(\d+)", self.text)),
                         {"443"})

    def test_the_console_and_the_servers_can_write_temporary_files(self):
        for kind in ("Deployment", "StatefulSet"):
            container = pod_of(one(self.docs, kind))[0]["containers"][0]
            env = {entry["name"]: entry.get("value") for entry in container.get("env", [])}
            writable = [m["mountPath"] for m in container["volumeMounts"] if not m.get("readOnly")]
            self.assertIn(env.get("TMPDIR", "/tmp"), writable)

    def test_the_order_of_the_containers(self):
        pod, _ = pod_of(one(self.docs, "StatefulSet"))
        self.assertEqual([one["name"] for one in pod["initContainers"] + pod["containers"]],
                         ["prepare", "pandod", "shipper"])

    def test_the_certificate_has_the_further_names(self):
        secret = one(documents(render({"tls": EMBEDDED["tls"]})), "Secret", "pando-tls")
        names = openssl("x509", "-noout", "-ext", "subjectAltName",
                        given=base64.b64decode(secret["data"]["tls.crt"])).decode()
        self.assertIn("DNS:pando.example, IP Address:127.0.0.1, IP Address:192.0.2.1, "
                      "IP Address:2001:DB8:0:0:0:0:0:1", names)

    def test_the_age_of_an_overdue_backup_follows_the_schedule(self):
        for schedule, age in (("17 3 * * *", "26h"), ("0 3 * * 1-5", "7d2h"), ("@weekly", "7d2h"),
                              ("0 3 1 * *", "31d2h")):
            self.assertRegex(render({"backup": {"enabled": True, "schedule": schedule}}),
                             rf"name: PANDO_BACKUP_MAX_AGE\s+value: {age}\n")

    def test_as_a_subchart(self):
        parent = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(CHART, parent / "charts/pando")
        (parent / "Chart.yaml").write_text(yaml.safe_dump({
            "apiVersion": "v2", "name": "shop", "version": "1.0.0",
            "dependencies": [{"name": "pando", "version": "*", "condition": "pando.enabled"}]}))
        text = helm("template", "shop", parent,
                    values={"pando": {"enabled": True, "nameOverride": "locks"}}).stdout
        one(documents(text), "StatefulSet", "shop-locks")
        self.assertEqual(documents(render(ALL | {"enabled": False})), [])


class Refusals(unittest.TestCase):
    def check(self, cases, *flags):
        """`cases` is {settings: a part of the error, or None}."""
        for settings, error in cases.items():
            with self.subTest(settings):
                done = helm("template", "pando", CHART, "--set", settings, *flags, check=False)
                self.assertEqual(done.returncode == 0, error is None, done.stderr)
                self.assertIn(error or "", done.stderr)

    def test_half_a_setting(self):
        self.check({
            "tls.certManager.enabled=true": "needs tls.enabled",
            "tls.existingSecret=mine": "needs tls.enabled",
            "tls.optional=true": "needs tls.enabled",
            "tls.enabled=true,tls.optional=true,zookeeper.enabled=true": "service.ports.zookeeper",
            "tls.extraNames={a}": "needs tls.enabled",
            "tls.enabled=true,tls.existingSecret=mine,tls.extraNames={a}": "not tls.existingSecret",
            "tls.enabled=true,tls.certManager.issuer.name=mine": "needs tls.certManager.enabled",
            "console.enabled=true,console.tlsSecret=mine": "needs tls.enabled",
            "console.ingress.enabled=true": "needs console.enabled=true; console.ingress needs "
                                            "console.hosts; console.ingress needs console.clients",
            "console.ingress.className=mine": "needs console.ingress.enabled",
            "service.ports.zookeeper=2181": "needs zookeeper.enabled",
            "zookeeper.enabled=true,service.ports.client=7403": "another number",
            "serviceAccount.annotations.role=mine": "needs serviceAccount.create",
            "backup.url=s3://bucket": "needs backup.enabled",
            "backup.keepDaily=7": "needs backup.enabled",
            "backup.persistence.existingClaim=mine": "needs backup.enabled",
            "backup.url=s3://bucket,backup.persistence.existingClaim=mine": "one place",
            "backup.enabled=true,backup.url=s3://bucket": "needs objectStorage.endpoint",
            "backup.enabled=true,objectStorage.existingSecret=mine": "needs backup.url",
            "restore.from=s3://bucket/file,objectStorage.endpoint=https://a": "needs either",
            "restore.from=http://a/file,objectStorage.caSecret=mine": "https://",
            "restore.from=/backups/file": "extraVolumeMounts",
            "restore.from=s3://bucket/folder/": "from",
            "image.tag=0.5.0": "the image of 0.6.0 first", "image.tag=0.6.0": None,
            "backup.persistence.hook=false": "remove backup.persistence.hook",
            "podSecurityContext=null": "cannot be empty",
            "containerSecurityContext=null": "cannot be empty",
            "restore.above=5": "needs restore.from",
            r"commonLabels.app\.kubernetes\.io/name=mine": "commonLabels cannot set"})

    def test_a_restore_that_would_not_take_place(self):
        with cluster_with(claim("data-pando-2")) as flags:
            self.check({URL: "data-pando-2 exists", f"{URL},fullnameOverride=new": None}, *flags)
        with cluster_with(claim("one")) as flags:
            self.check({"restore.from=pvc://one/file": None}, *flags)
        restored = one(documents(helm("template", "pando", CHART, "--set", URL).stdout),
                       "StatefulSet")
        for ready, error in ((0, None), (3, "never replaces")):
            with cluster_with(restored | {"status": {"readyReplicas": ready}}) as flags:
                self.check({URL: None, "restore.from=": None, URL + "2": error}, *flags)

    def test_what_an_upgrade_cannot_change(self):
        docs = documents(render({"tls": {"enabled": True, "extraNames": ["a"]}}))
        with cluster_with(one(docs, "StatefulSet"), one(docs, "Secret", "pando-tls")) as flags:
            self.check({URL: "never replaces", "fullnameOverride=new": "empty volumes",
                        "fullnameOverride=pando": None, "tls.enabled=true,tls.extraNames={a}": None,
                        "tls.enabled=true,tls.extraNames={a,b}": "cannot change"},
                       "--is-upgrade", *flags)


if __name__ == "__main__":
    unittest.main()
