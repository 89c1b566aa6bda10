"""The options of connect()."""

from __future__ import annotations

import inspect
import os
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

import grpc
import grpc.aio

from pando import _pem
from pando._files import FileCallback, Path, absolute, parse_identities, read_file
from pando._profile import Profile, parse_profile
from pando._values import Acl, to_acl

# The largest message of the API has 4 MiB besides a value of up to 16 MiB.
_MESSAGE_BYTES_MAX = 24 << 20
# Servers would close a connection with much more metadata, and not say why.
_ROOT_BYTES_MAX = 4096
# Other text with a colon and a slash is one of gRPC's own targets, such as dns:///host:7400.
_ROOTED = re.compile(r"([^/]*:[0-9]+)(/.*)")
_INCOMPLETE = "tls: the certificate and the key must be given together"


@dataclass(frozen=True)
class Tls:
    """TLS options. Certificates and the key are PEM texts.

    Raises ValueError if one of them cannot be used.
    """

    # The CA of the servers' certificates. None: the system's.
    ca: bytes | None = None
    # The client's own certificate and key, for mutual TLS.
    certificate: bytes | None = None
    key: bytes | None = field(default=None, repr=False)
    # The name in the servers' certificates, if it is not the endpoint's host.
    server_name: str | None = None

    def __post_init__(self) -> None:
        if self.ca:
            object.__setattr__(self, "ca", _pem.of_text("ca", self.ca, _pem.certificates))
        if self.certificate and self.key:
            certificate = _pem.of_text("certificate", self.certificate, _pem.certificates)
            key = _pem.of_text("key", self.key, _pem.private_key)
            _pem.check_pair(certificate, key)
            object.__setattr__(self, "certificate", certificate)
            object.__setattr__(self, "key", key)

    @staticmethod
    def from_files(
        ca: Path | None = None,
        certificate: Path | None = None,
        key: Path | None = None,
        server_name: str | None = None,
    ) -> Callable[[], Tls]:
        """Returns a value for the option `tls` that reads these PEM files for each connection.

        connect() raises ValueError if a file cannot be used. Later, the client logs such a problem
        and tries again, because a renewal may be half written.
        """
        if (certificate is None) != (key is None):
            raise ValueError(_INCOMPLETE)
        paths = [None if path is None else absolute(path) for path in (ca, certificate, key)]
        return FileCallback(lambda: _read_tls(paths, server_name))

    def _check_complete(self) -> None:
        if bool(self.certificate) != bool(self.key):
            raise ValueError(_INCOMPLETE)


def _read_tls(paths: Sequence[str | None], server_name: str | None) -> Tls:
    ca_path, certificate_path, key_path = paths
    ca = read_file(ca_path, _pem.loadable_cas) if ca_path else None
    if not (certificate_path and key_path):
        return Tls(ca, server_name=server_name)
    certificate = read_file(certificate_path, _pem.certificates)
    key = read_file(key_path, _pem.private_key)
    try:
        return Tls(ca, certificate, key, server_name)
    except ValueError as error:
        raise ValueError(f"{key_path} and {certificate_path}: {error}") from None


def identities_file(path: Path) -> Callable[[], Sequence[str]]:
    """Returns a value for the option `identities` that reads a file whenever they are needed.

    As for `pando --auth-file`, the file has one SCHEME:CREDENTIAL a line. Blanks around it, empty
    lines and lines with a leading # are ignored. connect() raises ValueError if the file cannot be
    used. Later, the client logs such a problem and tries again.
    """
    fixed = absolute(path)
    return FileCallback(lambda: read_file(fixed, parse_identities))


def _load_profile(contents: bytes) -> tuple[Profile, Tls]:
    profile = parse_profile(contents)
    _split_root(profile.endpoints)
    ca = b"".join(profile.certificates[len(profile.keys) :])
    chain, key = (b"".join(profile.certificates), profile.keys[0]) if profile.keys else (None, None)
    return profile, Tls(_pem.loadable_cas(ca) if ca else None, chain, key, profile.server_name)


