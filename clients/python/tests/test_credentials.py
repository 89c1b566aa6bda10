"""Certificates and passwords that change while a program runs."""

from __future__ import annotations

import itertools
import pathlib
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from conftest import PATIENCE, Connect, describe, eventually
from ensemble import Ensemble
from test_scenarios import takes, until

import pando
from pando import SessionEvent
from pando._validity import _dates

EXPIRED = r"the client certificate has expired on \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC"


def files_of(server: dict[str, Any]) -> list[pathlib.Path]:
    return [pathlib.Path(server[f"{name}_file"]) for name in ("ca", "certificate", "key")]


def texts_of(server: dict[str, Any]) -> pando.Tls:
    ca, certificate, key = (file.read_bytes() for file in files_of(server))
    return pando.Tls(ca, certificate, key)


def namespace(ensemble: Ensemble, root: str, *members: str) -> str:
    """Returns a new namespace that these members, each USER:PASSWORD, may write to."""
    ensemble.fault("enclose", f"{root}/shop")
    for member in members:
        ensemble.grant(f"{root}/shop", member)
    return f"{root}/shop"


def may_read(session: pando.Session, path: str) -> bool:
    try:
        session.get(path)
    except pando.PermissionDeniedError, pando.NoNodeError:
        return False
    return True


def test_certificate_renewed(
    ensemble: Ensemble, connect: Connect, caplog: pytest.LogCaptureFixture
) -> None:
    server = ensemble.renewable()
    endpoint, (ca, certificate, key) = server["endpoint"], files_of(server)
    ensemble.renew(endpoint, 4)
    expiry, old_key = time.monotonic() + 4, key.read_bytes()
    sources = pando.Tls.from_files(ca, certificate, key), lambda: texts_of(server)
    sessions = [connect(endpoint, tls=tls, session_timeout=30) for tls in sources]
    feeds = [session.events() for session in sessions]
    ensemble.renew(endpoint, 3600)
    new_key = key.read_bytes()
    key.write_bytes(old_key)  # The renewal is half written.
    time.sleep(max(expiry + 1 - time.monotonic(), 0))
    ensemble.fault("restart", endpoint)
    eventually(lambda: f"{key} and {certificate}: " in caplog.text)
    key.write_bytes(new_key)
    for session, events in zip(sessions, feeds, strict=True):
        until(SessionEvent.RECONNECTED, events, PATIENCE)
        assert session.exists("/")
    assert caplog.text.count(f"{key} and {certificate}: ") == 1


def test_a_lineage_outlasts_an_expired_certificate(
    ensemble: Ensemble, connect: Connect, caplog: pytest.LogCaptureFixture
) -> None:
    server = ensemble.renewable()
    endpoint, tls = server["endpoint"], pando.Tls.from_files(*map(str, files_of(server)))
    session = connect(endpoint, tls=tls, session_timeout=3, connect_timeout=2)
    registration = session.register("/member")
    ensemble.renew(endpoint, -1)
    ensemble.fault("restart", endpoint)
    eventually(lambda: "will try again" in caplog.text)
    (lost,) = (line for line in caplog.messages if " is LOST " in line)
    assert "the client certificate has expired on" in lost
    ensemble.renew(endpoint, 3600)
    eventually(lambda: registration.registered)


