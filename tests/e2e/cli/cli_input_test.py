"""Tests how the CLI reads what people write, and how it shows what others have written."""

import json
import os
import pty
import ssl
import subprocess

import harness
from harness.certs import Certs

USAGE = 2
BOM = "\ufeff"
CREDENTIAL = "digest:ann:secret"


class Inputs(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.pandod = self.server().start()

    def out(self, *words, **run):
        return self.pandod.pando(*words, **run).stdout

    def assert_refused(self, words, says, **run):
        done = self.pandod.pando(*words, check=False, **run)
        self.assertEqual(done.returncode, USAGE, done.stderr)
        self.assertIn(says, done.stderr)

    def saved(self, text):
        """Yields files with the text as several editors save it."""
        file = self.folder / "saved"
        for start, line_end, encoding in (("", "\n", "utf-8"), (BOM, "\r\n", "utf-8"),
                                          ("", "\r", "utf-8"), (BOM, "\r\n", "utf-16-le")):
            file.write_bytes((start + (text + "\n").replace("\n", line_end)).encode(encoding))
            yield file

    def test_credentials_and_passwords(self):
        ann = self.out("whoami", "--auth", CREDENTIAL)
        for name in ("-", "/dev/stdin"):
            self.assertEqual(self.out("whoami", "--auth-file", name, input=CREDENTIAL), ann)
        for file in self.saved(f"# mine\n{CREDENTIAL} \n"):
            self.assertEqual(self.out("whoami", "--auth-file", file), ann)
        for file in self.saved("secret\n"):
            with open(file) as password:
                self.assertIn(self.out("acl", "digest", "ann", stdin=password), ann)
        self.assert_refused(["whoami", "--auth-file", "-"], "no credential", input="\n")
        self.assert_refused(["export", "zookeeper", self.pandod.endpoint, "/a",
                             "--zookeeper-auth-file", "-"], "standard input: line 2", input="\nann")

    def test_the_standard_input_has_one_reader(self):
        for words in (["create", "/a", "-"], ["create", "/a", "--file", "/dev/stdin"],
                      ["txn", "-"], ["acl", "digest", "ann"], ["ls", "--tls-ca", "-"],
                      ["snapshot", "inspect", "-"]):
            self.assert_refused(["--auth-file", "-", *words], "both read the standard input",
                                input=CREDENTIAL)
        self.assertEqual(self.out("ls", "/"), "")

    def test_transactions(self):
        self.out("create", "/a")
        for count, file in enumerate(self.saved('# swap\nset /a "größe 1"\n'), 1):
            self.out("txn", file)
            node = json.loads(self.out("get", "/a", "-o", "json"))
            self.assertEqual((node["data"], node["stat"]["version"]), ("größe 1", count))
        self.assert_refused(["txn", "-"], "standard input: line 2: ", input="\nset /a 'x'")
        failed = self.pandod.pando("txn", "-", input="get /a\n\nget /b", check=False)
        self.assertRegex(failed.stderr, r"line 3: .*NO_NODE")

    def test_no_encoding_is_guessed(self):
        file = self.folder / "saved"
        dump = self.out("dump", "/")
        for encoding in "latin-1", "utf-16-le", "utf-16-be", "utf-32":
            for words, text in ((["txn"], "create /größe"), (["load"], dump),
                                (["whoami", "--auth-file"], "digest:ann:größe")):
                with self.subTest(encoding=encoding, words=words):
                    file.write_bytes(text.replace('"/"', '"/größe"').encode(encoding))
                    done = self.pandod.pando(*words, file, check=False)
                    self.assertNotEqual(done.returncode, 0)
                    self.assertRegex(done.stderr, f"{file}: line 1.* is not UTF-8 text")
        self.assertEqual(self.out("ls", "/"), "")

    def test_a_program_gets_its_words_unchanged(self):
        words = ["[a,b]", "[]", "", "[ -f x ]", "ls", "--help"]
        printed = self.out("lock", "/l", "--", "printf", r"%s\n", *words)
        self.assertEqual(printed.splitlines(), words)

    def on_terminal(self, *words):
        ours, theirs = pty.openpty()
        with open(ours, "rb", buffering=0) as terminal:
            subprocess.run([harness.PANDO, *words], stdout=theirs, env=self.pandod.environment(),
                           check=True, timeout=harness.DEADLINE_S)
            os.write(theirs, b"end")
            shown = b""
            while not shown.endswith(b"end"):
                shown += terminal.read(4096)
            os.close(theirs)
        return shown.decode().removesuffix("end").replace("\r\n", "\n")

    def test_control_characters_do_not_reach_a_terminal(self):
        text, shown = "a\x1b[2J\x9b\nb", r"a\x1b[2J\u009b\nb"
        self.out("create", "/a\u202eb", text)
        self.assertEqual(self.on_terminal("ls"), "a\\u202eb\n")
        self.assertEqual(self.out("ls"), "a\u202eb\n")
        self.assertEqual(self.on_terminal("get", "/a\u202eb"), "a\\x1b[2J\\u009b\nb\n")
        self.assertEqual(self.out("get", "/a\u202eb"), text)

        entries = [f"x509:{text}:r", "world:anyone:ra"]
        self.out("acl", "set", "/a\u202eb", *entries)
        self.assertEqual(self.out("acl", "get", "/a\u202eb"), f"x509:{shown}:r\n{entries[1]}\n")
        self.assertIn(shown, self.out("acl", "get", "-R", "/"))
        self.assertIn(shown, self.out("acl", "set", "-n", "/a\u202eb", "world:anyone:r"))
        self.assertIn(text, self.out("acl", "get", "/a\u202eb", "-o", "raw"))
        as_json = self.out("acl", "get", "/a\u202eb", "-o", "json")
        self.assertTrue(as_json.rstrip("\n").isprintable(), as_json)
        self.assertEqual(json.loads(as_json)["acl"], entries)

        show = ["elect", "/e", "--data", text, "--", harness.PANDO, "elect", "/e", "--show"]
        self.assertTrue(self.out(*show).endswith(f"\t{shown}\n"))
        self.assertTrue(self.out(*show, "-o", "raw").endswith(f"\t{text}\n"))
        self.assertIn(shown, self.pandod.pando("get", text, check=False).stderr)


class Pipes(harness.TestCase):
    def pipe(self, text):
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        with open(writer, "wb") as file:
            file.write((BOM + text).replace("\n", "\r\n").encode())
        return reader

    def test_pem_files_from_pipes_serve_every_connection(self):
        certs = Certs(self.folder / "certs")
        server = self.server(*certs.server_flags())
        server.https = ssl._create_unverified_context()
        server.start()
        ca, certificate, key = (self.pipe((certs.folder / name).read_text())
                                for name in ("ca.crt", "client.crt", "client.key"))
        nobody = f"127.0.0.1:{harness.hold_port()}"
        done = server.pando("lock", "/l", "--endpoints", f"{nobody}, {server.endpoint},",
                            "--tls-ca", f"/dev/fd/{ca}", "--tls-cert", f"/dev/fd/{certificate}",
                            "--tls-key", "-", "--", "echo", "held",
                            pass_fds=(ca, certificate), stdin=key)
        self.assertEqual(done.stdout, "held\n")


if __name__ == "__main__":
    harness.main()
