"""Tests the chart's shell scripts as the pods run them (sh -euc), with a fake `pando`.

These tests cover every decision of the scripts. tests/k8s tests that the real binaries respond as
the fake does.
"""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from harness import DEADLINE_S

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
FILES = ROOT / "helm/pando/files"

# Records its command line. Prints the first file answer.WORDS whose words are
# part of the command line; fails if there is none.
FAKE = """#!/bin/sh
echo "${0##*/} $*" >> "$STATE/calls"
for answer in "$STATE"/answer.*; do
  words=${answer##*/answer.}
  words=${words%%.*}
  case "${0##*/} $*" in *"$words"*) exec cat "$answer" ;; esac
done
exit 69
"""


KNOWN_HOST = "kubernetes"


class Script(unittest.TestCase):
    name = ""
    options = "-euc"
    environment = {}

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="pando-deploy-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.bin = self.folder / "bin"
        self.bin.mkdir()
        for name in ("pando", "pandod", "getent", "sleep"):
            program = self.bin / name
            program.write_text(FAKE)
            program.chmod(0o755)

    def answer(self, words, text=""):
        """A command with these words prints `text` and succeeds."""
        (self.folder / f"answer.{words}").write_text(text)

    def run_script(self, *arguments, **environment):
        """Returns the exit status, the output, and the command lines of all calls of the fakes."""
        done = subprocess.run(
            ["sh", self.options, (FILES / self.name).read_text(), *arguments],
            env={"PATH": f"{self.bin}:{os.environ['PATH']}", "STATE": str(self.folder),
                 **self.environment, **environment},
            capture_output=True, text=True, timeout=DEADLINE_S)
        calls = self.folder / "calls"
        made = calls.read_text().splitlines() if calls.exists() else []
        return done.returncode, done.stdout + done.stderr, made


