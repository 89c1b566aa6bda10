"""The transaction builder, and ACLs and data as text."""

from __future__ import annotations

import base64
import hashlib

import pytest
from conftest import Connect

import pando
from pando._values import to_acl
from pando.v1 import tree_pb2 as tree


def test_transaction_builder(connect: Connect, root: str) -> None:
    session = connect()
    a, b = f"{root}/a", f"{root}/b"
    claim = session.transaction().when_missing(a).create(a, "grün").otherwise().get(a)
    assert claim.commit().compared_true
    again = claim.commit()
    assert not again.compared_true
    assert again.results[0].get.data == "grün".encode()

    move = session.transaction().when_exists(a).when_version(a, 0).when_data(a, "grün")
    assert move.then().check(root).delete(a).create(b).set(b, "x").commit().compared_true
    assert [child.name for child in session.children(root)] == ["b"]
    assert not session.transaction().when_data(b, "y").commit().compared_true
    assert not session.transaction().when_version(b, 0).commit().compared_true

    failing = session.transaction().when_exists(a).otherwise().create(a)
    with pytest.raises(pando.BadVersionError) as failed:
        failing.check(b, expected_version=7).commit()
    assert (failed.value.branch, failed.value.failed_operation, failed.value.path) == ("else", 1, b)
    assert not session.exists(a)


def test_default_acl(connect: Connect, root: str) -> None:
    credential = "ann:pässwörd 密码"
    digest = base64.b64encode(hashlib.sha1(credential.encode()).digest()).decode()
    acl = f"digest:ann:{digest}:cdrwa"
    ann, anybody = connect(identities=[f"digest:{credential}"], default_acl=acl), connect()
    ann.create(f"{root}/node")
    request = tree.CreateRequest(path=f"{root}/submitted")
    ann.submit(request).result()
    assert not request.acl
    ann.transaction().create(f"{root}/then").commit()
    ann.transaction().when_missing(root).otherwise().create(f"{root}/else").commit()
    assert ann.register(f"{root}/parent/registered").registered
    for name in ("node", "submitted", "then", "else", "parent", "parent/registered"):
        assert list(ann.get_acl(f"{root}/{name}").acl) == to_acl(acl)
        with pytest.raises(pando.PermissionDeniedError):
            anybody.get(f"{root}/{name}", linearizable=True)
    ann.create(f"{root}/open", "text", acl="world:anyone:r")
    assert anybody.get(f"{root}/open", linearizable=True).data == b"text"


@pytest.mark.parametrize(
    ("text", "entries"),
    [
        ("auth::cdrwa", [("auth", "", 31)]),
        ("\ufeff world:anyone:rr\r\n", [("world", "anyone", 1)]),
        ("ip:::1/128:w, ip:10.0.0.0/8:c", [("ip", "::1/128", 2), ("ip", "10.0.0.0/8", 4)]),
        ("x509:CN=a b,O=c:d sasl:ann:a", [("x509", "CN=a b,O=c", 8), ("sasl", "ann", 16)]),
    ],
)
def test_acl_text(text: str, entries: list[tuple[str, str, int]]) -> None:
    for acl in (to_acl(text), to_acl([text])):
        assert [(e.identity.scheme, e.identity.id, e.permissions) for e in acl] == entries


@pytest.mark.parametrize(
    "text",
    ["", " ", "world:anyone", "world:anyone:", "ip:a:rx", "digest:a:secret", "digest:a:secret:r"],
)
def test_bad_acl_text(text: str) -> None:
    with pytest.raises(pando.InvalidError, match="is not an ACL entry") as refused:
        pando.Options("127.0.0.1:1", default_acl=text)
    assert "secret" not in str(refused.value)
