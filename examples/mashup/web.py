"""web.py NAME PORT: a web server. It shows what is in Pando, and polls while it is elected."""

import asyncio
import contextlib
import json
import os
import pathlib
import signal
import sys

import pando
from aiohttp import web

import poller
from feeds import FeedError, Record

PAGE = pathlib.Path(__file__).resolve().parent / "page"
MAP = PAGE.parents[2] / "build" / "mashup" / "map"
HEARTBEAT_S = 2


def state_of(tree: pando.aio.TreeCache) -> Record:
    nodes = tree.snapshot().nodes
    layers: dict[str, Record] = {}
    for name in poller.children(nodes, "/mashup/layers"):
        with contextlib.suppress(FeedError):  # the poller writes it again
            layer = poller.read(nodes, f"/mashup/layers/{name}")
            layers[name] = {"items": [], "problems": []} | layer
    servers = [nodes[f"/mashup/web/{name}"].data.decode()
               for name in poller.children(nodes, "/mashup/web")]
    candidates = [nodes[f"/mashup/poller/{name}"]
                  for name in poller.children(nodes, "/mashup/poller")]
    leader = min(candidates, key=lambda node: node.create_revision, default=None)
    return {"layers": layers, "servers": servers, "poller": leader and leader.data.decode()}


async def main(name: str, port: int) -> None:
    async with pando.aio.connect(os.environ["PANDO_ENDPOINTS"], session_timeout=4) as session:
        tree = await session.cache("/mashup")

        async def events(request: web.Request) -> web.StreamResponse:
            """Sends the state, and again after each change. The page may be another server's."""
            response = web.StreamResponse(headers={"Content-Type": "text/event-stream",
                                                   "Access-Control-Allow-Origin": "*"})
            changed = asyncio.Event()
            changed.set()
            with contextlib.suppress(ConnectionError):
                await response.prepare(request)
                async with tree.listen(lambda _: changed.set()):
                    while True:
                        # Without a change, the message still shows that this server is alive.
                        state = state_of(tree) | {"server": name} if changed.is_set() else {}
                        changed.clear()
                        state["stale"] = tree.stale
                        await response.write(f"data: {json.dumps(state)}\n\n".encode())
                        with contextlib.suppress(TimeoutError):
                            await asyncio.wait_for(changed.wait(), HEARTBEAT_S)
            return response

        async def index(_: web.Request) -> web.FileResponse:
            return web.FileResponse(PAGE / "index.html")

        app = web.Application()
        app.add_routes([web.get("/", index), web.get("/events", events),
                        web.static("/page", PAGE), web.static("/map", MAP)])
        runner = web.AppRunner(app)
        await runner.setup()
        await web.TCPSite(runner, "127.0.0.1", port).start()
        url = f"http://127.0.0.1:{port}"
        await session.register(f"/mashup/web/{name}", url)
        print(url, flush=True)
        await poller.poll_when_elected(session, tree, name)


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    asyncio.run(main(sys.argv[1], int(sys.argv[2])))
