"""Starts an ensemble, the sample providers and two web servers, until Ctrl-C."""

import argparse
import asyncio
import contextlib
import json
import os
import pathlib
import signal
import sys
import tempfile

import pando

from provider import SAMPLES

HERE = pathlib.Path(__file__).resolve().parent
PANDO = pathlib.Path(os.environ.get("PANDO_BIN", HERE.parents[1] / "build/release/bin"), "pando")
HELP = """
Open {url}

In another terminal, try:
  export PANDO_ENDPOINTS={endpoints} PATH={bin}:$PATH
  kill {pids[news-a]}          # the news move to the next provider
  kill {pids[sights]}          # the sights are shown as old
  kill -USR1 {pids[restaurants]}    # the restaurants change their format; to mend that:
  pando set /mashup/mappings/restaurants '{{"title": "headline"}}'
  kill {pids[web-1]}          # the page moves to the other web server

Here, `kill 1` kills a server of Pando, and `start 1` starts it again. Ctrl-C stops everything."""


async def start(stack: contextlib.AsyncExitStack, ready: bytes, *command: object,
                console: bool = False) -> tuple[int, asyncio.StreamReader, str]:
    """Returns a process's pid, its output, and the line of it that has `ready`."""
    process = await asyncio.create_subprocess_exec(
        *map(str, command), stdin=None if console else asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE)

    async def stop() -> None:
        with contextlib.suppress(ProcessLookupError):
            process.terminate()
        await process.wait()

    stack.push_async_callback(stop)
    assert process.stdout
    async for line in process.stdout:
        if ready in line:
            return process.pid, process.stdout, line.decode().strip()
    raise ChildProcessError(f"{' '.join(map(str, command))} did not start")


async def main(port: int) -> None:
    task = asyncio.current_task()
    assert task
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
    endpoints = ",".join(f"127.0.0.1:{port + 10 * i}" for i in (1, 2, 3))
    os.environ["PANDO_ENDPOINTS"] = endpoints
    async with contextlib.AsyncExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="pando-mashup-"))
        _, console, _ = await start(stack, b"Ctrl-C stops", PANDO, "dev", "--dir", folder,
                                    "--base-port", port + 10, console=True)
        async with pando.aio.connect(endpoints) as session:
            setup = session.transaction()
            for name, (layer, _, _) in SAMPLES.items():
                setup.create(f"/mashup/providers/{name}",
                             json.dumps({"layer": layer, "sample": True}), create_parents=True)
                setup.create(f"/mashup/mappings/{name}", '{"title": "title"}', create_parents=True)
            await setup.commit()
        pids = {}
        programs = [["provider.py", name] for name in SAMPLES]
        programs += [["web.py", f"web-{i + 1}", str(port + i)] for i in (0, 1)]
        for program, name, *more in programs:
            pids[name], _, url = await start(stack, b"http", sys.executable, HERE / program,
                                             name, *more)
            print(f"{name:<12} pid {pids[name]:<8} {url}", flush=True)
        print(HELP.format(url=f"http://127.0.0.1:{port}", endpoints=endpoints, pids=pids,
                          bin=PANDO.parent), flush=True)
        while said := await console.read(1000):
            print(said.decode(), end="", flush=True)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=7600,
                        help="of the first web server; the 33 ports after it must be free, too")
    try:
        asyncio.run(main(parser.parse_args().port))
    except (KeyboardInterrupt, asyncio.CancelledError):
        pass
    except ChildProcessError as error:
        sys.exit(f"mashup: {error}")
