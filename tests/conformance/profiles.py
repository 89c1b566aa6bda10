"""The profiles that the command line and every client must read alike (docs/formats/profile.md)."""

import pathlib
import re

from harness import api, certs

# The last character is outside the Basic Multilingual Plane, so UTF-16 has two units for it.
PASSWORD = "hush#1 = grün \U0001f511"
NEW_PASSWORD = "hush-hush"
AUTH = f"auth = digest:ann:{PASSWORD}\n"
BYTES_MAX = 1 << 20


def _blocks(text):
    return re.findall(r"-----BEGIN .*?-----END [^\n]*\n", text, re.DOTALL)


def _without_line(block, index):
    lines = block.splitlines(keepends=True)
    del lines[index]
    return "".join(lines)


class Profiles:
    """Writes profiles for `secure`, an InitializedServer, and for `plain`, which has no TLS.

    Both have the node /shop/private, which needs PASSWORD. In `secure`, /shop is a namespace that
    needs the certificate of the application, and the CA is in the middle of a rotation."""

    def __init__(self, secure, plain):
        self._secure, self._plain = secure, plain
        self._folder = secure.folder / "profiles"
        self._folder.mkdir()
        self._app = secure.add_app("shop")
        self._written = self._app.read_text()
        self._make_authority()
        secure.rotate_ca()
        secure.install()
        self._trusting_both = self._app.read_text()
        secure.rotate_ca()
        for server in secure, plain:
            server.pando("create", "-p", "/shop/open")
            self._create_private(server, "/shop/private", PASSWORD)
        self._create_private(secure, "/shop/renewed", NEW_PASSWORD)
        self._endpoints = f"endpoints = {secure.endpoint}/shop\n"
        self._key, self._own, self._ca = _blocks(self._written)
        self._pem = self._key + self._own + self._ca
        self._full = self._endpoints + AUTH + self._pem
        self._without_tls = f"endpoints = {plain.endpoint}/shop\ntls = off\n{AUTH}"

    def table(self, reads_utf16=True):
        """Only the command line reads UTF-16, with a byte order mark. Returns:

        usable       path, and the node that a session with it can read
        unusable     path, and the texts that the error says, at once and without a server
        secrets      texts that no error may have
        distrusting  paths of profiles with which a client must refuse their server
        renewable    the path of the profile that `reissue` and `downgrade` replace
        """
        usable, unusable = list(self._usable()), self._unusable()
        for encoding in "utf-16-le", "utf-16-be":
            text = ("\ufeff" + self._full.replace("\n", "\r\n")).encode(encoding)
            if reads_utf16:
                usable.append((encoding, text, "/private"))
            else:
                unusable.append((encoding, text, "UTF-8"))
        missing = str(self._folder / "missing")
        return {
            "usable": [{"path": self._write(name, text), "node": node}
                       for name, text, node in usable],
            "unusable": [
                {"path": missing, "says": [missing]},
                *({"path": text, "says": ["the path of a profile"]} for text in self._texts()),
                *({"path": (path := self._write(name, text)), "says": [path, says]}
                  for name, text, says in unusable)],
            "secrets": ["hush", self._key.splitlines()[2]],
            "distrusting": [
                self._write("TLS by default", self._without_tls.replace("tls = off\n", "")),
                self._write("no CA", self._full.replace(self._ca, "")),
                self._write("another name", self._full + "tls-server-name = other.test\n")],
            "renewable": self._write("renewable", self._full),
        }

    def reissue(self):
        """Restarts the server with a certificate of the new CA. Only the renewed profile trusts
        that, and has the password for /renewed."""
        self._write("renewable", f"{self._app.read_text()}auth = digest:ann:{NEW_PASSWORD}\n")
        self._secure.stop()
        self._secure.install()
        self._secure.start()

    def downgrade(self):
        self._write("renewable", self._without_tls)

    def _usable(self):
        full, port = self._full, self._secure.ports[0]
        windows = "\ufeff" + full.replace("\n", "\r\n")
        commented = "".join(f"# {line}\n" for line in self._other_key.splitlines())
        parameters = ("-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n"
                      "-----END EC PARAMETERS-----\n")
        named = f"tls = on\ntls-server-name = {self._server_name()}\n"
        yield "as add-app writes it", self._written, "/open"
        yield "with an intermediate CA", f"endpoints = {self._secure.endpoint}\n{self._chain}", "/"
        for name, text in {
            "with a password": full,
            "with two CAs": self._trusting_both + AUTH,
            "signed by the second of two CAs": self._app.read_text() + AUTH,
            "with one CA twice": full + self._ca,
            "without TLS": self._without_tls,
            "with the name of the server": named + full,
            "with two passwords": "auth = digest:bob:other\n" + full,
            "with a list": full.replace(" = ", f"= [::ffff:127.0.0.1]:{port} , ", 1),
            "with a last comma": full.replace("/shop\n", "/shop,\n"),
            "in another order": self._own + AUTH + self._ca + self._key + self._endpoints.strip(),
            "with a key in a comment": commented + full,
            "with another block": parameters + full,
            "byte order mark and CRLF": windows,
            "joined with cat": windows.replace("-----BEGIN", "\ufeff-----BEGIN"),
            "CR": full.replace("\n", "\r"),
            "blanks around each line": full.replace("\n", " \t\u00a0\n\n  "),
            "the largest": full.encode().ljust(BYTES_MAX, b"#"),
        }.items():
            yield name, text, "/private"

    def _texts(self):
        """Returns profiles and parts of them, as they arrive in a variable in place of a path."""
        return [self._full, self._full.replace("\n", " "), self._full.replace("\n", "\\n"),
                self._key.replace("\n", ""), "auth = digest:ann:hush\r", "auth = digest:ann:hush\n",
                *(f"auth=digest:ann:hush endpoints{gap}=a:7400" for gap in ("", " ", " \t"))]

    def _unusable(self):
        start, full, key, own, ca = self._endpoints, self._full, self._key, self._own, self._ca
        unknown, endpoints = "expected NAME = VALUE", "line 1: expected endpoints like"
        address, port = self._secure.endpoint, self._secure.ports[0]
        encrypted = self._folder / "key"
        certs.run("openssl", "pkey", "-in", self._write("written", self._written), "-aes128",
                  "-passout", "pass:hush", "-out", encrypted)
        return [
            ("only PEM", self._pem, "endpoints = HOST:PORT is missing"),
            ("too large", full.encode().ljust(BYTES_MAX + 1, b"#"), "larger than"),
            ("UTF-32", full.encode("utf-32"), "UTF-8"),
            ("UTF-16 without a mark", full.encode("utf-16-le"), "UTF-8"),
            ("a comment in Latin-1", b"# gr\xfcn\n" + full.encode(), "UTF-8"),
            ("a bare password", start + "digest:ann:hush", f"line 2: {unknown}"),
            ("a bare password with a sign", start + "\r\n\r\nhush=", f"line 4: {unknown}"),
            ("a misspelled name", start + "auht = digest:ann:hush", f"line 2: {unknown}"),
            ("a name of the language", start + "constructor = hush", f"line 2: {unknown}"),
            ("only a name", "endpoints", f"line 1: {unknown}"),
            ("two profiles", full + full, "endpoints is set twice"),
            ("no value", "endpoints =", endpoints),
            ("no port", "endpoints = 127.0.0.1", endpoints),
            ("port 0", "endpoints = 127.0.0.1:0", endpoints),
            ("a port too large", f"endpoints = 127.0.0.1:{65536 + port}", endpoints),
            ("a URL", f"endpoints = https://ann:hush@{address}", endpoints),
            ("quoted endpoints", f'endpoints = "{address}"', endpoints),
            ("joined lines", full.replace("\n", " ", 1), endpoints),
            ("two roots", f"endpoints = {address}/a,{address}/b", "different roots"),
            ("a last slash", f"endpoints = {address}/a/", "the root is not a valid path"),
            ("no scheme", start + "auth = hush", "line 2: a credential has the form"),
            ("a quoted password", start + 'auth = "digest:a:hush"', "line 2: a credential has"),
            ("a password in Latin-1", (start + "auth = digest:a:hush\xfc").encode("latin-1"),
             "UTF-8"),
            ("a third state", start + "tls = true", "line 2: tls must be on or off"),
            ("a quoted name", start + 'tls-server-name = "a"', "line 2: tls-server-name must"),
            ("off with a CA", start + "tls = off\n" + ca, "contradicts"),
            ("off with a name", start + "tls = off\ntls-server-name = a", "contradicts"),
            ("cut off", start + key + own[:100], "the PEM block has no END line"),
            ("no END line", start + _without_line(key, -1) + own, "line 2: the PEM block has no"),
            ("no BEGIN line", start + _without_line(key, 0) + own, f"line 2: {unknown}"),
            *((name, start + block, "line 2: the BEGIN or END line") for name, block in {
                "a short BEGIN line": ca.replace("-----\n", "----\n", 1),
                "a long BEGIN line": ca.replace("-----\n", "------\n", 1),
                "a joined BEGIN line": ca.replace("\n", " ", 1),
                "a misspelled BEGIN line": ca.replace("CERTIFICATE", "CERTIFICAT", 1),
                "two short lines": ca.replace("-----\n", "\n"),
                "a joined END line": ca.strip() + AUTH,
            }.items()),
            ("only a key", start + key, "needs its certificate"),
            ("two keys", full + self._other_key, "one private key"),
            ("a wrong pair", start + self._other_key + own + ca, "key"),
            ("the CA first", start + key + ca + own, "key"),
            ("a passphrase", start + encrypted.read_text() + own + ca, "openssl pkey"),
            ("a damaged key", start + _without_line(key, 1) + own + ca, ""),
            ("a damaged CA", start + key + own + _without_line(ca, 1), ""),
        ]

    def _make_authority(self):
        """Signs a certificate through an intermediate CA that the server does not know."""
        authority = certs.Certs(self._secure.folder / "certs")
        issuer = (self._secure.dir / "ca.pem").read_text()
        for name in "ca.crt", "ca.key":
            pathlib.Path(authority.path(name)).write_text(issuer)
        chain = pathlib.Path(authority.sign_by_intermediate("guest")).read_text()
        self._other_key = pathlib.Path(authority.path("guest.key")).read_text()
        self._chain = self._other_key + chain + _blocks(self._written)[-1]

    def _server_name(self):
        config = (self._secure.etc / "pandod.conf").read_text()
        return "server-1" + re.search(r'peer-names = "\*(.+)"', config)[1]

    def _create_private(self, server, path, password):
        identity = api.digest_identity(f"ann:{password}")
        server.pando("create", path, "--acl", f"digest:{identity['id']}:r")

    def _write(self, name, text):
        path = self._folder / name.replace(" ", "-")
        path.write_bytes(text if isinstance(text, bytes) else text.encode())
        return str(path)
