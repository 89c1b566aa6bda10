"""The run's own access to the tree. It shares no code with the packages, and avoids the faults."""

import contextlib
import itertools
from collections.abc import Iterator
from typing import Any

import harness
import layout
from harness import api
from history import Change
from recorder import Recorder

USER = "witness:password"
SILENCE_S_MAX = 3  # Then another server is asked.
CREATES_PER_TRANSACTION = 1_000
TICK_S = 0.1
TICKS_PER_ACL = 30
PERMISSIONS = 31  # all five
ACLS = [[{"identity": identity, "permissions": PERMISSIONS}]
        for identity in ({"scheme": "world", "id": "anyone"}, api.digest_identity(USER))]

Message = dict[str, Any]


class Witness:
    """Records every change of the tree, and writes as an operator does. Thread-safe."""

    def __init__(self, recorder: Recorder, servers: list[harness.Server]) -> None:
        self.avoided: harness.Server | None = None  # the server that has a fault
        self._recorder = recorder
        self._servers = servers
        self._turns = itertools.count()
        self._closed = False
        self._latest: dict[str, Change] = {}  # of each existing node, by path
        self._acl_version = 0  # of layout.SECRET

    def start(self) -> None:
        """Creates the nodes of the workload, and begins to record and to write."""
        fixed = [f"{path}/{name}" for path, names in layout.LISTS.items() for name in names]
        for paths in itertools.batched(fixed, CREATES_PER_TRANSACTION, strict=False):
            self._recorder.revision = self._create(*paths)
        self._recorder.spawn(self._record)
        self._create(layout.JOBS, layout.REGISTER, layout.TICK, layout.SECRET, layout.GUARDED,
                     *(f"{path}/a0" for path in layout.LISTS))
        self.catch_up()
        self._recorder.spawn(self._write)

    def close(self) -> None:
        self._closed = True

    def catch_up(self) -> int:
        """Waits until the history has all that is committed by now, and returns that revision."""
        revision = self._insist("TreeService/Sync")
        harness.wait_until(lambda: self._recorder.revision >= revision, f"revision {revision}")
        return revision

    def wait_until_applied(self, server: harness.Server, revision: int) -> None:
        def has_applied() -> bool:
            return (self._ask("TreeService/Get", server, path="/") or 0) >= revision

        harness.wait_until(has_applied, f"revision {revision} on server {server.id}")

    def has_place(self, call_id: str) -> bool:
        return any(change.data == call_id for change in list(self._latest.values()))

    def _next_server(self) -> harness.Server:
        sound = [server for server in self._servers if server is not self.avoided]
        return sound[next(self._turns) % len(sound)]

    @contextlib.contextmanager
    def _call(self, method: str, server: harness.Server, **fields: Any) -> Iterator[api.Rpc]:
        with api.Caller(server.ports[0], USER).start(method, **fields) as rpc:
            rpc.call.socket.settimeout(SILENCE_S_MAX)
            rpc.call.open_window()
            yield rpc

    def _ask(self, method: str, server: harness.Server, **fields: Any) -> int | None:
        """Makes one attempt. Returns the revision of the response, or None after any error."""
        with contextlib.suppress(OSError), self._call(method, server, **fields) as rpc:
            if response := rpc.read():
                return int(response["header"].get("revision", 0))
        return None

    def _insist(self, method: str, **fields: Any) -> int:
        return int(harness.wait_until(lambda: self._ask(method, self._next_server(), **fields),
                                      method))

    def _create(self, *paths: str) -> int:
        return self._insist("TreeService/Transact", then_operations=[
            {"create": {"path": path, "create_parents": True, "if_not_exists": True}}
            for path in paths])

    def _record(self) -> None:
        everything = {"path": "/", "kind": "WATCH_KIND_SUBTREE", "with_data": True}
        while not self._closed:
            server = self._next_server()
            with contextlib.suppress(OSError), self._call(
                    "TreeService/Watch", server, targets=[everything], batch_revisions=True,
                    start_revision=self._recorder.revision + 1) as rpc:
                while server is not self.avoided and (response := rpc.read()) is not None:
                    assert not response.get("partial"), "no revision of the workload is that large"
                    for event in response.get("events", []):
                        self._note(event)
                    self._recorder.revision = response["progress_revision"]
            harness.poll(lambda: self._closed, TICK_S)

    def _note(self, event: Message) -> None:
        acl_version = event["stat"].get("acl_version", 0)
        is_secret = event["path"] == layout.SECRET
        change = Change(event["revision"], event["kind"].removeprefix("EVENT_KIND_"), event["path"],
                        event.get("data", b"").decode(), event["stat"].get("ephemeral_owner", 0),
                        is_secret and acl_version % 2 == 1, self._recorder.now())
        self._recorder.history.changes.append(change)
        if change.kind == "DELETED":
            del self._latest[change.path]
        else:
            self._latest[change.path] = change
        if is_secret:
            self._acl_version = acl_version

    def _write(self) -> None:
        """No write is repeated. One that rests on an outdated state fails, which does no harm."""
        for tick in itertools.count(1):
            self._recorder.pause(TICK_S)
            if tick % TICKS_PER_ACL == 0:
                version = self._acl_version
                self._ask("TreeService/SetAcl", self._next_server(), path=layout.SECRET,
                          acl=ACLS[(version + 1) % 2], expected_acl_version=version)
            else:
                self._ask("TreeService/Transact", self._next_server(),
                          then_operations=list(self._operations(tick)))

    def _operations(self, tick: int) -> Iterator[Message]:
        if tick % 3 == 0:
            for path in (layout.TICK, layout.SECRET):
                yield {"set": {"path": path, "data": f"t{tick}".encode()}}
        for path in list(self._latest):
            parent, _, name = path.rpartition("/")
            if parent in layout.LISTS:
                yield {"delete": {"path": path}}
                yield {"create": {"path": f"{parent}/{layout.moving_child(tick, name)}"}}