class Start(Script):
    name = "start.sh"
    environment = {"INITIAL_REPLICAS": "3", "INITIAL_CLUSTER": "1=a:7401,2=b:7401,3=c:7401",
                   "CLIENT_SERVICE": "pando:7400", "JOIN_SERVICE": "pando-join:7401",
                   "POD_PREFIX": "pando-", "POD_DOMAIN": "peers", "KNOWN_HOST": KNOWN_HOST}
    JOINS = "--join pando-join:7401 --join-as voter"
    FORMS = "--initial-cluster 1=a:7401,2=b:7401,3=c:7401"

    def setUp(self):
        super().setUp()
        self.data = self.folder / "volume/data"
        self.answer("pandod")
        self.answer("plan-start 4", "join\n")

    def started_with(self, pod, **environment):
        code, output, calls = self.run_script(POD_NAME=pod, PANDO_DATA_DIR=str(self.data),
                                              **environment)
        self.assertEqual(code, 0, output)
        *_, start = (call for call in calls if call.startswith("pandod "))
        words = start.split(" ", 3)
        self.assertEqual(words[:3], ["pandod", "--id", pod.rsplit("-", 1)[1]])
        return words[3]

    def test_the_plan_chooses_the_flags(self):
        for plan, flags in (("form", self.FORMS), ("join", self.JOINS)):
            self.answer("plan-start 3", plan + "\n")
            self.assertEqual(self.started_with("my-pando-3"), flags)

    def test_without_a_plan_only_a_server_with_data_starts(self):
        code, _, calls = self.run_script(POD_NAME="pando-1", PANDO_DATA_DIR=str(self.data))
        self.assertEqual((code, [call.split()[0] for call in calls]), (1, ["pando"]))
        self.data.mkdir(parents=True)
        (self.data / "identity").touch()
        self.assertEqual(self.started_with("pando-1"), self.JOINS)

    def test_a_server_that_waits_to_join_is_added_unless_it_has_a_certificate(self):
        # The server runs until it is added, for at most TURNS tenths of a second.
        (self.bin / "pandod").write_text(
            '#!/bin/sh\nfor _ in $(seq "$TURNS"); do\n'
            '  if grep -q "member add" "$STATE/calls"; then break; fi; /bin/sleep 0.1\n'
            'done\nrm "$STATE/answer.sleep"')
        (self.bin / "pando").write_text(FAKE.replace("exit 69", 'echo "$WHY"; exit 69'))
        add = "pando --endpoints pando:7400 member add 4 pando-4.peers:7401 --voter"
        for why, certificate, adds in (("run `pando member add`", "", True),
                                       ("run `pando member add`", "yes", False),
                                       ("the server knows no leader", "", False)):
            (self.folder / "calls").unlink(missing_ok=True)
            self.answer("sleep")
            _, _, calls = self.run_script(
                POD_NAME="pando-4", PANDO_DATA_DIR=str(self.data), WHY=why,
                PANDO_ADVERTISE_PEER="pando-4.peers:7401", HAS_PEER_CERTIFICATE=certificate,
                TURNS="300" if adds else "10")
            self.assertEqual(add in calls, adds, (why, certificate))

    def test_a_release_that_has_joined_never_forms_an_ensemble(self):
        self.answer("plan-start 2", "form\n")
        for role in ("learner", "voter"):
            self.assertEqual(self.started_with("pando-2", JOIN_AS=role),
                             f"--join pando-join:7401 --join-as {role}")

    def test_further_flags_reach_the_server_as_they_are(self):
        (self.bin / "pandod").write_text('#!/bin/sh\nprintf "%s\\n" "$@"')
        flags = ["--admin-identity", "x509:CN=a b;$(id) `id` '*'"]
        self.answer("plan-start 1", "form\n")
        for pod in ("pando-1", "pando-4"):
            _, output, _ = self.run_script("start", *flags, POD_NAME=pod,
                                           PANDO_DATA_DIR=str(self.data))
            self.assertEqual(output.splitlines()[-2:], flags)

    def test_a_server_never_starts_without_a_cluster_id(self):
        (self.bin / "pandod").write_text('#!/bin/sh\necho "$PANDO_CLUSTER_ID"')
        for given, passed in (({}, "unknown"), ({"PANDO_CLUSTER_ID": ""}, "unknown"),
                              ({"PANDO_CLUSTER_ID": "feed000000000002"}, "feed000000000002")):
            _, output, _ = self.run_script(POD_NAME="pando-4", PANDO_DATA_DIR=str(self.data),
                                           **given)
            self.assertEqual(output.strip(), passed)

    def test_data_that_an_older_chart_has_marked_is_deleted(self):
        (self.data / "removed").mkdir(parents=True)
        (self.data / "wal").touch()
        self.assertEqual(self.started_with("pando-4"), self.JOINS)
        self.assertEqual([file.name for file in self.data.parent.rglob("*")], [])

    def test_a_member_keeps_its_data(self):
        self.data.mkdir(parents=True)
        (self.data / "wal").touch()
        self.started_with("pando-4")
        self.assertTrue((self.data / "wal").exists())

    def test_pandod_replaces_the_shell_and_so_receives_the_signals(self):
        text = (FILES / self.name).read_text()
        self.assertEqual(text.count("exec pandod"), text.count("pandod --id"))


class Bootstrap(Script):
    name = "bootstrap.sh"

    def calls(self, **environment):
        """Someone else founds or restores the ensemble during the script's first pause."""
        (self.bin / "sleep").write_text('#!/bin/sh\ntouch "$STATE/answer.health"')
        code, output, calls = self.run_script("bootstrap", "pando", **environment)
        self.assertEqual(code, 0, output)
        return [call for call in calls if call != "pando health"]

    def test_it_founds_once(self):
        self.answer("bootstrap")
        self.assertEqual(self.calls(), ["pando bootstrap"])

    def test_after_a_refusal_it_waits_for_the_ensemble_and_saves_its_backup(self):
        self.answer("backup")
        self.assertEqual(self.calls(PANDO_BACKUP_TO="/backups"),
                         ["pando bootstrap", "pando backup --wait"])

    def test_after_a_rollback_it_founds_nothing(self):
        self.answer("bootstrap")
        self.assertEqual(self.calls(ROLLED_BACK="true"), [])
        record = self.folder / "release"
        record.touch()
        self.assertEqual(self.calls(NEXT_REVISION=str(record)), [])
        record.unlink()
        self.assertEqual(self.calls(NEXT_REVISION=str(record)), ["pando bootstrap"])


