"""bitnami_image.py POLICY IMAGE: runs the stand-in for Bitnami's image as Bitnami's chart does, in
the place of three real ZooKeepers, and then as `docker run` does. scripts/image-test runs it."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import harness
from harness import replacement, servers
from harness.certs import Certs

HEALTHCHECK = "ZOO_HC_TIMEOUT=20 /opt/bitnami/scripts/zookeeper/healthcheck.sh"
USERS = {"ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "app", "ZOO_SERVER_PASSWORDS": "secret",
         "ZOO_CLIENT_USER": "app", "ZOO_CLIENT_PASSWORD": "secret",
         "ZOO_4LW_COMMANDS_WHITELIST": "srvr, mntr, ruok"}


class Container:
    """`volumes` maps paths in the container to folders. Without `user`, it has the image's."""

    def __init__(self, variables, volumes, user=None):
        policy, image = sys.argv[1:]
        name = subprocess.check_output(["buildah", "from", "--signature-policy", policy, image],
                                       text=True).strip()
        self.words = ["buildah", "run", *([f"--user={user}"] if user else []),
                      *(f"--volume={folder}:{path}" for path, folder in volumes.items()),
                      *(f"--env={key}={value}" for key, value in variables.items()), name, "--",
                      "bash", "-ec"]

    @contextlib.contextmanager
    def running(self, command):
        with subprocess.Popen([*self.words, f"echo $$; exec {command}"], stdout=subprocess.PIPE,
                              stdin=subprocess.DEVNULL) as process:
            pid = int(process.stdout.readline())
            try:
                harness.wait_until(lambda: process.poll() is not None or self.passes(HEALTHCHECK),
                                   "the probe")
                assert process.poll() is None, "the container has ended"
                yield
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGTERM)
        assert process.returncode == 0, f"exit status {process.returncode} on TERM"

    def passes(self, script):
        return subprocess.run([*self.words, script], capture_output=True).returncode == 0

    def run(self, script):
        return subprocess.check_output([*self.words, script], text=True)


def give_to_pod(*folders):
    """Does what the chart's fsGroup and its user have done to the volumes."""
    for folder in folders:
        folder.mkdir(exist_ok=True)
        subprocess.run(["chown", "-R", "1001:1001", folder], check=True)


def roll_out(folder, stack):
    site = stack.enter_context(replacement.Site(folder, ports_in_lines=True))
    site.start_zookeepers()
    with site.machines[0].client() as client:
        client.create("/kept", b"yes")
    members = "".join(f"{one.host}:{one.ports[1]}:{one.election_port}::{one.id} "
                      for one in site.machines)
    for machine in reversed(site.machines):
        machine.close()
        volumes = {"/bitnami/zookeeper/data": machine.zoo_data, "/datalog": machine.zoo_logs,
                   "/opt/bitnami/zookeeper/conf": machine.folder / "conf"}
        give_to_pod(*volumes.values())
        pod = Container(USERS | {
            "ZOO_SERVER_ID": machine.id, "ZOO_SERVERS": members, "ZOO_DATA_LOG_DIR": "/datalog",
            "ZOO_PORT_NUMBER": machine.ports[3], "ZOO_ADMIN_SERVER_PORT_NUMBER": machine.admin_port,
            "ZOO_LOG_LEVEL": "ERROR", "ZOOKEEPER_PORT": "tcp://10.0.0.7:2181",
            "PANDO_LISTEN_CLIENT": machine.endpoint}, volumes, user="1001:1001")
        stack.enter_context(pod.running("/entrypoint.sh /run.sh"))
        harness.wait_until(lambda pod=pod: pod.passes("zkServer.sh status"), "status")
        pod.run(f"""cd /opt/bitnami/zookeeper
            bin/zkServer.sh status
            bin/zkCli.sh -server localhost:{machine.ports[3]} ls /
            echo ruok | timeout 20 nc -w 20 -q 1 localhost {machine.ports[3]} | grep imok
            curl -s --noproxy '*' localhost:{machine.admin_port}/commands/ruok | grep null
            pgrep -f from-zookeeper""")
    for machine in site.machines:
        machine.wait(machine.serves, "serving")
    assert pod.run(f"zkCli.sh -server {machine.address} ls /") == "[kept, zookeeper]\n"


def start_new_server(folder, user, uid):
    """Starts the image's own command, with its default ports, and with TLS as the chart has it."""
    config = json.loads(subprocess.check_output(["buildah", "inspect", "--type=image",
                                                 sys.argv[2]]))["OCIv1"]["config"]
    certs = Certs(folder / "certs", "127.0.0.1")
    certs.pkcs12("server", "secret")
    give_to_pod(certs.folder)
    subprocess.run(["chmod", "-R", "a+rwX", certs.folder], check=True)
    container = Container(USERS | {
        "ZOO_TLS_CLIENT_ENABLE": "true", "ZOO_TLS_CLIENT_KEYSTORE_FILE": "/certs/server.p12",
        "ZOO_TLS_CLIENT_KEYSTORE_PASSWORD": "secret", "ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD": "other",
        "ZOO_TLS_CLIENT_TRUSTSTORE_FILE": "/certs/ca.jks"}, {"/certs": certs.folder}, user)
    container.run("keytool -import -file /certs/ca.crt -keystore /certs/ca.jks -storepass other")
    with container.running(" ".join(config["Entrypoint"] + config["Cmd"])):
        harness.wait_until(lambda: container.passes(
            "zkCli.sh ls / | grep zookeeper && test ! -e /bitnami/zookeeper/data/initial-*"),
            "the ACL")
        assert container.run("stat -c %u /bitnami/zookeeper/data/pando/identity") == f"{uid}\n"
        assert not container.passes("ZOOCFGDIR=/ zkCli.sh ls /"), "/ is open without a user"
        container.run("echo ruok | openssl s_client -quiet -crlf -connect localhost:3181 "
                      "-cert /certs/client.crt -key /certs/client.key 2>&1 | grep imok")


def main():
    servers.zookeeper_jars()
    replacement.enter_own_network()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        with contextlib.ExitStack() as stack:
            roll_out(folder, stack)
        for user, uid in (None, 1001), ("0:0", 1000):
            (folder / str(uid)).mkdir()
            start_new_server(folder / str(uid), user, uid)


if __name__ == "__main__":
    main()
