"""make_dumps.py ARCHIVE: dumps subtrees with the `pando` in PANDO_BIN, for stored_data_test.py.

Beside the dumps is expected.json, with what the server had. The dumps of the releases before 0.6.0
were read from a server of 0.6.0. Those before 0.5.0 lack /owned, because their own servers had no
such namespaces.
"""

import json
import pathlib
import sys
import tempfile

import contents
import harness
from fixture_servers import pack, running
from harness import api

OWL = {"identity": {"scheme": "digest", "id": contents.digest("owl:night")},
       "role": "NAMESPACE_ROLE_WRITE"}


def write_subtrees(server: harness.Server) -> list[str]:
    """Returns their top nodes. A release chooses the format's version by the namespaces of a
    subtree, so one has none, one has an ordinary one, and one is owned by its members."""
    caller = api.Caller(server.ports[0], user=contents.SUPERUSER)
    contents.write_every_kind(server, "/plain")
    # A server deletes an empty container after a while.
    contents.pando(server, "rm", "/plain/lock")
    contents.pando(server, "namespace", "create", "/shared", "--max-nodes=9", "--max-bytes=1MiB",
                   "--max-sessions=7", "--max-watches=80", "--writes-per-second=1000",
                   "--write-bytes-per-second=2MiB")
    caller.ask("NamespaceService/Grant", path="/shared", member=OWL)
    contents.pando(server, "create", "/shared/key", "hidden")
    caller.ask("NamespaceService/CreateNamespace", path="/owned", members_own_top_node=True,
               members=[OWL])
    contents.pando(server, "set", "-p", "/owned/key", "hidden")
    return ["/plain", "/shared", "/owned"]


def main(archive: str) -> None:
    with tempfile.TemporaryDirectory() as name:
        top = pathlib.Path(name, "dumps")
        top.mkdir()
        with running(pathlib.Path(name), 1) as (server,):
            for path in write_subtrees(server):
                contents.pando(server, "dump", path, top / f"{path[1:]}.jsonl")
            expected = {"nodes": contents.nodes(server), "namespaces": contents.namespaces(server)}
        (top / "expected.json").write_text(json.dumps(expected))
        pack(top, archive)


if __name__ == "__main__":
    main(*sys.argv[1:])
