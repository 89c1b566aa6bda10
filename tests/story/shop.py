"""Runs Shop.java, the application of the story."""

import os
import pathlib
import subprocess

import harness
from apps.application import PATIENCE_S
from apps.curator import JARS
from harness.replacement import JAVA
from story.deployment import Deployment, Files

SOURCE = pathlib.Path(__file__).resolve().with_name("Shop.java")


class Shop:
    """One process of the application, whose only configuration is `files`."""

    def __init__(self, deployment: Deployment, folder: pathlib.Path, files: Files,
                 classpath: str = f"{JARS}/*") -> None:
        self.deployment = deployment
        self.folder = folder
        for name, content in files.items():
            (folder / name).touch(0o600)
            (folder / name).write_bytes(content)
        command = [*JAVA, "-Dorg.slf4j.simpleLogger.showDateTime=true", "-cp", classpath,
                   str(SOURCE)]
        with open(folder / "log", "wb") as log:
            self.process = subprocess.Popen(
                deployment.as_client(folder, command), cwd=folder,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        self.answers = harness.Lines(self.process.stdout)

    def ask(self, line: str) -> str:
        try:
            print(line, file=self.process.stdin, flush=True)
            answer = self.answers.next(PATIENCE_S)
        except (AssertionError, BrokenPipeError):
            answer = None
        assert answer, f"no answer to {line}:\n{self.log()}"
        return str(answer).strip()

    def log(self) -> str:
        """Returns the end of the log, without the frames of stack traces."""
        lines = (self.folder / "log").read_text().splitlines(keepends=True)
        return "".join(line for line in lines if not line.startswith("\tat "))[-12000:]

    def pando(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs `pando` with the application's profile. The command may fail."""
        command = [os.path.abspath(harness.PANDO), "--profile=shop.profile", *words]
        return subprocess.run(self.deployment.as_client(self.folder, command), cwd=self.folder,
                              env=harness.clean_environment(), capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)

    def stop(self) -> None:
        """Lets the application close its session."""
        assert self.process.stdin is not None
        self.process.stdin.close()
        self.process.wait(PATIENCE_S)

    def kill(self) -> None:
        with self.process:
            self.process.kill()
