"""Data and ACLs, in the forms that callers may give them."""

from __future__ import annotations

import re
from collections.abc import Sequence

import grpc

from pando.errors import InvalidError
from pando.v1 import common_pb2 as common

# Text is stored as UTF-8. None is null data.
type Data = bytes | str | None
# Entries, or their text SCHEME:ID:PERMISSIONS. One text may have several, with commas or blanks.
type Acl = str | Sequence[str | common.AclEntry]

_PERMISSIONS = {
    "c": common.PERMISSION_CREATE,
    "d": common.PERMISSION_DELETE,
    "r": common.PERMISSION_READ,
    "w": common.PERMISSION_WRITE,
    "a": common.PERMISSION_ADMIN,
}
# Only a separator after permissions ends an entry, because an x509 id has commas and blanks.
_END_OF_ENTRY = re.compile(r"(:[cdrwa]+)[,\s]+")
_DIGEST = re.compile(r"[^:]+:[A-Za-z0-9+/]{27}=")


def to_bytes(data: Data) -> bytes | None:
    return data.encode() if isinstance(data, str) else data


def to_acl(acl: Acl) -> list[common.AclEntry]:
    """Raises InvalidError (INVALID_ACL) for text that is not an ACL."""
    entries: list[common.AclEntry] = []
    for item in [acl] if isinstance(acl, str) else acl:
        if isinstance(item, str):
            text = _END_OF_ENTRY.sub("\\1\0", item.lstrip("\ufeff").strip())
            # Blank text is an error. Treated as an absent ACL, it could open the node to everyone.
            entries.extend(map(_parse_entry, text.removesuffix("\0").split("\0")))
        else:
            entries.append(item)
    return entries


def _parse_entry(text: str) -> common.AclEntry:
    scheme, _, rest = text.partition(":")
    name, colon, letters = rest.rpartition(":")
    # A password given by mistake stays out of the message.
    shown = "digest:…" if scheme == "digest" else text
    if not colon:
        raise _invalid(shown, "expected SCHEME:ID:PERMISSIONS, like world:anyone:r")
    if not letters or not set(letters) <= set(_PERMISSIONS):
        raise _invalid(shown, "it must end with permissions, which are letters of cdrwa")
    if scheme == "digest" and not _DIGEST.fullmatch(name):
        raise _invalid(shown, "digest needs USER:HASH, which `pando acl digest USER` prints")
    return common.AclEntry(
        identity=common.Identity(scheme=scheme, id=name),
        permissions=sum(_PERMISSIONS[letter] for letter in set(letters)),
    )


def _invalid(text: str, why: str) -> InvalidError:
    message = f"{text!r} is not an ACL entry: {why}"
    return InvalidError(message, "INVALID_ACL", grpc.StatusCode.INVALID_ARGUMENT)


def to_kind(kind: common.NodeKind, ephemeral: bool) -> common.NodeKind:
    if not ephemeral:
        return kind
    if kind not in (common.NODE_KIND_PERSISTENT, common.NODE_KIND_EPHEMERAL):
        raise ValueError("a node is ephemeral or of another kind, not both")
    return common.NODE_KIND_EPHEMERAL