def _options_of_profile(path: Path) -> dict[str, object]:
    """Returns the options that a profile sets. Those for credentials read it again."""
    if re.search(r"[\r\n]|-----BEGIN |endpoints[ \t]*=", os.fsdecode(path)):
        raise ValueError("expected the path of a profile, but got its text")
    file = absolute(path)
    first, _ = read_file(file, _load_profile)

    def read_again() -> tuple[Profile, Tls]:
        current, tls = read_file(file, _load_profile)
        # A session cannot turn TLS on or off, and must not send a password meant for the other.
        if current.has_tls != first.has_tls:
            raise ValueError(
                f"{file}: the setting tls has changed, which needs a restart of the program"
            )
        return current, tls

    return {
        "endpoints": first.endpoints,
        "tls": FileCallback(lambda: read_again()[1]) if first.has_tls else None,
        "identities": FileCallback(lambda: read_again()[0].identities),
    }


def _split_endpoints(lists: str | Sequence[str]) -> list[str]:
    text = lists if isinstance(lists, str) else ",".join(lists)
    items = (item.strip() for item in re.split("[,\r\n]", text.replace("\ufeff", "")))
    endpoints = [item for item in items if item]
    if not endpoints:
        raise ValueError("endpoints: at least one HOST:PORT is needed")
    for endpoint in endpoints:
        if len(endpoint.split()) > 1:
            raise ValueError(f"endpoints: {endpoint!r}: expected HOST:PORT, separated by commas")
    return endpoints


def _split_root(endpoints: Sequence[str]) -> tuple[list[str], str]:
    """Returns the addresses, and the root or "". The servers check the characters of a path."""
    addresses, roots = [], []
    for endpoint in endpoints:
        if re.match("[^:]*/", endpoint):
            raise ValueError(f"endpoints: {endpoint!r}: expected HOST:PORT or HOST:PORT/path")
        rooted = _ROOTED.fullmatch(endpoint)
        addresses.append(rooted[1] if rooted else endpoint)
        roots.append(rooted[2] if rooted else "")
    root = roots.pop()
    if any(roots) and set(roots) != {root}:
        raise ValueError(
            "endpoints: they have different roots: write it once, as in a:7400,b:7400/app"
        )
    if root == "/":
        return addresses, ""
    if {"", ".", ".."} & set(root.split("/")[1:]) or len(root.encode()) > _ROOT_BYTES_MAX:
        raise ValueError(
            "endpoints: the root is not a valid path: expected one like /app/jobs, without a last"
            f" slash, of at most {_ROOT_BYTES_MAX} bytes"
        )
    return addresses, root