@pytest.mark.parametrize("source", ["file", "callback"])
def test_password_renewed(
    ensemble: Ensemble, connect: Connect, root: str, tmp_path: pathlib.Path, source: str
) -> None:
    space, link = f"{root}/shop", tmp_path / "auth"

    def publish(password: str) -> None:
        """Swaps a symbolic link, as Kubernetes does."""
        (tmp_path / password).write_text(f"digest:shop:{password}")
        (tmp_path / "new").symlink_to(tmp_path / password)
        (tmp_path / "new").replace(link)

    ensemble.fault("enclose", space)
    ensemble.grant(space, "shop:one")
    publish("one")
    identities = pando.identities_file(link) if source == "file" else lambda: [link.read_text()]
    session = connect(ensemble.endpoint(ensemble.leader()), identities=identities)
    first, events = session.id, session.events()
    registration, cache = session.register(f"{space}/member"), session.cache(space)
    created = session.get(registration.path).stat.create_revision
    with ThreadPoolExecutor(1) as pool, connect().lock(f"{root}/lock"):
        waiting = pool.submit(session.lock, f"{root}/lock", timeout=PATIENCE)
        eventually(lambda: describe(session, f"{root}/lock").waiting)
        ensemble.grant(space, "shop:two")
        publish("two")
        ensemble.revoke(space, "shop:one")
        connect(identities="digest:shop:two").create(f"{space}/later")
        eventually(lambda: cache.children(space) == ["later", "member"] and not cache.stale)
        eventually(lambda: registration.registered)
        assert not waiting.done()
    assert waiting.result().held
    assert session.get(registration.path).stat.create_revision == created
    assert session.set(f"{space}/later", "x").stat.version == 1
    assert session.id == first
    assert (events.get(0), len(events)) == (SessionEvent.CONNECTED, 0)


def test_identities_are_asked_for_only_after_denials_and_once_a_second(
    connect: Connect, root: str
) -> None:
    asked: list[float] = []

    def identities() -> list[str]:
        asked.append(time.monotonic())
        return ["digest:ann:secret"]

    session = connect(identities=identities)
    session.set_acl(root, "world:anyone:a")
    time.sleep(1.5)
    assert len(asked) == 1
    while len(asked) < 4:
        assert time.monotonic() < asked[0] + PATIENCE
        with pytest.raises(pando.PermissionDeniedError):
            session.get(root)
    assert asked[3] - asked[1] > 1.8


def test_a_session_keeps_its_connection_if_new_identities_are_refused(
    ensemble: Ensemble, connect: Connect, root: str, caplog: pytest.LogCaptureFixture
) -> None:
    space, identities = namespace(ensemble, root, "ann:new"), ["digest:ann:old"]
    session = connect(ensemble.endpoint(ensemble.leader()), identities=lambda: identities)
    lock, events = session.lock(f"{root}/lock"), session.events()
    identities = ["nonsense:ann"]
    eventually(lambda: not may_read(session, space) and "keeps the old ones" in caplog.text)
    identities = ["digest:ann:new"]
    eventually(lambda: may_read(session, space))
    assert lock.held
    assert (events.get(0), len(events)) == (SessionEvent.CONNECTED, 0)


