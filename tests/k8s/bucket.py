"""A bucket that outlasts the namespaces of the real Kubernetes. rclone serves it from a folder."""

import socket
import subprocess

from harness import wait_until
from node import ADDRESS

PORT = 9000
# The manual has these words in the place of a bucket, a key and its secret.
NAME, KEY, SECRET = "BUCKET", "KEY", "SECRET"


class Bucket:
    endpoint = f"http://{ADDRESS}:{PORT}"
    # rclone reaches the bucket with these options.
    options = ("--config=/dev/null", "--s3-provider=Other", f"--s3-endpoint={endpoint}",
               f"--s3-access-key-id={KEY}", f"--s3-secret-access-key={SECRET}")

    def __init__(self, folder):
        self.folder = folder / "s3" / NAME
        self.folder.mkdir(parents=True)
        with open(folder / "s3.log", "wb") as log:
            self.process = subprocess.Popen(
                ["rclone", "serve", "s3", self.folder.parent, "--config=/dev/null",
                 f"--addr={ADDRESS}:{PORT}", f"--auth-key={KEY},{SECRET}"], stdout=log, stderr=log)
        wait_until(self._listens, "the bucket")

    def close(self):
        self.process.kill()
        self.process.wait()

    def _listens(self):
        with socket.socket() as probe:
            return probe.connect_ex((ADDRESS, PORT)) == 0

    def backups(self):
        """Returns the URLs of the backups, the oldest first."""
        return sorted(f"s3://{NAME}/{file.relative_to(self.folder)}"
                      for file in self.folder.rglob("*.snapshot"))
