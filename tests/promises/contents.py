"""Writes one of everything that a tree can hold, and reads all of it back."""

import base64
import contextlib
import hashlib
import json
import struct
import subprocess

import harness
from harness import api
from harness import zookeeper_client as zk

GET_ACL = 6
SESSION_MS = 600_000
SUPERUSER = "keeper:oak"


def digest(credential):
    hashed = base64.b64encode(hashlib.sha1(credential.encode()).digest()).decode()
    return f"{credential.split(':')[0]}:{hashed}"


# Small files, so that a few writes fill several and cause a snapshot.
FLAGS = {"wal-segment-bytes": "64KiB", "snapshot-wal-bytes": "64KiB", "changes-age": "365d",
         "super-digest": digest(SUPERUSER)}


def flags(**others):
    values = FLAGS | {name.replace("_", "-"): value for name, value in others.items()}
    return [f"--{name}={value}" for name, value in values.items()]


def pando(server, *words, **run):
    return server.pando(f"--auth=digest:{SUPERUSER}", *words, **run)


@contextlib.contextmanager
def superuser(server):
    """A session that sees all writes that were acknowledged before it."""
    with contextlib.closing(zk.Client(server)) as client:
        assert client.connect(), f"server {server.id} has refused a session"
        client.add_auth("digest", SUPERUSER)
        client.call(zk.SYNC, zk.text("/"))
        yield client
        client.call(zk.CLOSE)


def write_every_kind(server, top):
    """Writes below `top`. Returns the id and password of a session that owns `top`/members/a."""
    def run(line, **more):
        return pando(server, *line.replace("@", top).split(), **more)

    run("create -p @/values/null")
    run("create @/values/größe-木 text")
    run("create --ttl 10000d @/values/expiring soon")
    run("create -c @/jobs")
    for job in ("first", "second", "third"):
        run(f"create -s @/jobs/job- {job}")
    run("rm @/jobs/job-0000000001")
    run("create -p @/dropped/a/b")
    run("rm -r @/dropped")
    run("txn -", input=f"compare exists {top}/jobs = true\nthen create {top}/moved/to here -p\n"
                       f"then set {top}/values/größe-木 changed\nthen check {top}/jobs\n")
    run("lock @/lock --data holder -- true")
    run("create -p @/private/key hidden")
    run(f"acl set -R @/private digest:{digest('owl:night')}:cdrwa ip:192.0.2.0/24:r x509:CN=owl:rw")
    # Refused commands are in the log, too.
    for refused in ("set --if-version 7 @/values/null x", "rm @/jobs", "create @/jobs"):
        assert run(refused, check=False).returncode == 1, refused

    with superuser(server) as client:
        client.create(f"{top}/values/empty")
        client.create(f"{top}/values/bytes", bytes(range(256)) * 3)
        client.create(f"{top}/values/repeated-acl", acl=[(1, "world", "anyone")] * 3)
        client.create(f"{top}/members")
        client.create(f"{top}/members/left", flags=zk.EPHEMERAL)
        for size in (40_000, 39_000, 5):
            client.set(f"{top}/moved", b"m" * size)
    run("create -p /zookeeper/quota@/jobs/zookeeper_limits count=-1,bytes=-1=;countHardLimit=4")

    with contextlib.closing(zk.Client(server)) as owner:
        _, session, password = owner.connect(timeout_ms=SESSION_MS)
        owner.create(f"{top}/members/a", b"here", flags=zk.EPHEMERAL)
    return session, password.hex()


def node(client, path):
    reply = client.call(zk.GET_DATA, zk.text(path) + b"\0")
    is_null = struct.unpack(">i", reply[:4])[0] < 0
    names = ("czxid", "mzxid", "ctime", "mtime", "version", "cversion", "aversion", "owner",
             "length", "children", "pzxid")
    return {"data": None if is_null else zk.take_text(reply)[0].hex(),
            "acl": client.call(GET_ACL, zk.text(path))[:-zk.STAT.size].hex(),
            **dict(zip(names, zk.STAT.unpack(reply[-zk.STAT.size:]), strict=True))}


def nodes(server):
    """{path: its data, ACL and Stat}, without the node that lists the members."""
    found, paths = {}, ["/"]
    with superuser(server) as client:
        while paths:
            path = paths.pop()
            found[path] = node(client, path)
            paths += [f"{path.rstrip('/')}/{name}" for name in client.children(path)]
    del found["/zookeeper/config"]
    return found


def namespaces(server):
    """{path: its limits, its members, and whether they own its top node}."""
    listed = api.Caller(server.ports[0], user=SUPERUSER).ask("NamespaceService/ListNamespaces")
    return {one["path"]: {name: one[name] for name in ("limits", "members", "members_own_top_node")
                          if one.get(name)} for one in listed.get("namespaces", [])}


def history(server, top, count=None, last=None):
    """The first `count` changes below `top`, or those up to the one of the path `last`."""
    with superuser(server) as client:
        first = node(client, top)["czxid"]
    command = [harness.PANDO, f"--auth=digest:{SUPERUSER}", "watch", "-r", f"--from={first - 1}",
               "-o", "json", top]
    with subprocess.Popen(command, env=server.environment(), stdout=subprocess.PIPE,
                          text=True) as watch:
        try:
            lines, changes = harness.Lines(watch.stdout), []
            while len(changes) != count and not (changes and changes[-1][2] == last):
                line = lines.next()
                assert line, "the watch has ended"
                event = json.loads(line)
                changes.append([event["revision"], event["kind"], event["path"]])
            return changes
        finally:
            watch.kill()


def take_job(caller, path):
    """Gets and deletes a node as the session's request 1, and returns its data."""
    taken = caller.ask("TreeService/Transact",
                       header={"session_id": caller.session, "request_id": 1},
                       then_operations=[{"get": {"path": path}}, {"delete": {"path": path}}])
    return taken["results"][0]["get"].get("data")


def machine_version(server):
    """The version of the state machine with which the server runs."""
    return json.loads(server.http("/diagnostics")[1])["machine_version"]["current"]


def keeps_what_a_transaction_read(server):
    """True from version 15 of the state machine on."""
    caller = api.Caller(server.ports[0]).with_session()
    request = {"header": {"session_id": caller.session, "request_id": 1},
               "then_operations": [{"get": {"path": "/"}}]}
    caller.ask("TreeService/Transact", **request)
    retry = caller.call("TreeService/Transact", **request)
    return retry.reason == "OK" and "data" in retry.responses[0]["results"][0]["get"]


def remove_future_voter(server, folder):
    """The fixture in `folder` has a member that has never run, and so delays each upgrade."""
    member = json.loads((folder / "expected.json").read_text())["future_voter"]
    harness.wait_until(lambda: pando(server, "member", "rm", member, check=False).returncode == 0,
                       "a removal")
