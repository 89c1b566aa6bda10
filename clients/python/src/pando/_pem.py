"""Reads PEM texts as people save them. gRPC reports an unusable one only as a failed connection."""

from __future__ import annotations

import ctypes
import os
import re
import ssl
from collections.abc import Callable

from pando._files import decode, trimmed_lines

_ENCRYPTED = re.compile(rb"^(-----BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED)", re.MULTILINE)
_MFD_CLOEXEC = 1


def _clean(text: bytes, label: str) -> bytes:
    # The ssl module refuses other characters than ASCII, even in the comments between the blocks.
    pem = "".join(f"{line}\n" for _, line in trimmed_lines(decode(text)) if line.isascii()).encode()
    if not re.search(rb"^-----BEGIN [A-Z0-9 ]*" + label.encode() + rb"-----$", pem, re.MULTILINE):
        raise _NoPemError(f"there is no PEM {label} in it")
    return pem


class _NoPemError(ValueError):
    """The text is not PEM. Often the caller has passed a file's name instead of its contents."""


def of_text(name: str, text: bytes | str, read: Callable[[bytes], bytes]) -> bytes:
    """Returns what `read` makes of a field of Tls, and names the field in its errors."""
    try:
        return read(text.encode() if isinstance(text, str) else text)
    except _NoPemError as error:
        raise ValueError(
            f"tls {name}: {error}; pass the file's contents, or use Tls.from_files"
        ) from None
    except ValueError as error:
        raise ValueError(f"tls {name}: {error}") from None


def certificates(text: bytes) -> bytes:
    """Returns clean PEM. Raises ValueError if there is no certificate."""
    return _clean(text, "CERTIFICATE")


def loadable_cas(text: bytes) -> bytes:
    """Like certificates(), but also raises ValueError for a file that is only half written."""
    pem = certificates(text)
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=pem.decode())
    except ssl.SSLError as error:
        raise ValueError(f"a certificate in it is damaged: {error}") from None
    return pem


def private_key(text: bytes) -> bytes:
    """Returns clean PEM. Raises ValueError if there is no key, or only an encrypted one."""
    pem = _clean(text, "PRIVATE KEY")
    if _ENCRYPTED.search(pem):
        raise ValueError("it is encrypted; decrypt it with `openssl pkey`")
    return pem


def _create_file_in_memory() -> int:
    # Some builds of Python, such as conda-forge's, lack os.memfd_create.
    descriptor: int = ctypes.CDLL(None, use_errno=True).memfd_create(b"pando-key", _MFD_CLOEXEC)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), "cannot create a file in memory to check the TLS key")
    return descriptor


def check_pair(certificate: bytes, key: bytes) -> None:
    """Raises ValueError if the key is damaged, or belongs to another certificate.

    The ssl module reads keys only from files, and a key must not be written to a disk. The check
    therefore needs an in-memory file, and is skipped on systems other than Linux.
    """
    if not os.path.isdir("/proc/self/fd"):
        return
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # Accept keys of any strength. The server decides whether a key is strong enough.
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    with open(_create_file_in_memory(), "wb", buffering=0) as file:
        file.write(certificate + key)
        try:
            context.load_cert_chain(f"/proc/self/fd/{file.fileno()}")
        except ssl.SSLError as error:
            raise ValueError(
                f"tls key: it is not the key of the certificate, or one of them is damaged: {error}"
            ) from None
