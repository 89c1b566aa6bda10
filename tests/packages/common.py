"""What the tests of the client packages share. `make test-clients/install` runs them.

Each installs a client as a user would, outside the checkout, and runs its README's quick start.
"""

import os
import re
import subprocess

import harness

ROOT = harness.ROOT
# Long enough to download and compile a client's dependencies.
COMMAND_S = 1200


def code_blocks(page, language):
    """Returns the fenced blocks of `language` in a Markdown file, given relative to the root."""
    text = (ROOT / page).read_text()
    return re.findall(rf"^```{re.escape(language)}\n(.*?)^```", text, re.DOTALL | re.MULTILINE)


def quick_start(client, language=None):
    """Returns the first block of `language` (default: `client`) in clients/CLIENT/README.md."""
    return code_blocks(f"clients/{client}/README.md", language or client)[0]


def home(name):
    """Returns a setting of HOME.conf."""
    return subprocess.check_output([ROOT / "scripts/home", name], text=True).strip()


def user_environment():
    """Returns the environment without what leads into the checkout."""
    return {name: value for name, value in harness.clean_environment().items()
            if name != "PYTHONPATH"}


class PackageTest(harness.TestCase):
    """`self.folder` is an empty folder outside the checkout, which is deleted after the test."""

    def command(self, *words, cwd=None, env=None, timeout_s=COMMAND_S):
        """Runs a command in `cwd` (default: self.folder) and returns its standard output.

        `env` adds variables. If the command fails, so does the test, with all that it printed.
        """
        words = list(map(str, words))
        done = subprocess.run(words, cwd=cwd or self.folder, stdin=subprocess.DEVNULL,
                              env={**user_environment(), **(env or {})}, capture_output=True,
                              text=True, timeout=timeout_s)
        if done.returncode != 0:
            self.fail(f"{' '.join(words)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def write(self, name, text):
        """Writes a file below self.folder and returns its path."""
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def clone(self):
        """Returns a fresh clone of the checkout's HEAD, on the branch main.

        It has neither uncommitted changes nor what earlier builds have generated.
        """
        clone = self.folder / "pando"
        if not clone.exists():
            self.command("git", "init", "-q", "-b", "main", clone)
            self.command("git", "pull", "-q", "--update-shallow", ROOT, "HEAD", cwd=clone)
        return clone

    def from_clone(self, text):
        """Returns `text` with the file:// URL of clone() in the place of the repository's."""
        return text.replace(home("repository"), self.clone().as_uri())

    def against_server(self, *words, env=None, timeout_s=120, **options):
        """As command(), with PANDO_ENDPOINTS naming a new server that has no nodes."""
        folder = self.folder / f"server-{os.urandom(4).hex()}"
        folder.mkdir()
        server = harness.Server(folder)
        try:
            server.start()
            env = {**(env or {}), "PANDO_ENDPOINTS": server.endpoint}
            return self.command(*words, env=env, timeout_s=timeout_s, **options)
        finally:
            server.close()