class Restore(Script):
    name = "restore.sh"
    NAMED = "pando-20260102T031700Z-5f0c2a9e41d7b386.snapshot"
    LATER = "pando-20260103T031700Z-5f0c2a9e41d7b386.snapshot"
    # A restored ensemble has another id.
    AFTER_A_RESTORE = "pando-20260104T031700Z-5f0c2a9e52aa0c11.snapshot"

    def restores(self, *others, named=NAMED, is_own=True):
        """Returns whether the script restores `named` from a folder that also has `others`. If it
        pauses instead, an operator restores the ensemble meanwhile."""
        backups = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        for name in (named, *others):
            (backups / name).touch()
        for name in ("calls", "answer.health"):
            (self.folder / name).unlink(missing_ok=True)
        for words in ("snapshot inspect", "status", "restore"):
            self.answer(words, "{}")
        (self.bin / "sleep").write_text('#!/bin/sh\ntouch "$STATE/answer.health"')
        code, self.output, calls = self.run_script(
            RESTORE_FILE=str(backups / named), RESTORE_ABOVE="0", PANDO_ENDPOINTS="a,b,c",
            OWN_BACKUP=named if is_own else "")
        self.assertEqual(code, 0, self.output)
        return any(call.startswith("pando restore") for call in calls)

    def test_a_restore_that_has_been_carried_out_is_not_repeated(self):
        """A rollback, or a value that stays in Git, starts the job again after the next loss."""
        self.assertFalse(self.restores(self.LATER, self.AFTER_A_RESTORE))
        self.assertIn(self.AFTER_A_RESTORE, self.output)

    def test_any_backup_of_the_last_ensemble_is_restored(self):
        self.assertTrue(self.restores())
        self.assertTrue(self.restores(self.LATER, self.AFTER_A_RESTORE + ".Ab12Cd"))
        self.assertTrue(self.restores(self.NAMED, named=self.AFTER_A_RESTORE))

    def test_a_failed_download_fails_the_job_only_while_the_servers_wait(self):
        file = self.folder / self.NAMED
        pathlib.Path(f"{file}.error").write_text("the bucket cannot be listed")
        for words in ("snapshot inspect", "status", "restore"):
            self.answer(words, "{}")
        for wanted in (1, 0):
            code, output, calls = self.run_script(
                RESTORE_FILE=str(file), RESTORE_ABOVE="0", PANDO_ENDPOINTS="a,b", OWN_BACKUP="")
            self.assertEqual(code, wanted, output)
            self.assertIn("the bucket cannot be listed", output)
            self.assertFalse(any(call.startswith("pando restore") for call in calls))
            self.answer("--endpoints b health", "")  # The first server stays unready.

    def test_other_folders_and_other_names_prove_nothing(self):
        self.assertTrue(self.restores(self.AFTER_A_RESTORE, is_own=False))
        self.assertTrue(self.restores(self.AFTER_A_RESTORE, named="chosen.snapshot"))


class HoldBackupLock(Script):
    """For a bucket. The tests of `pando doctor` run the script for a volume."""

    name = "hold-backup-lock.sh"
    environment = {"PANDO_BACKUP_TO": ":s3:bucket/pando", "PANDO_BACKUP_LOCK": "/lock"}

    def test_the_lock_is_held_only_while_the_bucket_has_a_backup(self):
        """The first pause under the lock empties the bucket, and the next one ends the script."""
        (self.bin / "rclone").write_text(FAKE)
        (self.bin / "rclone").chmod(0o755)
        (self.bin / "pando").write_text('#!/bin/sh\necho held; shift 6; "$@"; echo released')
        (self.bin / "sleep").write_text(
            '#!/bin/sh\n[ -s "$STATE/answer.lsf" ] && : >"$STATE/answer.lsf"')
        for listing, wanted in (("", ""), ("pando-1.snapshot\n", "held\nreleased\n")):
            self.answer("lsf", listing)
            _, output, calls = self.run_script("hold", "pando")
            self.assertEqual(output, wanted)
        self.assertRegex(calls[0], "^rclone lsf .* :s3:bucket/pando/$")


class PreStop(Script):
    name = "pre-stop.sh"
    options = "-uc"
    environment = {"POD_NAME": "pando-2"}

    def test_a_leader_transfers_the_leadership(self):
        self.answer("member role 2", "LEADER\n")
        self.answer("leader transfer")
        code, _, calls = self.run_script()
        self.assertEqual(code, 0)
        self.assertIn("leader transfer", calls[-1])

    def test_a_follower_does_nothing(self):
        self.answer("member role 2", "FOLLOWER\n")
        code, _, calls = self.run_script()
        self.assertEqual(code, 0)
        self.assertEqual(len(calls), 1)

    def test_a_failure_does_not_prevent_the_stop(self):
        self.answer("member role 2", "LEADER\n")
        self.assertEqual(self.run_script()[0], 0)  # the transfer fails


