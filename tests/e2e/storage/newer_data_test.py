"""Data of a newer release is refused and left as it is, rather than repaired as if damaged."""

import contextlib
import ctypes
import struct

import harness

# It supports one more version of the state machine. tests/cluster builds it.
PANDOD_NEXT = harness.BIN / "pandod_next"


def xxh3(data):
    function = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    function.argtypes, function.restype = (ctypes.c_char_p, ctypes.c_size_t), ctypes.c_uint64
    return function(data, len(data))


def names_in(folder):
    return sorted(path.name for path in folder.iterdir())


class NewerData(harness.TestCase):
    def assert_refuses_to_start(self, server):
        before = names_in(server.data_dir)
        status, output = server.run_to_end()
        self.assertEqual(status, 1, output)
        self.assertIn("newer", output)
        self.assertEqual(names_in(server.data_dir), before)

    def assert_refuses_to_restore(self, server, backup):
        restored = self.folder / "restored"
        done = server.pando("snapshot", "restore", backup, "--data-dir", restored, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("newer", done.stderr)
        self.assertFalse((restored / "identity").exists())

    def test_a_newer_state_machine(self):
        ensemble = self.enterContext(contextlib.closing(harness.Ensemble(self.folder)))
        for server in ensemble.servers.values():
            server.pandod = str(PANDOD_NEXT)
        server, backup = ensemble.start().followers()[0], self.folder / "backup"
        server.pando("create", "/kept", "data")
        server.pando("snapshot", "save", backup)
        self.assert_refuses_to_restore(server, backup)
        server.stop()
        server.pandod = harness.PANDOD
        self.assert_refuses_to_start(server)
        server.pandod = str(PANDOD_NEXT)
        self.assertEqual(server.start().pando("get", "/kept").stdout, "data")

    def test_a_newer_layout_of_the_data_directory(self):
        ensemble = self.enterContext(contextlib.closing(harness.Ensemble(self.folder))).start()
        server = ensemble.followers()[0]
        server.stop()
        identity = server.data_dir / "identity"
        lines = identity.read_bytes().replace(b"data dir 1", b"data dir 2").split(b"checksum")[0]
        identity.write_bytes(lines + b"checksum %016x\n" % xxh3(lines))
        self.assert_refuses_to_start(server)

    def test_a_newer_format_of_backups(self):
        server, backup = self.server().start(), self.folder / "backup"
        server.pando("snapshot", "save", backup)
        saved = backup.read_bytes()
        header = saved[:8] + struct.pack("<I", 2) + saved[12:48]
        backup.write_bytes(header + struct.pack("<Q", xxh3(header)) + saved[56:])
        self.assert_refuses_to_restore(server, backup)


if __name__ == "__main__":
    harness.main()