def test_a_registration_keeps_its_node_while_a_slow_callback_renews_the_password(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    space, passwords = namespace(ensemble, root, "ann:old", "ann:new"), ["old"]

    def identities() -> list[str]:
        if passwords == ["new"]:
            time.sleep(2.5)  # The registration is denied several times meanwhile.
        return [f"digest:ann:{passwords[0]}"]

    session = connect(
        ensemble.endpoint(ensemble.leader()), identities=identities, connect_timeout=PATIENCE
    )
    registration = session.register(f"{space}/ann")
    created = session.get(registration.path).stat.create_revision
    passwords = ["new"]
    ensemble.revoke(space, "ann:old")
    eventually(lambda: registration.error)
    eventually(lambda: registration.registered and not registration.error)
    assert session.get(registration.path).stat.create_revision == created


def test_a_registration_whose_password_is_not_renewed_removes_its_node(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    space = namespace(ensemble, root, "ann:one", "bob:two")
    leader = ensemble.endpoint(ensemble.leader())
    registration = connect(leader, identities=lambda: ["digest:ann:one"]).register(f"{space}/ann")
    other = connect(leader, identities="digest:bob:two")
    for _ in range(2):
        ensemble.revoke(space, "ann:one")
        eventually(lambda: not other.exists(registration.path))
        ensemble.grant(space, "ann:one")
        eventually(lambda: registration.registered and not registration.error)


def test_a_registration_replaces_a_node_whose_acl_names_the_old_password(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    space, identities = namespace(ensemble, root, "ann:old", "ann:new"), ["digest:ann:old"]
    session = connect(ensemble.endpoint(ensemble.leader()), identities=lambda: identities)
    registration = session.register(f"{space}/ann", acl="auth::cdrwa")
    identities = ["digest:ann:new"]
    ensemble.revoke(space, "ann:old")
    other = connect(identities=identities)
    eventually(lambda: may_read(other, registration.path) and registration.registered)
    registration.set_data("new")
    assert session.get(registration.path).data == b"new"


def test_a_session_outlasts_identities_that_are_refused(
    ensemble: Ensemble, connect: Connect
) -> None:
    front, identities = ensemble.front(1), ["digest:ann:one"]
    events = connect([front], identities=lambda: identities).events()
    identities = ["nonsense"]
    ensemble.fault("cut", front)
    until(SessionEvent.SUSPENDED, events, PATIENCE)
    ensemble.fault("calm", front)
    assert len(events) == 0
    identities = ["digest:ann:two"]
    assert events.get(PATIENCE) is SessionEvent.RECONNECTED


def test_objects_outlast_a_refused_successor(
    ensemble: Ensemble, connect: Connect, root: str, caplog: pytest.LogCaptureFixture
) -> None:
    identities = ["digest:ann:one"]
    session = connect(identities=lambda: identities)
    registration, cache = session.register(f"{root}/member"), session.cache(root)
    identities = ["nonsense"]
    ensemble.expire(session.id)
    eventually(lambda: registration.error and cache.error)
    assert isinstance(cache.error, pando.UnauthenticatedError)
    time.sleep(2.5)
    assert caplog.text.count("cannot replace the lost session") == 1
    identities = ["digest:ann:two"]
    eventually(lambda: registration.registered and cache.children(root) == ["member"])
    eventually(lambda: not (registration.error or cache.error or cache.stale))


def test_a_probe_asks_for_credentials(ensemble: Ensemble, connect: Connect) -> None:
    identities, addresses = ["digest:ann:one"], [ensemble.endpoint(1)]
    options = {"resolver": lambda _: addresses, "ordered_endpoints": False, "session_timeout": 3}
    session = connect("a.test:1", identities=lambda: identities, **options)
    identities, addresses = ["digest:bob:two"], [ensemble.endpoint(2)]
    eventually(lambda: session.get("/").header.server_id == 2)
    path = session.create("/probed-", sequential=True, ephemeral=True, acl="auth::cdrwa").path
    assert session.get_acl(path).acl[0].identity.id.startswith("bob:")


def test_a_callback_that_hangs_or_fails(connect: Connect, root: str) -> None:
    may_return, calls = threading.Event(), itertools.count()

    def hangs_every_other_time() -> list[str]:
        if next(calls) % 2 == 0:
            may_return.wait(PATIENCE)
        return []

    def fails() -> Any:
        raise OSError("the vault is sealed")

    try:
        session = connect(identities=hangs_every_other_time, session_timeout=3)
        session.set_acl(root, "world:anyone:a")
        with pytest.raises(pando.PermissionDeniedError):
            session.get(root)
        for option, callback, says in (
            ("identities", may_return.wait, "identities did not return in time"),
            ("identities", fails, "identities has failed: OSError: the vault is sealed"),
            ("identities", lambda: [b"digest:ann:secret"], "a list of strings"),
            ("tls", lambda: None, "it must return a Tls"),
        ):
            with pytest.raises(pando.UnavailableError, match=says):
                connect(**{option: callback}, connect_timeout=1, attempt_timeout=0.2)
        assert next(calls) == 3
        assert session.state is SessionEvent.CONNECTED
    finally:
        may_return.set()


def test_a_callback_is_called_again_after_many_calls_have_hung(connect: Connect) -> None:
    may_return, calls = threading.Event(), itertools.count()

    def hangs_five_times() -> list[str]:
        if next(calls) < 5:
            may_return.wait()
        return []

    try:
        connect(identities=hangs_five_times, attempt_timeout=0.1, connect_timeout=PATIENCE)
    finally:
        may_return.set()


def test_calls_that_hang_occupy_few_threads(
    connect: Connect, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("pando._credentials._HUNG_PAUSE", 3600)
    may_return, calls = threading.Event(), itertools.count()

    def hangs() -> list[str]:
        next(calls)
        may_return.wait()
        return []

    try:
        with pytest.raises(pando.UnavailableError):
            connect(identities=hangs, attempt_timeout=0.01, connect_timeout=2)
        assert next(calls) <= 4
    finally:
        may_return.set()


def test_credentials_refused(ensemble: Ensemble, connect: Connect, tmp_path: pathlib.Path) -> None:
    server = ensemble.renewable()
    endpoint, files, wrong = server["endpoint"], files_of(server), tmp_path / "wrong"
    ensemble.renew(endpoint, -1)
    for tls in (texts_of(server), pando.Tls.from_files(*map(str, files))):
        with pytest.raises(pando.UnavailableError, match=EXPIRED):
            connect(endpoint, tls=tls, connect_timeout=1)

    def refused(says: str, **options: Any) -> None:
        with takes(0, 1), pytest.raises(ValueError, match=f"{wrong}.*{says}") as raised:
            connect(endpoint, **options)
        assert "secret" not in str(raised.value)

    for place, file in enumerate(files):
        tls = pando.Tls.from_files(*(str(wrong if one is file else one) for one in files))
        wrong.unlink(missing_ok=True)
        refused("No such file", tls=tls)
        for contents, says in ((b"", "no PEM"), (files[place].read_bytes()[:100], "damaged")):
            wrong.write_bytes(contents)
            refused(says, tls=tls)
    for contents, says in (
        (b"", "no credential"),
        (b"# digest:ann:secret\n", "no credential"),
        (b"digest:ann:secret\r\n\r\nsecret\r\n", "line 3: .* SCHEME:CREDENTIAL"),
        (b'"digest:ann:secret"', "line 1: .* without quotes"),
        (b"digest:ann:secret\xff", "must be UTF-8"),
        (b"digest:ann:secret\x07", "line 1: .* control characters"),
        (bytes((4 << 20) + 1), "more than"),
    ):
        wrong.write_bytes(contents)
        refused(says, identities=pando.identities_file(wrong))
    wrong.unlink()
    refused("No such file", identities=pando.identities_file(wrong))
    wrong.mkdir()
    refused("regular file", identities=pando.identities_file(wrong))


def test_a_certificate_that_is_not_valid_yet(
    ensemble: Ensemble, monkeypatch: pytest.MonkeyPatch
) -> None:
    tls = texts_of(ensemble.renewable())
    assert tls.certificate is not None
    _, end = _dates(tls.certificate)
    monkeypatch.setattr("pando._validity._dates", lambda _: (end, end))
    with pytest.raises(pando.UnavailableError, match=f"is not valid before {end:%Y-%m-%d}"):
        pando.connect(ensemble.other("nobody"), tls=tls, connect_timeout=0.3)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
def test_forms_of_an_identities_file(tmp_path: pathlib.Path, encoding: str, newline: str) -> None:
    lines = ["# The shop.", " digest:ann:a #b\t", "", "\ufeffsasl:bob:grün\u00a0"]
    (tmp_path / "auth").write_bytes(newline.join(lines).encode(encoding))
    assert pando.identities_file(tmp_path / "auth")() == ["digest:ann:a #b", "sasl:bob:grün"]


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-16-be", "utf-32", "latin-1"])
def test_files_must_be_utf_8(tmp_path: pathlib.Path, encoding: str) -> None:
    file = tmp_path / "credentials"
    file.write_bytes(("# ä\n" * (encoding == "latin-1") + "digest:ann:secret\n").encode(encoding))
    for read in (pando.identities_file(file), pando.Tls.from_files(ca=file)):
        with pytest.raises(ValueError, match=f"{file}: it must be UTF-8"):
            read()


def test_files_have_the_key_forms_of_texts(ensemble: Ensemble, tmp_path: pathlib.Path) -> None:
    names = ("ca", "certificate", "key")
    tls = pando.Tls.from_files(*(str(tmp_path / name) for name in names))
    for form in ensemble.keys()["usable"]:
        for name in names:
            (tmp_path / name).write_bytes(form[name].encode())
        assert tls() == pando.Tls(*(form[name].encode() for name in names)), form["name"]
    with pytest.raises(ValueError, match=r"pass texts to Tls\(\)$"):
        pando.Tls.from_files(certificate=form["certificate"], key=form["key"])