class Resize(Script):
    name = "resize.sh"
    environment = {"REPLICAS": "3", "POD_PREFIX": "pando-", "POD_DOMAIN": "peers",
                   "KNOWN_HOST": KNOWN_HOST, "ALLOW_UNAVAILABLE": "false"}
    ADDED = [f"add {i} pando-{i}.peers:7401 --voter" for i in (1, 2, 3)]

    def setUp(self):
        super().setUp()
        self.answer(f"getent ahosts {KNOWN_HOST}")

    def resize(self, when, **environment):
        code, output, calls = self.run_script("resize", when, **environment)
        changes = [call.removeprefix("pando member ") for call in calls
                   if call.startswith("pando member")]
        return code, output, changes

    def running(self):
        self.answer("getent ahosts pando-3")
        self.answer("status")

    def test_the_first_synchronisation_of_argo_cd_finds_no_pods(self):
        self.assertEqual(self.resize("before")[::2], (0, []))

    def test_an_upgrade_that_keeps_the_size_does_not_need_a_leader(self):
        self.answer("getent ahosts pando-3")
        self.answer("status -o json", '{"leader_id":0}')
        self.assertEqual(self.resize("before")[::2], (0, []))

    def test_servers_that_do_not_answer_are_not_taken_for_ones_without_a_leader(self):
        self.answer("getent ahosts pando-3")
        for role in ("", "learner"):
            self.assertEqual(self.resize("before", JOIN_AS=role)[::2], (1, []))
        self.assertEqual(self.resize("before", ALLOW_UNAVAILABLE="true")[::2], (0, []))

    def test_without_dns_nothing_is_changed(self):
        """getent fails as if no pod existed."""
        (self.folder / f"answer.getent ahosts {KNOWN_HOST}").unlink()
        self.answer("sleep")
        code, output, changes = self.resize("before")
        self.assertEqual((code, changes), (1, []))
        self.assertIn("DNS", output)

    def test_nothing_is_removed_if_a_restart_could_interrupt_the_ensemble(self):
        self.running()
        self.answer("member shrink")
        code, output, changes = self.resize("before")
        self.assertEqual((code, changes), (1, ["check-restart 3"] * 5))
        self.assertIn("resize.allowUnavailable=true", output)

    def test_unavailable_servers_can_be_allowed(self):
        self.running()
        self.answer("member")
        self.assertEqual(self.resize("before", ALLOW_UNAVAILABLE="true")[::2],
                         (0, ["shrink 3", *self.ADDED]))

    def test_servers_are_removed_and_added_before_the_change(self):
        self.running()
        self.answer("member")
        self.assertEqual(self.resize("before")[::2],
                         (0, ["check-restart 3", "shrink 3", *self.ADDED]))

    def test_one_server_per_node_needs_proof_that_each_server_has_its_own(self):
        def outcome(*machines, **environment):
            (self.folder / "calls").unlink(missing_ok=True)
            rows = [{"id": 1, "machine": machine, "zone": "one"} for machine in machines]
            self.answer("doctor", json.dumps({"placement": rows}, separators=(",", ":")))
            code, output, changes = self.resize("before", ONE_SERVER_PER_NODE="true", **environment)
            return output if code and "shrink 3" not in changes else ""

        self.running()
        self.answer("member")
        self.assertEqual(outcome("a", "ab", "b"), "")
        self.assertIn("--http pando-1.peers:7402,pando-2.peers:7402,pando-3.peers:7402\n",
                      (self.folder / "calls").read_text(), "only the servers that stay count")
        self.assertIn("share the node a", outcome("a", "b", "a", ALLOW_UNAVAILABLE="true"))
        for unknown in ((), ("a", "", "")):
            self.assertIn("do not name their nodes", outcome(*unknown))
            self.assertEqual(outcome(*unknown, ALLOW_UNAVAILABLE="true"), "")

    def test_servers_that_are_too_old_to_add_voters_can_be_upgraded(self):
        self.running()
        self.answer("member check-restart")
        self.answer("member shrink")
        self.assertEqual(self.resize("before")[::2],
                         (0, ["check-restart 3", "shrink 3", self.ADDED[0]]))

    def test_without_a_leader_the_ensemble_does_not_shrink(self):
        self.answer("getent ahosts pando-5")
        self.answer("status -o json", '{"leader_id":0}')
        self.assertEqual(self.resize("before")[::2], (1, []))

    def test_a_failed_removal_is_a_failure(self):
        self.running()
        self.answer("member check-restart")
        self.assertEqual(self.resize("before")[0], 69)

    def test_surplus_members_are_removed_after_the_change_at_the_latest(self):
        self.running()
        self.answer("member")
        self.assertEqual(self.resize("after")[::2],
                         (0, ["shrink 3", "promote 1", "promote 2", "promote 3"]))

    def test_a_server_that_may_be_down_is_not_awaited_if_it_gets_its_vote_by_itself(self):
        """A restore makes such a learner of a server that is down."""
        self.running()
        for words in ("shrink", "promote 1", "promote 3"):
            self.answer(words)
        self.answer("member ls", "2\tLEARNER\t-\tclients\tpeers\thttp\tyes\n")
        code, output, changes = self.resize("after", ALLOW_UNAVAILABLE="true")
        self.assertEqual((code, changes[-1]), (0, "promote 3"), output)


