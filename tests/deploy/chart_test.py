"""Renders the chart with many combinations of values, and validates the result against the schemas
of Kubernetes.

`make test-deploy` runs it, after it has installed the tools in build/tools.
"""

import base64
import contextlib
import copy
import http.server
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
CHART = ROOT / "helm/pando"
TOOLS = ROOT / "build/tools"
# Helm would otherwise fill the home folder with what each API server of a test has listed.
os.environ["KUBECACHEDIR"] = str(ROOT / "build/kube-cache")

import yaml  # noqa: E402  (installed by scripts/deploy-tools)

SCHEMAS = next(TOOLS.glob("schemas-*"))
KUBERNETES = sorted(re.match("v([0-9.]+)-", folder.name).group(1) for folder in SCHEMAS.iterdir())

EVERYTHING = {
    "image": {"repository": "registry.example/pando", "tag": "1.2.3", "pullPolicy": "Always",
              "pullSecrets": [{"name": "registry"}]},
    "clusterDomain": "k8s.example",
    "config": {"log-format": "text", "snapshot-interval": "30m", "max-value-bytes": 4096},
    "extraArgs": ["--advertise-http", "$(POD_NAME).example:7402"],
    "extraEnv": [{"name": "TZ", "value": "UTC"}],
    "extraEnvFrom": [{"configMapRef": {"name": "flags"}}],
    "extraVolumes": [{"name": "logs", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "logs", "mountPath": "/var/log/pando"}],
    "serviceAccount": {"create": True, "name": "servers", "annotations": {"role": "pando"}},
    "tls": {"enabled": True, "clientCertificates": False,
            "certManager": {"enabled": True, "issuer": {"name": "root", "kind": "ClusterIssuer"},
                            "duration": "24h", "renewBefore": "8h"}},
    "admin": {"existingSecret": "operators", "identities": ["x509:CN=ops", "ip:10.0.0.0/8"]},
    "auditLog": {"enabled": True},
    "zookeeper": {"enabled": True},
    "sasl": {"usersSecret": "users", "kerberosSecret": "keys", "strip": ["host", "realm"],
             "superUsers": ["root", "ops/admin"], "required": True},
    "persistence": {"size": "50Gi", "storageClassName": "fast", "annotations": {"tier": "1"}},
    "oneServerPerNode": True,
    "stopDelaySeconds": 30,
    "resources": {"requests": {"cpu": "2", "memory": "4Gi"},
                  "limits": {"memory": "8Gi"}},
    "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
        "nodeSelectorTerms": [{"matchExpressions": [{"key": "disk", "operator": "Exists"}]}]}}},
    "nodeSelector": {"pool": "databases"},
    "tolerations": [{"key": "databases", "operator": "Exists"}],
    "priorityClassName": "important",
    "podAnnotations": {"team": "core"},
    "podLabels": {"team": "core"},
    "jobs": {"podAnnotations": {"sidecar.istio.io/inject": "false"}},
    "service": {"type": "LoadBalancer", "annotations": {"internal": "true"}},
    "networkPolicy": {"clients": [{"namespaceSelector": {"matchLabels": {"apps": "yes"}}}],
                      "metrics": [{"namespaceSelector": {"matchLabels": {"metrics": "yes"}}}]},
    "resize": {"timeoutSeconds": 600, "allowUnavailable": True},
    "serviceMonitor": {"enabled": True, "interval": "5s", "labels": {"prometheus": "main"}},
    "prometheusRule": {"enabled": True, "labels": {"prometheus": "main"}},
    "dashboards": {"enabled": True, "labels": {"grafana_dashboard": "yes"}},
    "backup": {"enabled": True, "schedule": "0 * * * *", "keep": 24,
               "persistence": {"size": "99Gi", "storageClassName": "cheap"}},
}
# Apart from EVERYTHING, all of whose pods administer the ensemble.
CONSOLE = {"console": {"enabled": True, "readOnly": False, "hosts": ["pando.example"],
                       "clients": [{"podSelector": {}}], "tlsSecret": "web", "admitAnyone": True}}
# With the values that need others, or that change what the tests of EVERYTHING look for.
EMBEDDED = {
    "clusterId": "feed000000000002",
    "nameOverride": "locks", "fullnameOverride": "keeper", "commonLabels": {"team": "1"},
    "image": {"digest": "sha256:" + "1" * 64},
    "sidecars": [{"name": "shipper", "image": "shipper"}],
    "initContainers": [{"name": "prepare", "image": "prepare"}],
    "tls": {"enabled": True, "extraNames": ["pando.example", "192.0.2.1", "2001:db8::1"]},
    "zookeeper": {"enabled": True}, "service": {"ports": {"client": 443, "zookeeper": 2181}},
    "console": CONSOLE["console"] | {"ingress": {
        "enabled": True, "className": "internal", "annotations": {"a": "b"}, "tlsSecret": "site"}},
    "backup": {"enabled": True, "url": "s3://bucket/pando", "keepDaily": 7, "keepWeekly": 4,
               "keepMonthly": 6, "maxAge": "3h"},
    "restore": {"from": "s3://bucket/old/file", "above": 2000000000001},
    "objectStorage": {"endpoint": "https://s3.example", "region": "north", "existingSecret": "s3",
                      "caSecret": "ca", "options": {"s3-provider": "Ceph"}, "image": "rclone:1"},
}
JOINING = {"clusterId": "feed000000000002", "admin": {"existingSecret": "operators"},
           "join": {"firstId": 4, "servers": ["zk-0.zk:2888", "[2001:db8::1]:2888"],
                    "from": [{"podSelector": {"matchLabels": {"app": "zk"}}}]}}
