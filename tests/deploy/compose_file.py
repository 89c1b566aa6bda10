"""compose_file.py POLICY IMAGE: runs the services of compose.yaml from the image, each with its own
address and host name. scripts/image-test runs it in an empty network namespace."""

import contextlib
import http.client
import os
import signal
import subprocess
import sys
import tempfile

import yaml

import harness

SERVICES = yaml.safe_load((harness.ROOT / "compose.yaml").read_text())["services"]
ADDRESSES = {name: f"10.8.0.{number}" for number, name in enumerate(SERVICES, 2)}
BRIDGE = "link add lan type bridge\naddress add 10.8.0.1/24 dev lan\nlink set lan up"
PLUG_IN = """
ip link add eth0 type veth peer name "$1" netns "$PPID"
nsenter --net --target="$PPID" ip link set "$1" master lan up
ip address add "$2/24" dev eth0
ip link set eth0 up
ip link set lo up
shift 2
exec "$@"
"""


def start(name, stack, volumes):
    policy, image = sys.argv[1:]
    service = SERVICES[name]
    container = subprocess.check_output(
        ["buildah", "from", "--signature-policy", policy,
         *(f"--add-host={host}:{address}" for host, address in ADDRESSES.items()), image],
        text=True).strip()
    options = [f"--env={key}={value}" for key, value in service["environment"].items()]
    for volume in service.get("volumes", ()):
        volume_name, target = volume.split(":", 1)
        if volume_name not in volumes:
            volumes[volume_name] = stack.enter_context(tempfile.TemporaryDirectory())
            os.chown(volumes[volume_name], 65532, 0)
        options.append(f"--volume={volumes[volume_name]}:{target}")
    words = [*service.get("entrypoint", ["pando-entrypoint"]),
             *(word.replace("$$", "$") for word in service.get("command", ()))]
    process = stack.enter_context(subprocess.Popen(
        ["unshare", "--net", "sh", "-ec", PLUG_IN, "sh", name, ADDRESSES[name],
         "buildah", "run", *options, container, "--",
         "sh", "-c", 'echo $$; exec "$@"', "sh", *words],
        stdout=subprocess.PIPE, stdin=subprocess.DEVNULL))
    pid = int(process.stdout.readline())
    stack.callback(lambda: process.poll() is None and os.kill(pid, signal.SIGTERM))


def writes_through_the_console():
    published, port = SERVICES["console"]["ports"][0].rsplit(":", 1)
    console = http.client.HTTPConnection(ADDRESSES["console"], int(port), timeout=30)
    with contextlib.closing(console), contextlib.suppress(ConnectionError):
        console.request("PUT", "/v1/nodes/greeting", "hello", {"Host": published})
        return console.getresponse().status in (200, 201)
    return False


def main():
    (build,) = (service["build"] for service in SERVICES.values() if "build" in service)
    assert build["args"] == {"OPTIMIZE": "no"}, "The quick start must compile only once."
    subprocess.run(["ip", "-batch", "-"], input=BRIDGE, text=True, check=True)
    with contextlib.ExitStack() as stack:
        # Start in reverse order, to check that the console may be up before any server.
        volumes = {}
        for name in reversed(SERVICES):
            start(name, stack, volumes)
        harness.wait_until(writes_through_the_console, "a write through the console")
        for name in SERVICES.keys() - {"console", "bootstrap"}:
            read = subprocess.check_output(
                [harness.PANDO, f"--endpoints={ADDRESSES[name]}:7400", "--timeout=30s", "-oraw",
                 "get", "--linearizable", "/greeting"], env=harness.clean_environment())
            assert read == b"hello", read


if __name__ == "__main__":
    main()
