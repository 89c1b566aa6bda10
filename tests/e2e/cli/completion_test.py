"""Types command lines with tabs into real shells on a terminal, and checks what they would run."""

import os
import pathlib
import pty
import select
import shutil
import subprocess
import tempfile

import harness
from harness.subtree_case import ANN, SubtreeCase

# Each has a first character of its own.
NAMES = ["a b", "b$(touch evaluated)", "c`touch evaluated`", "d'single'", 'e"double"', "f\\g",
         "g!!", "h*?[x]{1,2}", "i;&|<>#~", "j:k=l@m", "kä语", "-n"]
# Shows the words of a command line in place of running it. Completion calls the real program.
SHOW = """pando() {
  case $1 in completion | member) command pando "$@"; return ;; esac
  printf '\\2'; printf '%s\\0' "$@"; printf '\\3'
}
"""


class Shell:
    """An interactive shell on a terminal."""

    def __init__(self, command, setup, environment, folder):
        self.terminal, inner = pty.openpty()
        self.process = subprocess.Popen(["setsid", "--ctty", *command], stdin=inner, stdout=inner,
                                        stderr=inner, env=environment, cwd=folder)
        os.close(inner)
        (folder / "setup").write_text(f"{setup}\n{SHOW}\nPS1=$'\\4'\n")
        os.write(self.terminal, b". ./setup\n")
        self.read_to_prompt(b"")

    def read_to_prompt(self, after):
        shown = b""
        while after not in shown or b"\4" not in shown[shown.index(after):]:
            if not select.select([self.terminal], [], [], 30)[0]:
                raise AssertionError(f"the shell shows only {shown}")
            shown += os.read(self.terminal, 1 << 16)
        return shown

    def words(self, keys):
        os.write(self.terminal, f"pando {keys}\n".encode())
        shown = self.read_to_prompt(b"\3")
        return shown[shown.index(b"\2") + 1:shown.index(b"\3")].decode().split("\0")[:-1]

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.terminal)


class Completion(SubtreeCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in NAMES:
            cls.pandod.pando("create", "-p", f"/names/{name}/child")
        lines = [f"create /wide/item-{i:04}\n" for i in range(1001)]
        cls.pandod.pando("txn", "-", input="".join(["create /wide\n", *lines]))
        cls.pandod.pando("create", "-p", "/closed/secret")
        cls.pandod.pando("acl", "set", "/closed", "auth::r", *ANN)

    def check(self, command, setup):
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        self.assertIsNotNone(shutil.which(command[0]), f"apt-get install {command[0]}")
        (folder / "my dump.jsonl").touch()
        (folder / "credentials").write_text(ANN[1])
        unused = f"127.0.0.1:{harness.free_ports(1)[0]}"
        shell = Shell(command, setup, {
            **self.pandod.environment(), "PATH": f"{harness.BIN}:{os.environ['PATH']}",
            "PANDO_TIMEOUT": "20s", "HOME": str(folder), "TERM": "xterm", "LC_ALL": "C.UTF-8",
        }, folder)
        self.addCleanup(shell.close)

        for name in NAMES:
            for quote in ("", "'", '"'):
                # Bash closes a quote by itself.
                closing = quote if command[0] == "zsh" else ""
                with self.subTest(name=name, quote=quote):
                    self.assertEqual(shell.words(f"get {quote}/names/{name[0]}\t{closing}"),
                                     ["get", f"/names/{name}"])
            with self.subTest(below=name):
                self.assertEqual(shell.words(f"get /names/{name[0]}\t/c\t"),
                                 ["get", f"/names/{name}/child"])
        for keys, expected in (
                ("dum\t/nam\t/a\t\t", ["dump", "/names/a b/child"]),
                ("get /names/j:k=\t", ["get", "/names/j:k=l@m"]),
                ("get /wide/it\t", ["get", "/wide/it"]),
                ("get /wide/item-1\t", ["get", "/wide/item-1000"]),
                ("cp --recurs\t/wi\t /nam\t", ["cp", "--recursive", "/wide", "/names"]),
                ("rm /wi\t /nam\t", ["rm", "/wide", "/names"]),
                ("help snap\tsa\t", ["help", "snapshot", "save"]),
                ("load my\t/wi\t", ["load", "my dump.jsonl", "/wide"]),
                ("diff /wi\t my\t", ["diff", "/wide", "my dump.jsonl"]),
                ("ls -o js\t", ["ls", "-o", "json"]),
                ("leader transfer \t", ["leader", "transfer", "1"]),
                ("get /closed/s\t", ["get", "/closed/s"]),
                ("--auth-file cred\tget /closed/s\t",
                 ["--auth-file", "credentials", "get", "/closed/secret"]),
                (f"get --timeout 50ms --endpoints={unused} /wi\t",
                 ["get", "--timeout", "50ms", f"--endpoints={unused}", "/wi"])):
            with self.subTest(keys):
                self.assertEqual(shell.words(keys), expected)
        self.assertFalse((folder / "evaluated").exists())

    def test_bash(self):
        self.check(["bash", "--norc", "-i"], "source <(pando completion bash)")

    def test_zsh(self):
        # As a package installs it.
        self.check(["zsh", "-f", "-i"], "pando completion zsh >_pando; fpath=($PWD $fpath)\n"
                   "autoload compinit; compinit -u -D; bindkey -e")


if __name__ == "__main__":
    harness.main()