INIT = {"init": {"enabled": True, "clusterId": "feed000000000001"}, "zookeeper": {"enabled": True},
        "backup": {"enabled": True}}
BUCKET = {"objectStorage": {"endpoint": "https://s3.example", "existingSecret": "s3"},
          "backup": {"enabled": True, "url": "s3://bucket/pando"}}
MATRIX = {
    "default": {},
    "one": {"replicas": 1, "initialReplicas": 1},
    "five": {"replicas": 5, "initialReplicas": 5},
    "grown": {"replicas": 9},
    "everything": EVERYTHING,
    "joining": JOINING,
    "init": INIT,
    "init with a pod for backups": INIT | {"backup": {"enabled": True,
                                                      "persistence": {"ownPod": True}}},
    "init with a bucket": INIT | BUCKET,
    "open": {"networkPolicy": {"enabled": False}},
    "closed": {"networkPolicy": {"clients": [], "metrics": []}},
    "anywhere": {"topologySpread": []},
    "tls of the chart": {"tls": {"enabled": True}, "backup": {"enabled": True}},
    "tls of a secret": {"tls": {"enabled": True, "existingSecret": "mine"}},
    "administrators": {"admin": {"existingSecret": "operators"}, "backup": {"enabled": True}},
    "backup on a claim": {"backup": {"enabled": True, "persistence": {"existingClaim": "mine"}}},
    "zookeeper": {"zookeeper": {"enabled": True}},
    "console": {"console": CONSOLE["console"] | {"tlsSecret": ""}},
    "console with tls": {"console": {"enabled": True}, "tls": {"enabled": True}},
    "image by digest": {"image": {"tag": "1.2.3@sha256:" + "0" * 64}},
}


def helm(*words, values=None, check=True):
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        yaml.safe_dump(values or {}, file)
        file.flush()
        done = subprocess.run([TOOLS / "helm", *words, "-f", file.name], capture_output=True,
                              text=True)
    if check and done.returncode != 0:
        raise AssertionError(f"helm {' '.join(map(str, words))}: {done.stderr}")
    return done


def render(values=None, release="pando", namespace="default"):
    return helm("template", release, CHART, "--namespace", namespace, values=values).stdout


def documents(text):
    return [document for document in yaml.safe_load_all(text) if document]


def one(docs, kind, name=None):
    found = [d for d in docs if d["kind"] == kind and name in (None, d["metadata"]["name"])]
    assert len(found) == 1, f"{kind} {name}: {len(found)}"
    return found[0]


def pod_of(document):
    """Returns the pod spec of the object and the labels of its pods, or None if it has no pods."""
    kind, spec = document["kind"], document.get("spec", {})
    if kind == "Pod":
        return spec, document["metadata"]["labels"]
    if kind == "CronJob":
        spec = spec["jobTemplate"]["spec"]
    elif kind not in ("StatefulSet", "Job", "Deployment"):
        return None
    return spec["template"]["spec"], spec["template"]["metadata"]["labels"]


def talks_to_servers(document):
    """Returns whether the object has pods, other than the one that only mounts the backups."""
    return pod_of(document) and pod_of(document)[1]["app.kubernetes.io/component"] != "claim"


def leaves(tree, path=()):
    """Yields the paths of all values that are not mappings."""
    for key, value in tree.items():
        if isinstance(value, dict) and value:
            yield from leaves(value, (*path, key))
        else:
            yield (*path, key)


def merged(base, over):
    result = copy.deepcopy(base)
    for key, value in over.items():
        if isinstance(value, dict) and isinstance(result.get(key), dict):
            result[key] = merged(result[key], value)
        else:
            result[key] = value
    return result


def matches(labels, selector):
    return all(labels.get(key) == value for key, value in selector.items())


