"""stand_in_image.py POLICY IMAGE: replaces three real ZooKeepers by containers of the image, as a
rolling update of a compose file would. scripts/image-test runs it."""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import harness
from harness import replacement, servers


def start_container(machine, lines, stack):
    """Returns the words that run a command in the container."""
    policy, image = sys.argv[1:]
    name = subprocess.check_output(["buildah", "from", "--signature-policy", policy, image],
                                   text=True).strip()
    variables = {"ZOO_MY_ID": machine.id, "ZOO_4LW_COMMANDS_WHITELIST": "*",
                 "ZOO_SERVERS": " ".join(lines).replace(machine.host, "0.0.0.0"),
                 "ZOO_CFG_EXTRA": f"admin.serverPort={machine.admin_port} snapCount=1000",
                 "PANDO_LISTEN_CLIENT": machine.endpoint}
    run = ["buildah", "run", "-v", f"{machine.zoo_data}:/data", "-v",
           f"{machine.zoo_logs}:/datalog",
           *(f"--env={key}={value}" for key, value in variables.items()), name, "--"]
    process = stack.enter_context(subprocess.Popen(
        [*run, "sh", "-c", "echo $$; exec /docker-entrypoint.sh zkServer.sh start-foreground"],
        stdout=subprocess.PIPE, stdin=subprocess.DEVNULL))
    stack.callback(os.kill, int(process.stdout.readline()), signal.SIGTERM)
    return run


def main():
    servers.zookeeper_jars()
    replacement.enter_own_network()
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        site = stack.enter_context(replacement.Site(folder, ports_in_lines=True))
        site.start_zookeepers()
        with site.machines[0].client() as client:
            client.create("/kept", b"yes")
        for machine in reversed(site.machines):
            machine.close()
            run = start_container(machine, site.server_lines, stack)
            harness.wait_until(lambda run=run: subprocess.run(
                [*run, "zkServer.sh", "status"], capture_output=True).returncode == 0, "status")
            subprocess.run([*run, "sh", "-ec",
                            f"echo ruok | nc -w 2 127.0.0.1 {machine.ports[3]} | grep -q imok; "
                            f"echo ruok | nc -N 127.0.0.1 {machine.ports[3]} | grep -q imok; "
                            f"bin/zkServer.sh status; bin/zkCli.sh -server {machine.address} ls /; "
                            f"curl -fs --noproxy '*' 127.0.0.1:{machine.admin_port}/commands/ruok; "
                            f"wget -q --no-proxy -O- 127.0.0.1:{machine.admin_port}/commands/ruok"],
                           check=True, stdout=subprocess.DEVNULL)
        for machine in site.machines:
            with machine.client() as client:
                assert client.get("/kept")[0] == b"yes"
            assert (machine.data_dir / "identity").stat().st_uid == 1000


if __name__ == "__main__":
    main()
