"""Registrations and their discovery."""

from __future__ import annotations

import pytest
from conftest import PATIENCE, Connect, eventually, lose
from ensemble import Ensemble

import pando
from pando import ChangeKind
from pando.v1 import common_pb2


def test_registration(ensemble: Ensemble, connect: Connect, root: str) -> None:
    front = ensemble.front(1)
    session, other = connect([front], session_timeout=3), connect()
    discovery = other.discover(f"{root}/web")
    changes = discovery.changes()

    def next_changes(count: int) -> list[ChangeKind]:
        return [changes.get(PATIENCE).kind for _ in range(count)]

    registration = session.register(f"{root}/web/ann", "10.0.0.1")
    assert registration.registered
    assert next_changes(1) == [ChangeKind.CREATED]
    assert discovery.members() == {"ann": b"10.0.0.1"}
    for second in (other, session):
        with pytest.raises(pando.NodeExistsError):
            second.register(registration.path)

    registration.set_data("10.0.0.2")
    assert next_changes(1) == [ChangeKind.CHANGED]
    other.delete(registration.path)
    assert next_changes(2) == [ChangeKind.DELETED, ChangeKind.CREATED]
    assert discovery.members() == {"ann": b"10.0.0.2"}

    ensemble.fault("sustain", front)  # the old node would stay for ever
    lose(ensemble, front, session)
    assert not registration.registered
    registration.set_data("10.0.0.3")
    ensemble.fault("cut", front)
    assert next_changes(1) == [ChangeKind.DELETED]
    assert discovery.members() == {"ann": b"10.0.0.3"}  # replaced in one revision
    assert next_changes(1) == [ChangeKind.CREATED]
    eventually(lambda: registration.registered)
    assert other.get(registration.path).stat.ephemeral_owner == session.current().id
    ensemble.fault("abandon", front)

    registration.close()
    registration.close()
    assert not registration.registered
    assert not other.exists(registration.path, linearizable=True)
    assert discovery.members() == {}


def test_a_registration_leaves_the_node_of_another_alone(connect: Connect, root: str) -> None:
    session, other = connect(), connect()
    path = f"{root}/a"
    registration = session.register(path, "mine")

    def take_over() -> None:
        kind = common_pb2.NODE_KIND_EPHEMERAL
        other.transaction().delete(path).create(path, "theirs", kind=kind).commit()
        eventually(lambda: not registration.registered)

    take_over()
    registration.set_data("still mine")
    assert session.get(path).data == b"theirs"
    other.delete(path)
    eventually(lambda: registration.registered)
    assert session.get(path).data == b"still mine"
    take_over()
    registration.close()
    assert session.get(path).data == b"theirs"
    with pytest.raises(pando.SessionClosedError, match="is closed"):
        registration.set_data("late")


def test_refused_data_is_not_kept(connect: Connect, root: str) -> None:
    session = connect()
    registration = session.register(f"{root}/a", "small")
    with pytest.raises(pando.InvalidError, match="TOO_LARGE"):
        registration.set_data(bytes(2 << 20))
    session.delete(registration.path)
    eventually(lambda: registration.registered)
    assert session.get(registration.path).data == b"small"
    with pytest.raises(pando.InvalidError, match="INVALID_PATH"):
        session.register("no-slash")


def test_a_registration_shows_a_denial_and_comes_back(connect: Connect, root: str) -> None:
    session = connect()
    registration = session.register(f"{root}/a")
    session.set_acl(root, "world:anyone:rda")
    session.delete(registration.path)
    assert isinstance(eventually(lambda: registration.error), pando.PermissionDeniedError)
    assert not registration.registered
    session.set_acl(root, "world:anyone:cdrwa")
    eventually(lambda: registration.registered and registration.error is None)


def test_closing_deletes_a_node_that_the_session_may_not_read(connect: Connect, root: str) -> None:
    session = connect()
    registration = session.register(f"{root}/a", acl="world:anyone:w")
    assert len(session.children(root)) == 1
    registration.close()
    assert not session.children(root)


def test_closing_a_lost_session_ends_its_registrations(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    front = ensemble.front(1)
    session = connect([front], session_timeout=3)
    registration = session.register(f"{root}/a")
    lose(ensemble, front, session)
    with pytest.raises(pando.TimedOutError):
        session.register(f"{root}/b", timeout=0.1)
    ensemble.fault("cut", front)
    eventually(lambda: registration.registered)
    session.close()
    assert not connect().exists(registration.path, linearizable=True)
    registration.close()


def test_objects_of_a_lost_session_are_made_on_its_successor(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    front = ensemble.front(1)
    session = connect([front], session_timeout=3, operation_timeout=PATIENCE)
    lose(ensemble, front, session)
    ensemble.fault("cut", front)
    registration = session.register(f"{root}/a", "new")
    assert session.cache(root).get(registration.path) is not None
    assert session.discover(root).members() == {"a": b"new"}
    assert session.observe(f"{root}/election").get(PATIENCE) is None
    assert session.current().get(registration.path).stat.ephemeral_owner != session.id
    session.close()
    with pytest.raises(pando.SessionClosedError):
        session.cache(root)