class Schemas(unittest.TestCase):
    def kubeconform(self, manifests, version):
        """Validates {name: manifests} in one run, which reads each schema only once."""
        location = (f"{SCHEMAS}/{{{{.NormalizedKubernetesVersion}}}}-local{{{{.StrictSuffix}}}}"
                    "/{{.ResourceKind}}{{.KindSuffix}}.json")
        with tempfile.TemporaryDirectory() as folder:
            for name, text in manifests.items():
                pathlib.Path(folder, f"{name}.yaml").write_text(text)
            return subprocess.run(
                [TOOLS / "kubeconform", "-strict", "-verbose", "-kubernetes-version", version,
                 "-schema-location", location, "-skip",
                 "ServiceMonitor,PrometheusRule,Certificate", folder],
                capture_output=True, text=True)

    def test_helm_lint(self):
        for name, values in MATRIX.items():
            with self.subTest(name):
                done = helm("lint", "--strict", CHART, values=values, check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_manifests_match_the_schemas_of_kubernetes(self):
        self.assertEqual(len(KUBERNETES), 3)
        manifests = {name: render(values) for name, values in MATRIX.items()}
        manifests["embedded"] = render(merged(EVERYTHING, EMBEDDED))
        with cluster_with() as flags:
            manifests["new"] = helm("template", "pando", CHART, *flags, values=EVERYTHING).stdout
            manifests["new with init"] = helm("template", "pando", CHART, *flags,
                                              values=INIT).stdout
        for version in KUBERNETES:
            with self.subTest(version=version):
                done = self.kubeconform(manifests, version)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                for name in MATRIX:
                    self.assertIn(f"/{name}.yaml - StatefulSet", done.stdout)

    def test_invalid_manifests_are_found(self):
        good = render()
        bad = good.replace("podManagementPolicy:", "podManagmentPolicy:")
        done = self.kubeconform({"good": good, "bad": bad}, KUBERNETES[-1])
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("/good.yaml - StatefulSet pando is valid", done.stdout)
        self.assertIn("/bad.yaml - StatefulSet pando is invalid", done.stdout)

    def test_manifests_match_the_types_of_the_prometheus_operator(self):
        def verify(manifests):
            return subprocess.run([TOOLS / "monitoring"], input=manifests, capture_output=True,
                                  text=True)

        manifests = render(EVERYTHING)
        self.assertEqual(verify(manifests).stdout, "2 verified\n")
        wrong = manifests.replace("targetLabel:", "targetLable:")
        self.assertNotEqual(verify(wrong).returncode, 0)


# Helm refuses a kind of object that the API server does not list.
SERVED_KINDS = {
    "v1": ["ConfigMap", "Secret", "Service", "ServiceAccount", "PersistentVolumeClaim", "Pod"],
    "apps/v1": ["StatefulSet", "Deployment"], "batch/v1": ["Job", "CronJob"],
    "networking.k8s.io/v1": ["NetworkPolicy", "Ingress"], "policy/v1": ["PodDisruptionBudget"],
    "cert-manager.io/v1": ["Certificate", "Issuer"],
    "monitoring.coreos.com/v1": ["ServiceMonitor", "PrometheusRule"]}


@contextlib.contextmanager
def cluster_with(*objects, namespace="default"):
    """An API server that has only these objects. Yields the flags with which helm reads them."""
    groups = {group: ("/api/v1" if group == "v1" else f"/apis/{group}", kinds)
              for group, kinds in SERVED_KINDS.items()}
    responses = {path: {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": group,
                        "resources": [{"name": f"{kind.lower()}s", "kind": kind,
                                       "namespaced": True, "verbs": ["get"]} for kind in kinds]}
                 for group, (path, kinds) in groups.items()}
    responses["/version"] = {"major": "1", "minor": KUBERNETES[-1].split(".")[1],
                             "gitVersion": f"v{KUBERNETES[-1]}"}
    responses["/api"] = {"kind": "APIVersions", "versions": ["v1"]}
    responses["/apis"] = {"kind": "APIGroupList", "groups": [
        {"name": group.split("/")[0], "versions": [{"groupVersion": group, "version": "v1"}]}
        for group in groups if group != "v1"]}
    for one_object in objects:
        responses[f"{groups[one_object['apiVersion']][0]}/namespaces/{namespace}/"
                  f"{one_object['kind'].lower()}s/{one_object['metadata']['name']}"] = one_object
    for group, (path, kinds) in groups.items():
        for kind in kinds:
            responses[f"{path}/namespaces/{namespace}/{kind.lower()}s"] = {
                "kind": f"{kind}List", "apiVersion": group,
                "items": [one_object for one_object in objects if one_object["kind"] == kind]}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            found = responses.get(self.path.split("?")[0])
            self.send_response(200 if found else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(found or {"kind": "Status", "code": 404}).encode())

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            # The server has no schemas, and its objects lack the marks of Helm.
            yield ["--dry-run=server", "--disable-openapi-validation", "--take-ownership",
                   "--kube-apiserver", f"http://127.0.0.1:{server.server_port}"]
        finally:
            server.shutdown()
            thread.join()


def claim(name, mode="ReadWriteOnce"):
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
            "spec": {"accessModes": [mode]}}


