"""Reads files of credentials. Errors name the file, and never show what is in it."""

from __future__ import annotations

import contextlib
import os
import re
import stat
from collections.abc import Callable, Iterator
from dataclasses import dataclass

type Path = str | os.PathLike[str]

# Several times the size of a system's bundle of CAs.
_FILE_BYTES_MAX = 4 << 20
# The blanks that the command line trims. Text that is copied from a web page has the last four.
BLANKS = " \t\v\f\u00a0\u200b\u202f\u3000\ufeff"
_SCHEME = re.compile(r"[A-Za-z0-9_.-]+:")
_CONTROL = re.compile(r"[\x00-\x1f\x7f]")


@dataclass(frozen=True)
class FileCallback[Value]:
    """A callback that reads files. Unlike other callbacks, it must work when a program connects."""

    read: Callable[[], Value]

    def __call__(self) -> Value:
        return self.read()


def read_file[Value](path: Path, parse: Callable[[bytes], Value]) -> Value:
    """Returns what `parse` makes of the file. Raises ValueError if it cannot be read or parsed."""
    try:
        if not stat.S_ISREG(os.stat(path).st_mode):
            raise ValueError("it must be a regular file, because each connection reads it again")
        with open(path, "rb") as file:
            contents = file.read(_FILE_BYTES_MAX + 1)
        if len(contents) > _FILE_BYTES_MAX:
            raise ValueError(f"it has more than {_FILE_BYTES_MAX} bytes")
        return parse(contents)
    except OSError as error:
        raise ValueError(f"{os.fspath(path)}: cannot read the file: {error.strerror}") from error
    except ValueError as error:
        raise ValueError(f"{os.fspath(path)}: {error}") from None


def decode(contents: bytes) -> str:
    """Returns the text without a byte order mark. Raises ValueError unless it is UTF-8."""
    with contextlib.suppress(UnicodeDecodeError):
        if b"\0" not in contents:  # UTF-16 without a mark would pass as UTF-8.
            return contents.decode("utf-8-sig")
    raise ValueError("it must be UTF-8 text: save it as UTF-8")


def absolute(path: Path) -> str:
    """Makes a path independent of later changes of directory, without following symbolic links."""
    if "-----BEGIN " in os.fsdecode(path):
        raise ValueError("expected the path of a file, but got a PEM text: pass texts to Tls()")
    return os.path.join(os.getcwd(), path)


def trimmed_lines(text: str) -> Iterator[tuple[int, str]]:
    """Returns the lines that are not blank, with their numbers and without blanks around them."""
    lines = (line.strip(BLANKS) for line in re.split(r"\r\n|\r|\n", text))
    return ((number, line) for number, line in enumerate(lines, start=1) if line)


def check_identity(identity: str) -> None:
    """Raises ValueError unless it is SCHEME:CREDENTIAL."""
    if not _SCHEME.match(identity):
        raise ValueError(
            "a credential has the form SCHEME:CREDENTIAL, without quotes, like digest:user:password"
        )
    if _CONTROL.search(identity):
        raise ValueError("a credential must not have control characters")


def parse_identities(contents: bytes) -> list[str]:
    """Returns the credentials of a file in the format of `pando --auth-file`."""
    identities = []
    for number, identity in trimmed_lines(decode(contents)):
        if identity.startswith("#"):
            continue
        try:
            check_identity(identity)
        except ValueError as error:
            raise ValueError(f"line {number}: {error}") from None
        identities.append(identity)
    if not identities:
        raise ValueError(
            "there is no credential in it; write one per line, like digest:user:password"
        )
    return identities
