"""Small clients of each port that hold a lock and write a few bytes, while others load the server.

They never retry. So a test with them fails if a heartbeat, an attach, a release, a close or a write
is refused, or if a session ends (docs/protocols.md, "Sessions under load").
"""

import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

from . import api, own_process
from . import zookeeper_client as zk
from .waiting import poll

TIMEOUT_MS = 10_000
_PAUSE_S = 0.2


def _while_load_lasts(ended, one_round):
    """Runs at least one round, and returns their number."""
    rounds = 1
    one_round()
    while not ended.wait(_PAUSE_S):
        one_round()
        rounds += 1
    return rounds


@contextlib.contextmanager
def _repeating(heartbeat):
    """Sends heartbeats on a thread of their own, as real clients do."""
    ended = threading.Event()
    with ThreadPoolExecutor(1) as thread:
        beating = thread.submit(_while_load_lasts, ended, heartbeat)
        try:
            yield
        finally:
            ended.set()
        beating.result()


def _take_lock(caller, name):
    """Taking a lock is a unary write, which an overloaded server may refuse."""
    def attempt():
        outcome = caller.call("LockService/Lock", name=name)
        assert outcome.reason in ("OK", "OVERLOADED"), outcome
        return outcome.responses and outcome.responses[0]["ownership_path"]
    return poll(attempt, 120)


def hold_over_zookeeper(server, folder, ended):
    """Each round resumes the session on a new connection, and takes and releases a lock."""
    session = []

    def one_round():
        with contextlib.closing(zk.Client(server)) as client:
            timeout_ms, *session[:] = client.connect(*session, timeout_ms=3 * TIMEOUT_MS)
            assert timeout_ms > 0, "the session has expired"
            client.create(f"{folder}/zookeeper", flags=zk.EPHEMERAL)
            client.call(zk.PING, xid=-2)
            client.delete(f"{folder}/zookeeper")

    return _while_load_lasts(ended, one_round)


def hold_over_pipeline(server, folder, ended):
    """Each round takes a lock, attaches the session, writes, and releases the lock."""
    caller = api.Caller(server.ports[0])
    opened = caller.ask("SessionService/Open", timeout_ms=TIMEOUT_MS)
    caller = caller.but(session=opened["session_id"], token=opened["token"])
    header = {"session_id": caller.session}

    def one_round():
        place = _take_lock(caller, f"{folder}/pipeline")
        (result,) = caller.ask("TreeService/Pipeline", operations=[
            {"set": {"path": folder, "data": b"0123456789"}}])["results"]
        assert "set" in result, result
        caller.ask("LockService/Unlock", ownership_path=place)

    with caller.start("SessionService/KeepAlive", stays_open=True) as stream:
        stream.call.open_window()

        def heartbeat():
            assert stream.read()["state"] != "SESSION_STATE_EXPIRED"
            stream.send(header=header)

        with _repeating(heartbeat):
            rounds = _while_load_lasts(ended, one_round)
    caller.ask("SessionService/Close")
    return rounds


def start_hold(server, path):
    """Returns the request with which hold_over_stubs resumes a lock that is held now."""
    request = {"path": path, "timeout_ms": 3 * TIMEOUT_MS}
    with api.Caller(server.ports[0]).start("HoldService/Hold", **request) as call:
        while (state := call.read()) is not None and not state.get("held"):
            pass
        assert state, f"the call has ended without the lock: {call.finish()}"
    return {**request, "resume_token": state["resume_token"]}


def hold_over_stubs(server, request, ended):
    """Each round resumes the hold with a new call."""
    caller = api.Caller(server.ports[0])

    def one_round():
        with caller.start("HoldService/Hold", **request) as call:
            call.read_until("held")

    rounds = _while_load_lasts(ended, one_round)
    caller.ask("HoldService/Release", resume_token=request["resume_token"])
    return rounds


ALL = (hold_over_zookeeper, hold_over_stubs, hold_over_pipeline)
# A server whose memory for calls is used up refuses a call that may have to wait for a lock.
WITHOUT_NEW_WAITS = (hold_over_zookeeper, hold_over_stubs)
WITHOUT_GRPC = (hold_over_zookeeper,)


@contextlib.contextmanager
def beside(servers, folder, kinds=ALL):
    """Runs a holder of each of the `kinds` on each server until the block ends, below `folder`."""
    work = []
    for number, server in enumerate(servers):
        own = f"{folder}/{number}"
        api.Caller(server.ports[0]).ask("TreeService/Create", path=own)
        for kind in kinds:
            what = start_hold(server, f"{own}/hold") if kind is hold_over_stubs else own
            work.append((kind, server, what))
    with own_process.running(work):
        yield
