"""What programs see of pandod and pando: options, metrics, routes and output.

`interface.py FILE` records it, of the programs in PANDO_BIN, for interface_test.py.
"""

import json
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

import contents
import harness
from fixture_servers import running, unpack

# Commands on the data of a fixture, whose output is the same each time.
READS = ["ls /app/old", "ls -l /app/old/values", "ls -R /app/old/jobs", "tree /app/old --depth 2",
         "get /app/old/values/größe-木", "get /app/old/values/null", "get /app/old/values/empty",
         "stat /app/old/members/a", "acl get -R /app/old/private", "whoami", "health",
         "acl set -n -R /app/old/jobs world:anyone:r", "lock --show /app/old/lock",
         "snapshot inspect backup/backup.snapshot", "acl digest owl",
         "get /missing", "create /app", "rm /app", "set --if-version 9 /app x", "get relative",
         "no-such-command", "get --no-such-option /", "lock /lock -- sh -c 'exit 7'"]
# Commands whose output has numbers that differ between runs. @ is the output format.
VARYING = ["create -p /@/a data", "create -s /@/job-", "set /@/a changed", "txn -",
           "acl set /@/a world:anyone:cdrwa", "rm /@/a", "rm -r /@", "status", "member ls",
           "session ls", "snapshot save @.snapshot",
           "snapshot restore @.snapshot --data-dir restored-@",
           "export /app/old/jobs exported-@", "import exported-@ /imported-@",
           "elect /election -- sh -c 'echo $PANDO_OWNERSHIP_PATH $PANDO_FENCING_TOKEN'"]
INPUTS = {"acl digest owl": "night",
          "txn -": "compare version /@/a = 1\nthen create /@/b x\nthen get /@/a\nelse rm /@/a\n"}
# These work, although --help does not list them.
UNLISTED_COMMANDS = ["certs", "member check-voters", "member role", "member plan-start"]
UNLISTED_FLAGS = ["--backup", "--backup-tree", "--backup-complete", "--restore", "--restore-above",
                  "--store-interval", "--wal-segment-bytes", "--snapshot-interval",
                  "--hold-upgrades"]
ROUTES = ["/", "/healthz", "/readyz", "/readyz?verbose", "/metrics", "/commands", "/no-such-route"]


def options(*command):
    """{"pando acl set": its options, their defaults, and the variables that its help names}."""
    text = harness.help_of(*command)
    # TYPE=X gives a default, but FLAG=VALUE only shows the form of an argument.
    listed = re.findall(r"^  (-[\w,-]+)(?: (?!FLAG=VALUE)\S+?=(\S+))?", text, re.M)
    names = [name for spellings, _ in listed for name in spellings.split(",")]
    # The fixtures have the form ID=HOST:PORT,… as a default, with one character for the dots.
    names += [f"{name}={default.replace('...', '…')}" for name, default in listed if default]
    names += re.findall(r"\bPANDO_[A-Z_]+[A-Z]\b", text)
    found = {" ".join([pathlib.Path(command[0]).name, *command[1:]]): sorted(set(names))}
    for section in re.findall(r"^[A-Z].*ommands:\n((?:  .*\n)+)", text, re.M):
        for name in re.findall(r"^  ([a-z-]+)", section, re.M):
            found |= options(*command, name)
    return found


def unlisted_flags():
    """Those of UNLISTED_FLAGS that pandod knows: it says of these that they need a value."""
    return [flag for flag in UNLISTED_FLAGS if f"{flag} has no value" in subprocess.run(
        [harness.PANDOD, flag, "--id=1"], capture_output=True, text=True,
        env=harness.clean_environment()).stderr]


def all_options():
    found = options(harness.PANDOD) | options(harness.PANDO)
    found["pandod"] += unlisted_flags()
    for command in UNLISTED_COMMANDS:
        if f"pando {command}" in harness.help_of(harness.PANDO, *command.split()):
            found |= options(harness.PANDO, *command.split())
    return found


def metrics(servers):
    """{name: its type and the names of its labels}."""
    text = "".join(server.http("/metrics")[1] for server in servers)
    found = {}
    for name, kind in re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M):
        labels = " ".join(re.findall(rf"^{name}(?:_count)?{{(.*)}}", text, re.M))
        found[name] = {"type": kind, "labels": dict.fromkeys(re.findall(r'(\w+)="', labels), True)}
    return found


def routes(server):
    """{path: its status, and the keys of its JSON}."""
    found = {path: {"status": server.http(path)[0]} for path in ROUTES}
    for path in re.findall(r'href="(.*?)"', server.http("/commands")[1]):
        status, body = server.http(path)
        found[path] = {"status": status, "keys": dict.fromkeys(json.loads(body), True)}
    return found


def parsed(text, form):
    """A list of JSON values, or of lines that are lists of cells."""
    if form == "json" and text.startswith(("{", "[")):
        values = []
        while text := text.lstrip():
            value, end = json.JSONDecoder().raw_decode(text)
            values.append(value)
            text = text[end:]
        return values
    return [dict(enumerate(re.split(r"\t" if form == "raw" else r"  +", line.strip(" "))))
            for line in text.splitlines()]


def output(server, folder):
    """{command line: its exit status, its output, and the reason of its error}."""
    found = {}
    for form in ("table", "json", "raw"):
        for line in READS + VARYING:
            done = contents.pando(server, "-o", form, *shlex.split(line.replace("@", form)),
                                  input=INPUTS.get(line, "").replace("@", form), cwd=folder,
                                  check=False)
            text = done.stdout
            if line in VARYING:
                text = re.sub(r"\b[0-9a-f]{16}\b|\d+(\.\d+)*( (KiB|B)\b)?", "0", text)
            found[f"-o {form} {line}"] = {
                "status": done.returncode, "output": parsed(text, form),
                "reasons": re.findall(r"\(([A-Z_]+)\)", done.stderr)}
    return found


def describe():
    found = {"options": {command: dict.fromkeys(names, True) for command, names in
                         all_options().items()}}
    with tempfile.TemporaryDirectory() as name:
        folder = unpack("format-1.tar.xz", pathlib.Path(name))
        with running(folder / "single-clean", 1, zookeeper_words="*") as (server,):
            found |= {"output": output(server, folder), "routes": routes(server)}
        with running(folder / "ensemble-clean", 3) as servers:
            contents.pando(servers[0], "create", "/counted")
            # Some series appear with the first heartbeats, or with the next sample.
            late = ("pando_raft_follower_lag_entries", "pando_peer_round_trip_seconds",
                    "pando_connections")
            harness.wait_until(lambda: all(metrics(servers).get(name, {}).get("labels")
                                           for name in late), "the metrics of the peers")
            found["metrics"] = metrics(servers)
    return json.loads(json.dumps(found))


def record(file):
    """One line for each command, metric and route."""
    parts = [f'"{part}": {{\n' + ",\n".join(
        f"{json.dumps(name, ensure_ascii=False)}: {json.dumps(value, ensure_ascii=False)}"
        for name, value in entries.items()) + "}" for part, entries in describe().items()]
    with open(file, "x") as out:
        out.write("{" + ",\n".join(parts) + "}\n")


if __name__ == "__main__":
    record(*sys.argv[1:])
