"""A server whose state differs from the majority's stops, and the others go on."""

import contextlib
import pathlib

import harness

STORED, FAULTY = b"a value that only this test has", b"A value that only this test has"
# The members compare their digests once in this many revisions.
DIGEST_INTERVAL = 10_000
# Sanitizers reserve larger ranges for themselves.
RANGE_BYTES_MAX = 1 << 28


def flip_bit_in_memory(server):
    """Changes every copy of STORED in the server's memory. Returns how many there were."""
    process = pathlib.Path(f"/proc/{server.process.pid}")
    copies = 0
    with open(process / "mem", "r+b", buffering=0) as memory:
        for line in (process / "maps").read_text().splitlines():
            addresses, permissions = line.split()[:2]
            start, end = (int(address, 16) for address in addresses.split("-"))
            if permissions != "rw-p" or end - start > RANGE_BYTES_MAX:
                continue
            # The server may have unmapped the range meanwhile.
            with contextlib.suppress(OSError):
                memory.seek(start)
                content, offset = memory.read(end - start), -1
                while (offset := content.find(STORED, offset + 1)) >= 0:
                    memory.seek(start + offset)
                    memory.write(FAULTY)
                    copies += 1
    return copies


class Divergence(harness.TestCase):
    def test_a_follower_with_faulty_memory_stops_and_does_not_start_again(self):
        ensemble = self.enterContext(contextlib.closing(harness.Ensemble(self.folder))).start()
        leader, faulty = ensemble.leader(), ensemble.followers()[0]
        faulty.pando("create", "/node", STORED.decode())
        # The node must be on disk first, or the flip would also damage a write that is under way.
        faulty.stop()
        faulty.start()
        self.assertGreater(flip_bit_in_memory(faulty), 0)
        self.assertEqual(faulty.pando("get", "/node", text=False).stdout, FAULTY)

        # This write computes the node's new record from the faulty one.
        leader.pando("acl", "set", "/node", "world:anyone:ra")

        harness.bench(leader.endpoint, "set", "--nodes=10", "--warmup=0s", "--duration=120s",
                      f"--operations={DIGEST_INTERVAL}")
        harness.wait_until(lambda: faulty.process.poll() is not None, "the server's exit")
        self.assertEqual(faulty.stop(), 65, faulty.log())
        status, output = faulty.run_to_end()
        self.assertNotEqual(status, 0)
        self.assertIn("must not be used again", output)
        leader.pando("create", "/afterwards")
        self.assertEqual(leader.pando("get", "/node", text=False).stdout, STORED)


if __name__ == "__main__":
    harness.main()