class ResizeAfterJoining(Script):
    """The pods 4 to 6 have joined the servers 1 to 3."""

    name = "resize.sh"
    environment = Resize.environment | {"FIRST_ID": "4", "JOIN_TIMEOUT_S": "0"}

    def setUp(self):
        super().setUp()
        for words in (f"getent ahosts {KNOWN_HOST}", "getent ahosts pando-6", "status", "health",
                      "member check-restart", "member shrink", "member add", "member promote"):
            self.answer(words)
        self.list_members("LEARNER")

    def list_members(self, role):
        rows = [(i, "VOTER", f"zk-{i}:2888") for i in (1, 2, 3)]
        rows += [(i, role, f"pando-{i}.peers:7401") for i in (4, 5, 6)]
        self.answer("member ls", "".join(f"{i}\t{role}\t-\t\t{peer}\t\tno\n"
                                         for i, role, peer in rows))

    def changes(self, when, role):
        """Returns the exit status and the commands that change the members."""
        code, _, calls = self.run_script("resize", when, JOIN_AS=role)
        words = [call.split()[2:] for call in calls if call.startswith("pando member")]
        return code, [" ".join(call[:2]) for call in words if call[0] != "check-restart"]

    def test_the_members_stay_until_the_release_takes_over(self):
        for when in ("before", "after"):
            self.assertEqual(self.changes(when, "learner"), (0, []))

    def test_until_then_no_pod_is_deleted(self):
        self.answer("getent ahosts pando-8")
        self.assertEqual(self.changes("before", "learner"), (1, []))

    def test_the_servers_get_their_votes_before_the_others_are_removed(self):
        self.assertEqual(self.changes("before", "voter"), (0, [
            "promote 4", "promote 5", "promote 6", "shrink 3", "add 4", "add 5", "add 6"]))

    def test_a_release_with_a_server_that_does_not_serve_does_not_take_over(self):
        (self.folder / "answer.health").unlink()
        self.assertEqual(self.changes("before", "voter"), (1, []))

    def test_a_server_that_misses_one_health_check_does_not_stop_the_takeover(self):
        (self.folder / "answer.health").unlink()
        (self.bin / "sleep").write_text('#!/bin/sh\ntouch "$STATE/answer.health"')
        code, changes = self.changes("before", "voter")
        self.assertEqual((code, changes[:1]), (0, ["promote 4"]))

    def test_afterwards_an_upgrade_can_repair_such_a_server(self):
        (self.folder / "answer.health").unlink()
        self.list_members("VOTER")
        self.assertEqual(self.changes("before", "voter"),
                         (0, ["shrink 3", "add 4", "add 5", "add 6"]))


