"""Drives the Python package with the commands of ../README.md."""

import sys
import threading
from collections.abc import Iterable
from typing import Any

import pando

objects: dict[str, Any] = {}  # by the id of the command that made them
printing = threading.Lock()


def say(*words: object) -> None:
    with printing:
        print(" ".join(map(str, words)).replace("\n", " "), flush=True)


def run(call: str, command: str, target: str, path: str = "", argument: str = "") -> Iterable[Any]:
    on: Any = objects.get(target)
    match command:
        case "connect":
            objects[call] = pando.connect(target)
        case "put":
            on.put(path, call)
        case "get":
            return [on.get(path).data.decode()]
        case "take":
            return [on.transaction().get(path).delete(path).commit().results[0].get.data.decode()]
        case "list":
            return [entry.name for entry in on.children(path)]
        case "leader":
            leader = on.leader(path)
            return [leader.fencing_token] if leader else []
        case "lock" | "campaign":
            acquire = on.lock if command == "lock" else on.campaign
            held = acquire(path, data=call, timeout=int(argument) / 1000 if argument else None)
            objects[call] = held
            return [held.fencing_token]
        case "guarded":
            on.transaction().when(objects[argument].guard).set(path, call).commit()
        case "held":
            return [str(on.held).lower()]
        case "release":
            on.release()
        case "cache":
            objects[call] = on.cache(path)
        case "snapshot":
            stale, snapshot = on.stale, on.snapshot()
            return [str(stale).lower(), snapshot.revision,
                    *(f"{node.path}={node.data.decode()}" for node in snapshot.nodes.values())]
        case "watch":
            for event in on.watch(pando.watch_subtree(path), start_revision=int(argument)):
                say(call, "event", event.revision, f"{event.path}={event.data.decode()}")
        case "observe":
            for leader in on.observe(path):
                say(call, "event", *([leader.fencing_token] if leader else []))
        case _:
            raise ValueError(f"there is no command {command}")
    return []


def answer(call: str, *words: str) -> None:
    try:
        say(call, "ok", *run(call, *words))
    except pando.PandoError as error:
        say(call, "error", error.reason or "NO_SERVER", str(error.maybe_applied).lower(), error)
    except Exception as error:
        say(call, "error", "EXCEPTION", "true", repr(error))


if __name__ == "__main__":
    for line in sys.stdin:
        threading.Thread(target=answer, args=line.split(), daemon=True).start()