@dataclass(frozen=True)
class Options:
    """The options of connect(). Timeouts are in seconds."""

    # HOST:PORT each, or lists of them with commas. Each address of a HOST is a server.
    # A path after the last, as in "a:7400,b:7400/app", is the root that all paths are relative to.
    endpoints: Sequence[str] = ()
    # The ensemble ends the session if it does not hear from the client for this long.
    session_timeout: float = 10.0
    # Time for connect() to open a session.
    connect_timeout: float = 10.0
    # The timeout of calls that do not specify one.
    operation_timeout: float = 10.0
    # A server that does not answer a connection attempt for this long is skipped. After a round
    # in which no server worked and one was skipped for that reason, the time doubles.
    attempt_timeout: float = 1.0
    # The id of the ensemble. Servers of other ensembles are skipped. 0: accept any.
    cluster_id: int = 0
    # None: plaintext. A callback, such as Tls.from_files(…), is asked for each connection. It runs
    # in a thread of its own, and may block. If it fails or takes too long, so does the attempt.
    tls: Tls | Callable[[], Tls] | None = None
    # Credentials, such as "digest:user:password". A callback, such as identities_file(…), is asked
    # like that of `tls`, and also after a denial. If its answer is new, the session reconnects.
    # None: those of the profile, if there is one.
    identities: Sequence[str] | Callable[[], Sequence[str]] | None = field(default=None, repr=False)
    # The ACL of nodes that are created without one, such as "auth::cdrwa". Empty: inherited.
    default_acl: Acl = field(default=(), repr=False)
    # What `pando session ls` shows for the session, such as "billing on host-7".
    name: str = ""
    # Tries the endpoints in their order. By default, sessions spread over all servers.
    ordered_endpoints: bool = False
    # Returns the addresses (IP:PORT) of a HOST:PORT, and may block. None: the system's resolver.
    resolver: Callable[[str], Sequence[str]] | None = None
    # After LOST, the Session continues with a new session. Its locks and watches still end.
    reopen: bool = False
    # Those of grpc.aio, for both APIs. They are part of every heartbeat, so they must not block.
    interceptors: Sequence[grpc.aio.ClientInterceptor] = ()
    # The path of a profile, as `pando add-app` writes it. It sets those of `endpoints`, `tls` and
    # `identities` that are not given, and is read again for the last two as their files are.
    profile: Path | None = None
    # The parts of `endpoints`. The root is empty for the whole tree.
    addresses: Sequence[str] = field(init=False, repr=False)
    root: str = field(init=False, repr=False)

    def __post_init__(self) -> None:
        if self.profile is not None:
            for name, value in _options_of_profile(self.profile).items():
                given = getattr(self, name)
                if given is None or (name == "endpoints" and not given):
                    object.__setattr__(self, name, value)
        object.__setattr__(self, "endpoints", _split_endpoints(self.endpoints))
        addresses, root = _split_root(self.endpoints)
        object.__setattr__(self, "addresses", addresses)
        object.__setattr__(self, "root", root)
        object.__setattr__(self, "default_acl", tuple(to_acl(self.default_acl)))
        if self.identities is None or isinstance(self.identities, str):
            object.__setattr__(self, "identities", (self.identities,) if self.identities else ())
        if isinstance(self.tls, Tls):
            self.tls._check_complete()
        for name, source in (("tls", self.tls), ("identities", self.identities)):
            if inspect.iscoroutinefunction(source):
                raise TypeError(f"{name}: the callback runs in a thread, so it must not be async")
            if isinstance(source, FileCallback):
                source()
        object.__setattr__(self, "interceptors", tuple(self.interceptors))
        for interceptor in self.interceptors:
            if not isinstance(interceptor, grpc.aio.ClientInterceptor):
                raise TypeError(f"interceptors: {interceptor!r} is no interceptor of grpc.aio")
        for name in (
            "session_timeout",
            "connect_timeout",
            "operation_timeout",
            "attempt_timeout",
        ):
            if getattr(self, name) <= 0:
                raise ValueError(f"{name}: must be more than 0 seconds")

    def _channel(
        self, endpoint: str, name: str | None, tls: Tls | None, seconds: float
    ) -> grpc.aio.Channel:
        """`name` is the HOST:PORT that was resolved to `endpoint`."""
        options: list[tuple[str, int | str]] = [
            # A new channel must not inherit the backoff of an earlier one that failed.
            ("grpc.use_local_subchannel_pool", 1),
            # gRPC keeps an abandoned connection to a silent server open for this long.
            ("grpc.min_reconnect_backoff_ms", int(seconds * 1000)),
            ("grpc.enable_http_proxy", 0),
            ("grpc.enable_retries", 0),
            ("grpc.service_config_disable_resolution", 1),
            ("grpc.max_receive_message_length", _MESSAGE_BYTES_MAX),
        ]
        if tls is not None and tls.server_name is not None:
            options.append(("grpc.ssl_target_name_override", tls.server_name))
        elif name is not None and name != endpoint:
            options.append(("grpc.default_authority", name))
        if tls is None:
            return grpc.aio.insecure_channel(endpoint, options, interceptors=self.interceptors)
        credentials = grpc.ssl_channel_credentials(tls.ca, tls.key, tls.certificate)
        return grpc.aio.secure_channel(
            endpoint, credentials, options, interceptors=self.interceptors
        )