class ResizeUp(Script):
    """With a fake in which the leader and server 5 are late."""

    name = "resize.sh"
    environment = Resize.environment | {"REPLICAS": "5"}

    def test_servers_are_promoted_once_they_have_joined_and_caught_up(self):
        (self.bin / "pando").write_text("""#!/bin/sh
            echo "$*" >> "$STATE/calls"
            case "$*" in
              *status | "member promote 5") [ "$(grep -cx -- "$*" "$STATE/calls")" -gt 1 ] ;;
            esac
        """)
        self.answer("sleep")
        code, output, calls = self.run_script("resize", "after")
        self.assertEqual(code, 0, output)
        promoted = [call[-1] for call in calls if "promote" in call]
        self.assertEqual(promoted, ["1", "2", "3", "4", "5", "5"])


class Smoke(Script):
    name = "smoke.sh"
    environment = {"REPLICAS": "3"}

    def setUp(self):
        super().setUp()
        self.answer("create")
        self.answer("rm")
        self.answer("get", "written")
        self.answer("member check-voters 3")

    def test_success(self):
        self.assertEqual(self.run_script()[0], 0)

    def test_reading_something_else_is_a_failure(self):
        self.answer("get", "something else")
        self.assertEqual(self.run_script()[0], 1)

    def test_a_server_that_does_not_vote_is_a_failure(self):
        self.assertNotEqual(self.run_script(REPLICAS="4")[0], 0)
        self.assertEqual(self.run_script(REPLICAS="4", JOIN_AS="learner")[0], 0)


class Entrypoint(Script):
    """Of the image, with the variable that the Dockerfile sets."""

    name = ROOT / "deploy/image/entrypoint"
    environment = {"PANDO_LISTEN_CLIENT": "0.0.0.0:7400"}

    def zookeeper_address(self, *flags, **environment):
        (self.bin / "pandod").write_text(
            '#!/bin/sh\necho "${PANDO_LISTEN_ZOOKEEPER:-default}" "$@"')
        code, output, _ = self.run_script("entrypoint", *flags, **environment)
        address, *passed = output.split()
        self.assertEqual((code, passed), (0, list(flags)))
        return address

    def test_it_runs_the_tool_instead_of_a_server(self):
        self.answer("pando init")
        self.assertEqual(self.run_script("entrypoint", "pando", "init")[::2], (0, ["pando init"]))

    def test_the_peer_port_is_open_only_if_the_settings_name_other_servers(self):
        (self.bin / "pandod").write_text('#!/bin/sh\necho "${PANDO_LISTEN_PEER:-unset}"')
        files = {}
        for name, line in (("single", "# join = a:1"), ("member", ' initial-cluster = ["1=a:1"]'),
                           ("own", "listen-peer = a:1")):
            files[name] = str(self.folder / name)
            pathlib.Path(files[name]).write_text(f"id = 1\n{line}\n")
        for flags, variables, address in (
                ((), {}, "none"),
                (("--join-as=voter", "--config", files["single"]), {}, "none"),
                (("--join", "a:1"), {}, "0.0.0.0:7401"),
                ((), {"PANDO_INITIAL_CLUSTER": "1=a:1,2=b:1"}, "0.0.0.0:7401"),
                ((f"--config={files['member']}",), {}, "0.0.0.0:7401"),
                ((), {"PANDO_CONFIG": files["own"]}, "unset"),
                ((), {"PANDO_LISTEN_PEER": "a:1"}, "a:1")):
            self.assertEqual(self.run_script("entrypoint", *flags, **variables)[1].strip(), address,
                             (flags, variables))

    def test_the_zookeeper_port_can_be_published(self):
        self.assertEqual(self.zookeeper_address("--id", "2"), "0.0.0.0:7403")
        self.assertEqual(self.zookeeper_address(PANDO_LISTEN_CLIENT="[::]:7400"), "[::]:7403")
        self.assertEqual(self.zookeeper_address(PANDO_LISTEN_ZOOKEEPER="a:2181"), "a:2181")

    def test_it_is_never_more_open_than_the_client_port(self):
        for flag, value in (("tls-cert", "tls.crt"), ("config", "pandod.conf"),
                            ("listen-client", "127.0.0.1:7400")):
            with self.subTest(flag):
                variable = {"PANDO_" + flag.upper().replace("-", "_"): value}
                self.assertEqual(self.zookeeper_address(**variable), "default")
                self.assertEqual(self.zookeeper_address(f"--{flag}", value), "default")
                self.assertEqual(self.zookeeper_address(f"--{flag}={value}"), "default")


if __name__ == "__main__":
    unittest.main()