class Values(unittest.TestCase):
    def test_an_upgrade_that_kubernetes_would_refuse_fails_before_its_hooks(self):
        """They would already have removed members."""
        with cluster_with(one(documents(render()), "StatefulSet")) as flags:
            for values, message in (
                    ({}, None), ({"replicas": 5}, None),
                    ({"persistence": {"size": "20Gi"}}, "persistence was `10Gi`"),
                    ({"persistence": {"storageClassName": "fast"}}, "cannot become `10Gi fast`"),
                    ({"persistence": {"annotations": {"a": "b"}}}, "persistence was `10Gi`"),
                    ({"replicas": 5, "initialReplicas": 5}, "initialReplicas was 3")):
                with self.subTest(values):
                    done = helm("template", "pando", CHART, *flags, values=values, check=False)
                    self.assertEqual(done.returncode == 0, message is None, done.stderr)
                    self.assertIn(message or "", done.stderr)

    def test_whole_numbers_stay_whole(self):
        """Also above a million, which Helm would write as 1.34217728e+08."""
        container = one(documents(render({"config": {"wal-segment-bytes": 134217728,
                                                     "changes-age": "2h"}})),
                        "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
        env = {e["name"]: e.get("value") for e in container["env"]}
        self.assertEqual(env["PANDO_WAL_SEGMENT_BYTES"], "134217728")
        self.assertEqual(env["PANDO_CHANGES_AGE"], "2h")

    def test_invalid_values_are_refused_by_name(self):
        cases = [
            ({"replicas": 2}, "replicas"), ({"replicas": 4}, "replicas"),
            ({"replicas": 0}, "replicas"), ({"replicas": 11}, "replicas"),
            ({"initialReplicas": 2}, "initialReplicas"),
            ({"replicas": 3, "initialReplicas": 5}, "set initialReplicas to 3 too"),
            ({"replica": 3}, "replica"),
            ({"config": {"data-dir": "/elsewhere"}}, "data-dir"),
            ({"persistence": {"size": "ten"}}, "size"),
            ({"backup": {"keep": 0}}, "keep"),
            ({"networkPolicy": {"enabled": "yes"}}, "enabled"),
            ({"tls": {"existingSecret": "mine", "certManager": {"enabled": True}}}, "not both"),
            ({"tls": {"certManager": {"issuer": {"kind": "Issue"}}}}, "kind"),
            ({"admin": {"identities": ["digest:a:b;world:anyone"]}}, "identities"),
            ({"admin": {"identities": ["ip:127.0.0.1"]}}, "give them a Secret"),
            ({"sasl": {"required": True}}, "set sasl.usersSecret"),
            ({"sasl": {"usersSecret": "users", "required": True}}, "give them a Secret"),
            ({"sasl": {"usersSecret": "users", "strip": ["user"]}}, "strip"),
            ({"config": {"super-digest": "root:hash"}}, "super-digest"),
            ({"config": {"cluster-id": "feed000000000002"}}, "set clusterId"),
            ({"clusterId": "feed"}, "clusterId"), ({"clusterId": "0" * 16}, "clusterId"),
            ({"clusterId": 1234567890123456}, "clusterId"),
            ({"config": {"max-conections": 5}}, "max-conections"),
            ({"config": {"max-tree-bytes": 1.5}}, "max-tree-bytes"),
            ({"config": {"peer-names": ["a,b"]}}, "peer-names"),
            ({"extraEnv": [{"name": "PANDO_MAX_CONNECTIONS", "value": 5}]}, "extraEnv"),
            ({"podLabels": {"app.kubernetes.io/name": "mine"}}, "podLabels cannot set"),
        ]
        for values, named in cases:
            with self.subTest(values):
                done = helm("template", "pando", CHART, values=values, check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(named, done.stderr)

    def test_the_values_in_the_documentation_are_valid(self):
        pages = ("production", "disaster-recovery", "migration", "kubernetes", "by-hand")
        text = "".join((ROOT / f"docs/{page}.md").read_text() for page in pages)
        self.assertNotRegex(text, r"helm (install|upgrade) .*(--set|--reuse-values)")
        known = json.loads((CHART / "values.schema.json").read_text())["properties"]
        blocks = [block for block in map(yaml.safe_load, re.findall(r"(?s)```yaml\n(.*?)```", text))
                  if block.keys() & known.keys() and "join" not in block]
        self.assertGreater(len(blocks), 4)
        values = INIT
        for block in blocks:
            values = merged(values, block)
            with self.subTest(block):
                render(values)

    def test_each_value_has_an_effect(self):
        defaults = yaml.safe_load((CHART / "values.yaml").read_text())
        other = merged(defaults, merged(EVERYTHING, {"replicas": 5, "initialReplicas": 1,
                                                     "topologySpread": []}))
        other = merged(other, EMBEDDED)
        other["objectStorage"]["workloadIdentity"] = True
        other["zookeeper"]["plaintext"] = True
        other["networkPolicy"]["enabled"] = False
        other["backup"]["persistence"]["existingClaim"] = "mine"
        other["tls"].update(existingSecret="mine", optional=True)
        other["serviceAccount"].update(create=False, automountToken=True)
        other["podSecurityContext"] = {
            "runAsNonRoot": False, "runAsUser": 1, "runAsGroup": 1, "fsGroup": 1,
            "fsGroupChangePolicy": "Always", "seccompProfile": {"type": "Unconfined"}}
        other["containerSecurityContext"] = {
            "allowPrivilegeEscalation": True, "readOnlyRootFilesystem": False,
            "capabilities": {"drop": []}}
        # A release with all parts enabled, because most values affect only one of them.
        base = merged(defaults, {name: {"enabled": True} for name in (
            "serviceMonitor", "prometheusRule", "dashboards", "backup", "tls", "auditLog",
            "zookeeper", "console")})
        base["tls"]["certManager"]["enabled"] = True
        base["admin"]["existingSecret"] = "mine"
        base["sasl"]["usersSecret"] = "mine"
        base["serviceAccount"]["create"] = True
        base = merged(base, {
            "console": {"hosts": ["mine"], "clients": [{"namespaceSelector": {}}],
                        "ingress": {"enabled": True}},
            "restore": {"from": "s3://mine/file"},
            "objectStorage": {"endpoint": "https://mine", "existingSecret": "mine"}})
        # What must change together with a value.
        together = {"tls.existingSecret": {"tls": {"certManager": {"enabled": False}}},
                    "tls.optional": {"service": {"ports": {"zookeeper": 7403}}},
                    "tls.enabled": {"tls": {"certManager": {"enabled": False}}},
                    "console.enabled": {"console": {"ingress": {"enabled": False}}},
                    "objectStorage.workloadIdentity": {"objectStorage": {"existingSecret": ""}}}
        before = render(base)
        # The values of `join` exclude a restore, so chart_join_test.py covers them. Those of
        # `init`, which `ownPod` needs, exclude cert-manager, and are in chart_init_test.py.
        paths = [path for path in leaves(defaults)
                 if path[0] not in ("join", "init") and path[-1] != "ownPod"]
        self.assertGreater(len(paths), 35)
        for path in paths:
            values, value = copy.deepcopy(base), other
            for key in path:
                value = value[key]
            at = values
            for key in path[:-1]:
                at = at[key]
            if path[-1] == "enabled" and path[0] != "networkPolicy":
                value = False
            self.assertNotEqual(at[path[-1]], value, f"{path}: give it another value above")
            at[path[-1]] = value
            values = merged(values, together.get(".".join(path), {}))
            with self.subTest(".".join(path)):
                self.assertNotEqual(render(values), before)


class Console(unittest.TestCase):
    def test_it_has_no_more_rights_than_its_callers(self):
        docs = documents(render({"console": {"enabled": True}, "tls": {"enabled": True},
                                 "admin": {"existingSecret": "operators"}}))
        pod, _ = pod_of(one(docs, "Deployment"))
        self.assertNotIn("operators", json.dumps(pod))
        flags = {word.split("=")[0] for word in pod["containers"][0]["args"]}
        self.assertLessEqual({"--read-only", "--https-client-ca"}, flags)
        self.assertNotIn("ingress", one(docs, "NetworkPolicy", "pando-console")["spec"])


class StatefulSet(unittest.TestCase):
    def test_no_volume_is_deleted(self):
        """`kubectl scale --replicas=0` would delete all data."""
        policy = one(documents(render()), "StatefulSet")["spec"][
            "persistentVolumeClaimRetentionPolicy"]
        self.assertEqual(policy, {"whenScaled": "Retain", "whenDeleted": "Retain"})

    def test_a_rollback_changes_the_members_as_an_upgrade_does(self):
        for when, hooks in (("before", {"pre-upgrade", "pre-rollback"}),
                            ("after", {"post-upgrade", "post-rollback"})):
            for replicas, more in ((3, set()), (5, {"post-install"})):
                job = one(documents(render({"replicas": replicas})), "Job", f"pando-resize-{when}")
                self.assertEqual(set(job["metadata"]["annotations"]["helm.sh/hook"].split(",")),
                                 hooks | (more if when == "after" else set()))

    def test_scaling_does_not_restart_pods(self):
        templates = [one(documents(render({"replicas": n})), "StatefulSet")["spec"]["template"]
                     for n in (3, 5, 9)]
        self.assertEqual(templates[0], templates[1])
        self.assertEqual(templates[0], templates[2])

    def test_the_initial_servers_form_the_ensemble(self):
        for release, initial in (("pando", 3), ("my-release", 5), ("x" * 53, 1)):
            docs = documents(render({"replicas": 5, "initialReplicas": initial}, release, "apps"))
            stateful = one(docs, "StatefulSet")
            peers = one(docs, "Service", stateful["spec"]["serviceName"])
            container = stateful["spec"]["template"]["spec"]["containers"][0]
            env = {e["name"]: e.get("value") for e in container["env"]}
            name = stateful["metadata"]["name"]
            domain = f"{peers['metadata']['name']}.apps.svc.cluster.local"
            self.assertEqual(
                env["INITIAL_CLUSTER"],
                ",".join(f"{i}={name}-{i}.{domain}:7401" for i in range(1, initial + 1)))
            self.assertEqual(env["PANDO_ADVERTISE_PEER"], f"$(POD_NAME).{domain}:7401")
            self.assertEqual(stateful["spec"]["ordinals"]["start"], 1)
            # A label consists of a pod's name and a hash of ten characters.
            self.assertLessEqual(len(name) + 12, 63)

    def test_servers_have_names_before_they_are_ready_but_no_clients(self):
        docs = documents(render())
        peers, clients, join = (one(docs, "Service", name)["spec"]
                                for name in ("pando-peers", "pando", "pando-join"))
        self.assertTrue(peers["publishNotReadyAddresses"])
        self.assertEqual(peers["clusterIP"], "None")
        for ready_only in (clients, join):
            self.assertNotIn("publishNotReadyAddresses", ready_only)

    def test_services_and_policies_select_only_the_servers(self):
        docs = documents(render(EVERYTHING))
        selectors = [s["spec"]["selector"] for s in docs if s["kind"] == "Service"]
        selectors.append(one(docs, "PodDisruptionBudget")["spec"]["selector"]["matchLabels"])
        selectors.append(one(docs, "NetworkPolicy")["spec"]["podSelector"]["matchLabels"])
        pods = [(d["kind"], pod_of(d)[1]) for d in docs if pod_of(d)]
        self.assertEqual(len(pods), 6)
        for selector in selectors:
            self.assertEqual([kind for kind, labels in pods if matches(labels, selector)],
                             ["StatefulSet"])

    def test_zookeeper_clients_reach_their_port(self):
        """With TLS if the other ports have it."""
        for tls, port, variable in ((False, 7403, "PANDO_LISTEN_ZOOKEEPER"),
                                    (True, 7404, "PANDO_LISTEN_ZOOKEEPER_TLS")):
            docs = documents(render({"zookeeper": {"enabled": True}, "tls": {"enabled": tls}}))
            container = one(docs, "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
            env = {e["name"]: e.get("value") for e in container["env"]}
            self.assertEqual(env[variable], f"0.0.0.0:{port}")
            self.assertNotIn("PANDO_ADVERTISE_ZOOKEEPER", env)
            self.assertIn({"name": "zookeeper", "containerPort": port}, container["ports"])
            self.assertIn({"name": "zookeeper", "port": port, "targetPort": "zookeeper",
                           "appProtocol": "tcp"},
                          one(docs, "Service", "pando")["spec"]["ports"])
            self.assertIn([{"port": "client"}, {"port": "zookeeper"}],
                          [rule["ports"] for rule in one(docs, "NetworkPolicy")["spec"]["ingress"]])

    def test_the_policy_allows_servers_and_jobs(self):
        docs = documents(render({"backup": {"enabled": True}}))
        rules = {rule["ports"][0]["port"]: [peer["podSelector"]["matchLabels"]
                                            for peer in rule["from"] if "podSelector" in peer
                                            and "matchLabels" in peer["podSelector"]]
                 for rule in one(docs, "NetworkPolicy")["spec"]["ingress"]}
        for kind, labels in [(d["kind"], pod_of(d)[1]) for d in docs if pod_of(d)]:
            self.assertTrue(any(matches(labels, peer) for peer in rules["client"]), kind)
            self.assertEqual(any(matches(labels, peer) for peer in rules["peer"]),
                             kind == "StatefulSet")

    def test_liveness_does_not_depend_on_a_majority(self):
        container = one(documents(render()), "StatefulSet")["spec"]["template"]["spec"][
            "containers"][0]
        paths = {name: container[name + "Probe"]["httpGet"]
                 for name in ("liveness", "startup", "readiness")}
        self.assertEqual(paths, {"liveness": {"path": "/healthz?allow-starting", "port": "http"},
                                 "startup": {"path": "/healthz", "port": "http"},
                                 "readiness": {"path": "/readyz", "port": "http"}})

    def test_no_pod_has_unneeded_privileges(self):
        for name, values in MATRIX.items():
            for document in documents(render(values)):
                if not pod_of(document):
                    continue
                pod, _ = pod_of(document)
                with self.subTest(name, kind=document["kind"]):
                    self.assertIs(pod["automountServiceAccountToken"], False)
                    self.assertIs(pod["enableServiceLinks"], False)
                    self.assertIs(pod["securityContext"]["runAsNonRoot"], True)
                    for key in ("runAsUser", "runAsGroup", "fsGroup"):
                        self.assertEqual(pod["securityContext"][key], 65532)
                    for container in pod["containers"]:
                        self.assertEqual(container["securityContext"], {
                            "allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True,
                            "capabilities": {"drop": ["ALL"]}})
                        self.assertIn("memory", container["resources"]["limits"])


class Tls(unittest.TestCase):
    def environment(self, docs):
        container = one(docs, "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
        return container, {e["name"]: e.get("value") for e in container["env"]}

    def test_disabled_tls_leaves_no_trace(self):
        self.assertNotIn("tls", render().lower())

    def test_only_the_first_hook_starts_without_the_secrets(self):
        """An upgrade that enables TLS, and Argo CD's first synchronisation, create them later."""
        docs = documents(render({"tls": {"enabled": True}, "admin": {"existingSecret": "mine"}}))
        for document in filter(pod_of, docs):
            optional = document["metadata"]["name"] == "pando-resize-before"
            secrets = [v["secret"] for v in pod_of(document)[0]["volumes"] if "secret" in v]
            self.assertEqual([s.get("optional", False) for s in secrets], [optional] * 2)

    def test_every_pod_uses_the_certificate(self):
        for name in ("tls of the chart", "tls of a secret", "everything"):
            for document in documents(render(MATRIX[name])):
                if not talks_to_servers(document):
                    continue
                with self.subTest(name, kind=document["kind"]):
                    pod, _ = pod_of(document)
                    secrets = {v["name"]: v["secret"]["secretName"] for v in pod["volumes"]
                               if "secret" in v}
                    self.assertEqual(secrets["tls"], "mine" if "secret" in name else "pando-tls")
                    container = pod["containers"][0]
                    mounts = {m["name"]: m["mountPath"] for m in container["volumeMounts"]}
                    self.assertEqual(mounts["tls"], "/etc/pando/tls")
                    env = {e["name"]: e.get("value") for e in container["env"]}
                    for variable, file in (("CA", "ca.crt"), ("CERT", "tls.crt"),
                                           ("KEY", "tls.key")):
                        self.assertEqual(env[f"PANDO_TLS_{variable}"], f"/etc/pando/tls/{file}")
                    self.assertRegex(env["PANDO_TLS_SERVER_NAME"], r"^pando\.default\.svc\.")

    def test_all_ports_have_tls(self):
        container, env = self.environment(documents(render({"tls": {"enabled": True}})))
        for variable in ("PANDO_TLS_CLIENT_CA", "PANDO_PEER_TLS_CA"):
            self.assertEqual(env[variable], "/etc/pando/tls/ca.crt")
        self.assertEqual(env["PANDO_PEER_TLS_CERT"], env["PANDO_TLS_CERT"])
        for probe in ("liveness", "startup", "readiness"):
            self.assertEqual(container[probe + "Probe"]["httpGet"]["scheme"], "HTTPS")
        # The kubelet cannot present a certificate.
        self.assertNotIn("PANDO_HTTP_TLS_CLIENT_CA", env)
        _, env = self.environment(documents(render(
            {"tls": {"enabled": True, "clientCertificates": False}})))
        self.assertNotIn("PANDO_TLS_CLIENT_CA", env)

    def test_while_tls_is_optional_only_the_servers_use_it(self):
        values = {"tls": {"enabled": True, "optional": True}, "zookeeper": {"enabled": True},
                  "service": {"ports": {"zookeeper": 7403}}, "extraArgs": ["--log-level=debug"]}
        docs = documents(render(values))
        container, env = self.environment(docs)
        self.assertEqual(env["PANDO_TLS_OPTIONAL"], "client,peer,http,zookeeper")
        self.assertEqual(env["PANDO_LISTEN_ZOOKEEPER"], "0.0.0.0:7403")
        self.assertEqual(container["args"][1:],
                         ["start", "--tls-cert=/etc/pando/tls/tls.crt",
                          "--tls-key=/etc/pando/tls/tls.key", "--log-level=debug"])
        self.assertNotRegex(str(docs), "PANDO_TLS_(CA|CERT|KEY|SERVER_NAME)")

    def test_the_certificate_is_valid_for_every_name_in_use(self):
        values = {"tls": {"enabled": True, "certManager": {"enabled": True}}}
        docs = documents(render(values, "my-release", "apps"))
        names = one(docs, "Certificate")["spec"]["dnsNames"]
        _, env = self.environment(docs)
        used = [env[name] for name in ("CLIENT_SERVICE", "JOIN_SERVICE", "PANDO_ADVERTISE_PEER",
                                       "PANDO_ADVERTISE_CLIENT")]
        used += [member.split("=")[1] for member in env["INITIAL_CLUSTER"].split(",")]
        for address in used:
            host = address.replace("$(POD_NAME)", "my-release-pando-1").rsplit(":", 1)[0]
            wildcard = "*." + host.split(".", 1)[1]
            self.assertTrue({host, wildcard} & set(names), f"{host} is none of {names}")
        self.assertIn(env["PANDO_TLS_SERVER_NAME"], names)
        self.assertIn("client auth", one(docs, "Certificate")["spec"]["usages"])

    def test_the_certificates_of_the_chart_are_valid(self):
        """A CA, the servers' certificate and a client certificate, checked with openssl."""
        docs = documents(render({"tls": {"enabled": True}}))
        secrets = {name: one(docs, "Secret", name)["data"]
                   for name in ("pando-tls", "pando-tls-client")}
        self.assertEqual(secrets["pando-tls"]["ca.crt"], secrets["pando-tls-client"]["ca.crt"])
        with tempfile.TemporaryDirectory() as folder:
            folder = pathlib.Path(folder)
            for secret, data in secrets.items():
                for file, content in data.items():
                    (folder / f"{secret}.{file}").write_bytes(base64.b64decode(content))
            for secret, purpose in (("pando-tls", "sslserver"), ("pando-tls", "sslclient"),
                                    ("pando-tls-client", "sslclient")):
                subprocess.run(["openssl", "verify", "-purpose", purpose, "-CAfile",
                                folder / "pando-tls.ca.crt", folder / f"{secret}.tls.crt"],
                               check=True, capture_output=True)
            for host in ("pando-3.pando-peers.default.svc.cluster.local", "localhost"):
                done = subprocess.run(
                    ["openssl", "x509", "-noout", "-checkhost", host, "-in",
                     folder / "pando-tls.tls.crt"], capture_output=True, text=True)
                self.assertIn("does match", done.stdout)


class Administration(unittest.TestCase):
    def environment(self, document):
        pod, _ = pod_of(document)
        return {e["name"]: e for e in pod["containers"][0].get("env", [])}

    def test_without_a_secret_there_are_no_credentials(self):
        for document in filter(pod_of, documents(render())):
            names = set(self.environment(document))
            self.assertFalse(names & {"PANDO_SUPER_DIGEST", "PANDO_AUTH_FILE", "PANDO_AUDIT_LOG"},
                             document["kind"])

    def test_everyone_administers_only_if_no_value_can_name_an_administrator(self):
        for values, is_open in (({}, True), ({"extraArgs": ["--log-level=debug"]}, True),
                                ({"extraArgs": ["--super-digest=a:b"]}, False),
                                ({"extraEnvFrom": [{"secretRef": {"name": "own"}}]}, False),
                                ({"extraEnv": [{"name": "PANDO_SUPER_DIGEST", "value": "a:b"}]},
                                 False),
                                ({"admin": {"existingSecret": "admin"}}, False)):
            with self.subTest(values):
                servers = next(one for one in documents(render(values))
                               if one["kind"] == "StatefulSet")
                self.assertEqual("PANDO_ADMIN_IDENTITY" in self.environment(servers), is_open)

    def test_every_pod_can_administer(self):
        """The chart's jobs change members and save backups. preStop transfers the leadership."""
        for name in ("administrators", "everything"):
            pods = [d for d in documents(render(MATRIX[name])) if talks_to_servers(d)]
            self.assertEqual(len(pods), 5)
            for document in pods:
                with self.subTest(name, kind=document["kind"]):
                    pod, _ = pod_of(document)
                    (volume,) = [v for v in pod["volumes"] if v["name"] == "admin"]
                    (mount,) = [m for m in pod["containers"][0]["volumeMounts"]
                                if m["name"] == "admin"]
                    # Without the hash, which only the server needs.
                    (item,) = volume["secret"]["items"]
                    self.assertEqual(volume["secret"]["secretName"], "operators")
                    self.assertEqual(item["key"], "credentials")
                    self.assertEqual(self.environment(document)["PANDO_AUTH_FILE"]["value"],
                                     f"{mount['mountPath']}/{item['path']}")

    def test_no_variable_contains_a_secret(self):
        docs = documents(render(EVERYTHING))
        for document in filter(pod_of, docs):
            entry = self.environment(document).get("PANDO_SUPER_DIGEST")
            self.assertEqual(entry is not None, document["kind"] == "StatefulSet")
            if entry:
                self.assertEqual(entry["valueFrom"]["secretKeyRef"],
                                 {"name": "operators", "key": "super-digest"})

    def test_only_the_servers_have_the_secrets_of_sasl(self):
        docs = documents(render(EVERYTHING))
        pod = one(docs, "StatefulSet")["spec"]["template"]["spec"]
        container = pod["containers"][0]
        env = {entry["name"]: entry.get("value") for entry in container["env"]}
        volumes = {volume["name"]: volume for volume in pod["volumes"]}
        mounted = {mount["mountPath"]: volumes.get(mount["name"])
                   for mount in container["volumeMounts"]}
        for name, secret in (("PANDO_SASL_USERS", "users"), ("PANDO_SASL_KEYTAB", "keys"),
                             ("KRB5_CONFIG", "keys")):
            self.assertEqual(mounted[env[name].rsplit("/", 1)[0]]["secret"]["secretName"], secret)
        self.assertIn("emptyDir", mounted[env["KRB5RCACHEDIR"]])
        self.assertEqual([env[f"PANDO_{name}"]
                          for name in ("SASL_STRIP", "SASL_SUPER_USERS", "REQUIRE_AUTH")],
                         ["host,realm", "root,ops/admin", "sasl"])
        self.assertNotIn("sasl", json.dumps([d for d in docs if d["kind"] != "StatefulSet"]))

    def test_further_administrators_and_the_audit_log(self):
        environment = self.environment(one(documents(render(EVERYTHING)), "StatefulSet"))
        self.assertEqual(environment["PANDO_ADMIN_IDENTITY"]["value"], "x509:CN=ops;ip:10.0.0.0/8")
        self.assertEqual(environment["PANDO_AUDIT_LOG"]["value"], "-")


class Manifests(unittest.TestCase):
    def test_the_plain_manifests_are_up_to_date(self):
        done = subprocess.run([ROOT / "scripts/render-manifests", "--check"], capture_output=True,
                              text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_plain_manifests_have_no_hooks(self):
        docs = documents((ROOT / "deploy/kubernetes/pando.yaml").read_text())
        for document in docs:
            self.assertNotIn("helm.sh/hook", document["metadata"].get("annotations", {}))
        one(docs, "StatefulSet")


if __name__ == "__main__":
    unittest.main()
