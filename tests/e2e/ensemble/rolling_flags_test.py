"""Changes the flags that the manual wants equal on all servers, one server at a time."""

import harness
from harness import api
from harness.shared_server import ADMINISTRATORS, SUPER

OTHER_VALUES = (
    "--heartbeat-interval=200ms", "--election-timeout=2s", "--stall-timeout=20s",
    "--changes-age=1m", "--changes-bytes=1MiB", "--max-value-bytes=4KiB", "--container-lifetime=1s",
    "--max-sessions=100", "--zookeeper-min-session-timeout=5s",
    "--zookeeper-max-session-timeout=40s", "--require-auth=digest",
    "--digest-algorithm=SHA-256", "--admin-identity=ip:127.0.0.1")


class RollingFlags(harness.TestCase):
    def test_a_lock_and_one_state_outlast_a_change_and_its_reversal(self):
        ensemble = harness.Ensemble(self.folder)
        self.addCleanup(ensemble.close)
        servers = list(ensemble.start().servers.values())
        holder = api.Caller(servers[0].ports[0], user=SUPER).with_session()
        token = holder.ask("LockService/Lock", name="/lock")["fencing_token"]
        callers = [holder.but(port=server.ports[0]) for server in servers]

        def have_one_state():
            digests = [caller.ask("ClusterService/Digest") for caller in callers]
            return len({(one["revision"], one["digest"]) for one in digests}) == 1

        for flags in (OTHER_VALUES, ADMINISTRATORS):
            for server in servers:
                server.stop()
                server.start(*flags)
                for caller in callers:
                    # Each server gives this ACL its own identity of the caller.
                    harness.wait_until(lambda at=caller: at.call(
                        "TreeService/Create", path="/node-", sequential=True,
                        acl=[{"permissions": 31, "identity": {"scheme": "auth"}}]).reason == "OK",
                        "a write")
                    held = caller.ask("LockService/Describe", name="/lock")["holder"]
                    self.assertEqual(held["fencing_token"], token)
                harness.wait_until(have_one_state, "equal digests")


if __name__ == "__main__":
    harness.main()
