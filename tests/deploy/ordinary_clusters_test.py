"""Tests the chart with the names, versions, values and policies of ordinary clusters.

`make test-deploy` runs it. tests/k8s/scheduler_test.py tries the placement with a real scheduler.
"""

import base64
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from chart_test import (CHART, EVERYTHING, ROOT, cluster_with, documents, helm, merged, one, pod_of,
                        render, yaml)
from k8s.cluster import environment_of

LABEL_VALUE = r"^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"
SERVICE_NAME = r"^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$"


def server_pod(values):
    return pod_of(one(documents(render(values)), "StatefulSet"))[0]


def variables(values):
    """As the server in pod 2 sees them."""
    (container,) = server_pod(values)["containers"]
    names = [entry["name"] for entry in container["env"]]
    assert len(names) == len(set(names)), names
    secrets = {name: {"super-digest": b"root:hash"} for name in ("operators", "pando-init-admin")}
    return environment_of(container, "pando-2", secrets, {})


def pods(text):
    return {d["metadata"]["name"]: pod_of(d)[0] for d in documents(text) if pod_of(d)}


def openssl(*words, given):
    return subprocess.run(["openssl", *words], input=given, capture_output=True, check=True).stdout


class CopiedChart(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.chart = pathlib.Path(shutil.copytree(CHART, f"{folder}/pando"))

    def test_versions_become_valid_labels_and_tags(self):
        """Flux adds +DIGEST to the version of every chart."""
        about = yaml.safe_load((CHART / "Chart.yaml").read_text())
        for version in ("0.1.0+3f2a", "0.1.0-rc.1+" + "a" * 45 + ".b" * 9):
            (self.chart / "Chart.yaml").write_text(
                yaml.safe_dump(about | {"version": version, "appVersion": version}))
            text = helm("template", "pando", self.chart).stdout
            for document in documents(text):
                for value in document["metadata"]["labels"].values():
                    self.assertRegex(value, LABEL_VALUE)
            for pod in pods(text).values():
                self.assertRegex(pod["containers"][0]["image"], r"^pando:\w[\w.-]*$")

    def reusing_the_values_of(self, commit):
        """With --reuse-values, Helm takes the old values.yaml instead of the new one."""
        (self.chart / "values.yaml").write_bytes(subprocess.check_output(
            ["git", "-C", ROOT, "show", f"{commit}:helm/pando/values.yaml"]))
        return helm("template", "pando", self.chart, "-n", "default", check=False)

    def test_an_upgrade_may_reuse_the_values_of_the_last_release(self):
        commit = subprocess.check_output([ROOT / "scripts/released", "commit"], text=True).strip()
        self.assertEqual(self.reusing_the_values_of(commit).stdout, render())

    def test_the_reused_values_of_earlier_releases_are_refused(self):
        for version, commit in ("0.1.0", "63b9b05"), ("0.5.0", "885d4a69"):
            self.assertIn("--reset-then-reuse-values", self.reusing_the_values_of(commit).stderr,
                          version)


class Names(unittest.TestCase):
    def test_every_object_names_its_namespace(self):
        plain = (ROOT / "deploy/kubernetes/pando.yaml").read_text()
        for text, namespace in ((plain, "pando"), (render(EVERYTHING, namespace="2027"), "2027"),
                                (render({"tls": {"enabled": True}}, namespace="no"), "no")):
            self.assertEqual({d["metadata"].get("namespace") for d in documents(text)}, {namespace})

    def test_any_name_of_a_release_gives_valid_names(self):
        for release in ("2027", "true", "eu.prod", "1" + "x" * 52):
            with self.subTest(release):
                docs = documents(render(release=release))
                for service in (d for d in docs if d["kind"] == "Service"):
                    self.assertRegex(service["metadata"]["name"], SERVICE_NAME)
                    self.assertEqual(service["spec"]["selector"]["app.kubernetes.io/instance"],
                                     release)

    def test_names_that_look_like_numbers_stay_text(self):
        storage = {"storageClassName": "1", "size": "10000000000"}
        spec = one(documents(render({
            "persistence": storage, "priorityClassName": "2", "admin": {"existingSecret": "3"},
            "tls": {"enabled": True, "existingSecret": "no"}})), "StatefulSet")["spec"]
        claim, pod = spec["volumeClaimTemplates"][0]["spec"], spec["template"]["spec"]
        self.assertEqual([claim["storageClassName"], pod["priorityClassName"],
                          *(volume["secret"]["secretName"] for volume in pod["volumes"])],
                         ["1", "2", "no", "3"])


class Flags(unittest.TestCase):
    def test_sizes_durations_and_lists(self):
        found = variables({"config": {
            "max-tree-bytes": "512Mi", "election-timeout": "1.5s", "zookeeper-words": ["srvr", "*"],
            "zookeeper-enable": "reconfig,keeper", "zookeeper-reply-bytes": 16777216}})
        self.assertLessEqual({
            "PANDO_MAX_TREE_BYTES": "512Mi", "PANDO_ELECTION_TIMEOUT": "1.5s",
            "PANDO_ZOOKEEPER_WORDS": "srvr,*", "PANDO_ZOOKEEPER_ENABLE": "reconfig,keeper",
            "PANDO_ZOOKEEPER_REPLY_BYTES": "16777216"}.items(), found.items())

    def test_text_stays_text(self):
        text = "x509:CN=$(POD_NAME) $$ \"a\": #b\\, c"
        found = variables({"admin": {"existingSecret": "operators", "identities": [text]},
                           "config": {"audit-log": text}})
        self.assertEqual((found["PANDO_ADMIN_IDENTITY"], found["PANDO_AUDIT_LOG"]), (text, text))

    def test_extra_variables_override_flags_and_those_the_chart(self):
        values = {"config": {"advertise-client": "a:1"}}
        self.assertEqual(variables(values)["PANDO_ADVERTISE_CLIENT"], "a:1")
        values["extraEnv"] = [{"name": "PANDO_ADVERTISE_CLIENT", "value": "$(POD_NAME).example:1"}]
        self.assertEqual(variables(values)["PANDO_ADVERTISE_CLIENT"], "pando-2.example:1")

    def test_extra_arguments_follow_the_name_of_the_script(self):
        """`sh -c` takes its first argument as $0."""
        (container,) = server_pod({"extraArgs": ["--log-level", "debug"]})["containers"]
        self.assertEqual(container["args"][2:], ["--log-level", "debug"])

    def test_extra_volumes_are_mounted_with_and_without_those_of_the_chart(self):
        extra = {name: EVERYTHING[name] for name in ("extraVolumes", "extraVolumeMounts")}
        for values, volumes in ((extra, ["logs"]),
                                (EVERYTHING, ["tls", "admin", "sasl-users", "kerberos",
                                              "kerberos-replay-cache", "logs"])):
            pod = server_pod(values)
            self.assertEqual([volume["name"] for volume in pod["volumes"]], volumes)
            self.assertEqual([mount["name"] for mount in pod["containers"][0]["volumeMounts"]],
                             ["data", *volumes])


class Pods(unittest.TestCase):
    def test_nodes_that_take_no_server_do_not_count_in_the_spread(self):
        constraints = server_pod({})["topologySpreadConstraints"]
        self.assertEqual([c["nodeTaintsPolicy"] for c in constraints], ["Honor", "Honor"])
        own = {"topologyKey": "rack", "whenUnsatisfiable": "DoNotSchedule", "maxSkew": 2,
               "minDomains": 3, "nodeTaintsPolicy": "Ignore"}
        (constraint,) = server_pod({"topologySpread": [own]})["topologySpreadConstraints"]
        self.assertLessEqual(own.items(), constraint.items())

    def test_openshift_can_assign_the_ids(self):
        ids = dict.fromkeys(("runAsUser", "runAsGroup", "fsGroup"))
        found = pods(render(merged(EVERYTHING, {"podSecurityContext": ids})))
        self.assertEqual(len(found), 6)
        for pod in found.values():
            self.assertEqual(set(pod["securityContext"]),
                             {"runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"})

    def test_every_pod_uses_the_service_account_once_it_exists(self):
        def accounts(*flags, **account):
            text = helm("template", "pando", CHART, "-n", "default", *flags,
                        values={"serviceAccount": account}).stdout
            return {name: pod.get("serviceAccountName") for name, pod in pods(text).items()}

        self.assertEqual(set(accounts().values()), {None})
        self.assertEqual(set(accounts(name="mine").values()), {"mine"})
        self.assertEqual(accounts(create=True), {
            "pando": "pando", "pando-smoke": "pando", "pando-resize-after": "pando",
            "pando-resize-before": None})
        created = one(documents(render({"serviceAccount": {"create": True}})), "ServiceAccount")
        with cluster_with(created) as flags:
            self.assertEqual(set(accounts(*flags, create=True).values()), {"pando"})

    def test_no_service_invites_a_proxy_to_balance_each_call(self):
        """Without appProtocol, a mesh detects HTTP/2."""
        for values in ({}, EVERYTHING):
            ports = [port for d in documents(render(values)) if d["kind"] == "Service"
                     for port in d["spec"]["ports"] if port["name"] != "http"]
            self.assertEqual({port.get("appProtocol") for port in ports}, {"tcp"})


class Keys(unittest.TestCase):
    """PKCS #8 is the one form that the TLS libraries of all six clients read."""

    VALUES = {"tls": {"enabled": True}}

    def test_the_keys_of_the_chart_are_what_openssl_would_write(self):
        for secret in (d for d in documents(render(self.VALUES)) if d["kind"] == "Secret"):
            key, certificate = (base64.b64decode(secret["data"][name])
                                for name in ("tls.key", "tls.crt"))
            self.assertEqual(key, openssl("pkcs8", "-topk8", "-nocrypt", given=key))
            self.assertEqual(openssl("pkey", "-pubout", given=key),
                             openssl("x509", "-pubkey", "-noout", given=certificate))

    def test_an_upgrade_converts_a_key_and_keeps_everything_else(self):
        wanted = one(documents(render(self.VALUES)), "Secret", "pando-tls-client")
        pkcs1 = openssl("rsa", "-traditional", given=base64.b64decode(wanted["data"]["tls.key"]))
        old = merged(wanted, {"data": {"tls.key": base64.b64encode(pkcs1).decode()}})
        for secret in (old, wanted):
            with cluster_with(secret) as flags:
                text = helm("template", "pando", CHART, "-n", "default", *flags,
                            values=self.VALUES).stdout
            self.assertEqual(one(documents(text), "Secret", "pando-tls-client"), wanted)


if __name__ == "__main__":
    unittest.main()
