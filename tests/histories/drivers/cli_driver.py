"""Drives the CLI with the commands of ../README.md. Its argument is the program `pando`."""

import dataclasses
import json
import re
import signal
import subprocess
import sys
import threading
from collections.abc import Iterable, Iterator

# Like most jobs, this is a script whose work is done by another program. That program works, by
# echoing each line, until its input ends.
JOB = ["sh", "-c", 'echo "$PANDO_FENCING_TOKEN $PANDO_OWNERSHIP_PATH"; cat; true']
REASONS_BY_STATUS = {1: "REFUSED", 69: "NO_SERVER", 75: "TIMEOUT"}
# These errors are the CLI's own, and name no reason.
REASONS_BY_PHRASE = {"the lock or leadership is lost": "SESSION_EXPIRED",
                     "a compare is false": "COMPARE_FAILED",
                     "a proxy may lack a route for it": "NO_SERVER"}


class Failure(Exception):
    """A status other than 0. Its arguments are the words of the answer."""


def reason_of(status: int, message: str) -> str:
    if status < 0 or status > 128:
        return signal.Signals(abs(status) % 128).name
    if status == 1 and (named := re.findall(r"\(([A-Z_]{6,})\)", message)):
        return str(named[-1])
    for phrase, reason in REASONS_BY_PHRASE.items():
        if status == 1 and phrase in message:
            return reason
    return REASONS_BY_STATUS.get(status, f"STATUS_{status}")


class Command:
    """A running `pando`."""

    def __init__(self, session: str, *words: str) -> None:
        self.process = subprocess.Popen(
            [sys.argv[1], "--endpoints", endpoints[session], *words], bufsize=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        assert self.process.stdin and self.process.stdout
        self.input, self.output = self.process.stdin, self.process.stdout

    def finish(self, text: str = "") -> str:
        """Ends its input after `text`, and returns the rest of its output."""
        output, errors = self.process.communicate(text.encode())
        if status := self.process.returncode:
            message = errors.decode()
            raise Failure(reason_of(status, message), str(status == 75).lower(), message)
        return output.decode()

    def lines(self) -> Iterator[bytes]:
        yield from iter(self.output.readline, b"")
        self.finish()


@dataclasses.dataclass
class Job:
    command: Command
    token: str
    ownership_path: str

    def works(self) -> bool:
        try:
            self.command.input.write(b"\n")
        except BrokenPipeError:
            return False
        return bool(self.command.output.readline())


endpoints: dict[str, str] = {}  # by the id of the command `connect`
jobs: dict[str, Job] = {}  # by the id of the command `lock` or `campaign`
printing = threading.Lock()


def say(*words: object) -> None:
    with printing:
        print(" ".join(map(str, words)).replace("\n", " "), flush=True)


def token_in(line: str | bytes) -> list[str]:
    leader = json.loads(line)["leader"]
    return [leader["fencing_token"]] if leader else []


def run(call: str, command: str, target: str, path: str = "", argument: str = "") -> Iterable[str]:
    match command:
        case "connect":
            endpoints[call] = target
        case "put":
            Command(target, "set", "--create", path, call).finish()
        case "get":
            return [Command(target, "get", path).finish()]
        case "take":
            output = Command(target, "-o", "json", "txn", "-").finish(f"get {path}\nrm {path}\n")
            return [json.loads(output)["results"][0].get("data") or ""]
        case "list":
            return Command(target, "ls", path).finish().split()
        case "leader":
            return token_in(Command(target, "-o", "json", "elect", path, "--show").finish())
        case "lock" | "campaign":
            wait = ["--wait", f"{argument}ms"] if argument else []
            holder = Command(target, "lock" if command == "lock" else "elect", path,
                             "--data", call, *wait, "--", *JOB)
            jobs[call] = Job(holder, *next(holder.lines()).decode().split())
            return [jobs[call].token]
        case "guarded":
            guard = f"create-revision {jobs[argument].ownership_path} = {jobs[argument].token}"
            Command(target, "txn", "-").finish(f"compare {guard}\nset {path} {call}\n")
        case "held":
            return [str(jobs[target].works()).lower()]
        case "release":
            jobs[target].command.finish()
        case "signal":
            jobs[target].command.process.send_signal(signal.Signals[path])
        case "watch":
            watch = Command(target, "-o", "json", "watch", "-r", "--from", argument, path)
            for event in map(json.loads, watch.lines()):
                say(call, "event", event["revision"], f"{event['path']}={event.get('data') or ''}")
        case "observe":
            for line in Command(target, "-o", "json", "elect", path, "--observe").lines():
                say(call, "event", *token_in(line))
        case _:
            raise ValueError(f"there is no command {command}")
    return []


def answer(call: str, *words: str) -> None:
    try:
        say(call, "ok", *run(call, *words))
    except Failure as failure:
        say(call, "error", *failure.args)
    except Exception as error:
        say(call, "error", "EXCEPTION", "true", repr(error))


if __name__ == "__main__":
    for line in sys.stdin:
        threading.Thread(target=answer, args=line.split(), daemon=True).start()
