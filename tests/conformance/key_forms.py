"""Client keys and certificates in the forms in which tools write them, and people save them."""

import pathlib
import subprocess

Texts = dict[str, str]


def _openssl(*words: str, given: str = "") -> str:
    return subprocess.run(["openssl", *words], input=given, capture_output=True, text=True,
                          check=True, timeout=60).stdout


def make(folder: pathlib.Path) -> dict[str, list[Texts]]:
    """Returns the forms that every client must load, and those that it must refuse.

    `folder` has the files of `pando certs`."""
    ca = (folder / "ca.crt").read_text()

    def signed(name: str, key: str) -> Texts:
        file = folder / "form.key"
        file.write_text(key)
        certificate = _openssl(
            "req", "-x509", "-key", str(file), "-subj", "/CN=form", "-days", "30",
            "-CA", str(folder / "ca.crt"), "-CAkey", str(folder / "ca.key"),
            "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=clientAuth")
        return {"name": name, "ca": ca, "certificate": certificate, "key": key}

    rsa = signed("RSA, PKCS#1", _openssl("genrsa", "-traditional", "2048"))
    ec = signed("EC, SEC 1", _openssl("ecparam", "-genkey", "-name", "prime256v1", "-noout"))
    p384 = signed("EC, after its parameters", _openssl("ecparam", "-genkey", "-name", "secp384r1"))

    def saved(name: str, start: str, line_end: str) -> Texts:
        return {**{part: start + text.replace("\n", line_end) for part, text in ec.items()},
                "name": name}

    both = ec["certificate"] + ec["key"]
    usable = [
        rsa, ec, p384,
        {**rsa, "name": "RSA, PKCS#8", "key": _openssl("pkey", given=rsa["key"])},
        {**ec, "name": "EC, PKCS#8", "key": _openssl("pkey", given=ec["key"])},
        {**ec, "name": "certificate and key in one file", "certificate": both, "key": both},
        saved("byte order mark and CRLF", "\ufeff", "\r\n"),
        saved("after a comment that is not ASCII", "# Zoë's\n", "\n"),
        saved("CR", "", "\r"),
        saved("indented, with blank lines", "\n  ", " \n\n  "),
    ]

    encrypt = ("-aes128", "-passout", "pass:secret")
    lines = ec["key"].splitlines(keepends=True)
    other = (folder / "client.key").read_text()
    unusable = [
        {**ec, "name": "encrypted PKCS#8", "says": "encrypted",
         "key": _openssl("pkey", *encrypt, given=ec["key"])},
        {**ec, "name": "encrypted SEC 1", "says": "encrypted",
         "key": _openssl("ec", *encrypt, given=ec["key"])},
        {**ec, "name": "a certificate as the key", "says": "key", "key": ec["certificate"]},
        {**ec, "name": "a line is missing", "says": "key", "key": "".join(lines[:2] + lines[3:])},
        {**ec, "name": "the key of another certificate", "says": "key", "key": other},
        {**ec, "name": "a path as the CA", "says": "ca", "ca": "/etc/pando/trusted.pem"},
    ]
    return {"usable": usable, "unusable": unusable}
