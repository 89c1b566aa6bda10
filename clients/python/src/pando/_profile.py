"""Parses profiles (docs/formats/profile.md). No error repeats a value, which may be a secret."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from pando._files import BLANKS, check_identity, decode, trimmed_lines

_BYTES_MAX = 1 << 20
_ENDPOINT = re.compile(
    r"(\[[\w.:%-]+\]|[\w.-]+):(?P<port>[0-9]{1,5})(/[^\x00-\x20\x7f]*)?", re.ASCII
)


@dataclass(repr=False)
class Profile:
    """What a profile says. The contents of its PEM blocks and its root are not checked."""

    endpoints: list[str] = field(default_factory=list)
    identities: list[str] = field(default_factory=list)
    # TLS is the default, so that a truncated file never causes a password to be sent unencrypted.
    has_tls: bool = True
    server_name: str | None = None
    # With a key, the first certificate is the client's own.
    certificates: list[bytes] = field(default_factory=list)
    keys: list[bytes] = field(default_factory=list)


def parse_profile(contents: bytes) -> Profile:
    """Raises ValueError if the profile is malformed."""
    if len(contents) > _BYTES_MAX:
        raise ValueError("it is larger than 1 MiB")
    profile, lines = Profile(), trimmed_lines(decode(contents))
    names: set[str] = set()
    for number, line in lines:
        try:
            if line.startswith("-----BEGIN "):
                _read_block(line, lines, profile)
            elif not line.startswith("#"):
                _read_setting(line, names, profile)
        except ValueError as error:
            raise ValueError(f"line {number}: {error}") from None
    if not profile.endpoints:
        raise ValueError("the line endpoints = HOST:PORT is missing")
    if len(profile.keys) > min(len(profile.certificates), 1):
        raise ValueError("it may have one private key, which needs its certificate")
    if not profile.has_tls and (profile.certificates or profile.server_name):
        raise ValueError("tls = off contradicts its certificates or tls-server-name")
    return profile


def _read_block(first: str, rest: Iterator[tuple[int, str]], profile: Profile) -> None:
    block = [first]
    while not block[-1].startswith("-----END "):
        _, line = next(rest, (0, ""))
        if not line or line.startswith("-----BEGIN "):
            raise ValueError("the PEM block has no END line")
        block.append(line)
    if not first.endswith("-----") or block[-1] != first.replace("BEGIN", "END", 1):
        raise ValueError("the BEGIN or END line of the PEM block is damaged")
    if first.endswith(" CERTIFICATE-----"):
        profile.certificates.append("\n".join([*block, ""]).encode())
    elif first.endswith(" PRIVATE KEY-----"):
        profile.keys.append("\n".join([*block, ""]).encode())


def _read_setting(line: str, names: set[str], profile: Profile) -> None:
    name, equals, value = (part.strip(BLANKS) for part in line.partition("="))
    if not equals or name not in ("endpoints", "auth", "tls", "tls-server-name"):
        raise ValueError(
            "expected NAME = VALUE with endpoints, auth, tls or tls-server-name, or a PEM block"
        )
    if name in names and name != "auth":
        raise ValueError(f"{name} is set twice")
    names.add(name)
    if name == "endpoints":
        profile.endpoints = [item for one in value.split(",") if (item := one.strip(BLANKS))]
        found = [_ENDPOINT.fullmatch(item) for item in profile.endpoints]
        if not found or not all(one and 0 < int(one["port"]) < 65536 for one in found):
            raise ValueError("expected endpoints like a:7400,b:7400 or a:7400,b:7400/app")
    elif name == "auth":
        check_identity(value)
        profile.identities.append(value)
    elif name == "tls":
        if value not in ("on", "off"):
            raise ValueError("tls must be on or off")
        profile.has_tls = value == "on"
    elif re.fullmatch(r"[\w.:-]+", value, re.ASCII):
        profile.server_name = value
    else:
        raise ValueError("tls-server-name must be a host name, without quotes")
