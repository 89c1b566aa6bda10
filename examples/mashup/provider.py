"""provider.py NAME: a provider of invented items at real places. SIGUSR1 changes its format."""

import asyncio
import json
import os
import pathlib
import signal
import sys
from xml.sax.saxutils import escape

import pando
from aiohttp import web

PLACES = pathlib.Path(__file__).resolve().parents[2] / "build" / "mashup" / "map" / "places.json"
# By name: the layer, which of the places it covers, and its titles.
SAMPLES = {
    "news-a": ("news", slice(0, None, 8), ["New tram line opens in", "Marathon draws crowds in",
                                           "Library stays open all night in"]),
    "news-b": ("news", slice(1, None, 8), ["Jazz festival begins in", "Old bridge reopens in"]),
    "restaurants": ("restaurants", slice(2, None, 8), ["Noodle bar in", "Corner bakery in"]),
    "sights": ("sights", slice(4, None, 8), ["Clock tower of", "Botanical garden of"]),
    "real-estate": ("real-estate", slice(6, None, 8), ["Two-room flat in", "Town house in"]),
}
TEXT = "An invented sample item."


def feed(name: str, changed: bool) -> web.Response:
    layer, covered, titles = SAMPLES[name]
    items = [(f"{titles[i % len(titles)]} {place['name']}", place["lat"], place["lon"])
             for i, place in enumerate(json.loads(PLACES.read_bytes())[covered])]
    if layer != "news":
        return web.json_response({"type": "FeatureCollection", "features": [
            {"type": "Feature", "geometry": {"type": "Point", "coordinates": [lon, lat]},
             "properties": {"headline" if changed else "title": title, "summary": TEXT}}
            for title, lat, lon in items]})
    tag = "headline" if changed else "title"
    entries = "".join(f"<item><{tag}>{escape(title)}</{tag}><description>{TEXT}</description>"
                      f"<georss:point>{lat} {lon}</georss:point></item>"
                      for title, lat, lon in items)
    return web.Response(content_type="application/rss+xml", text=(
        '<rss version="2.0" xmlns:georss="http://www.georss.org/georss">'
        f"<channel><title>{name} (samples)</title>{entries}</channel></rss>"))


async def main(name: str) -> None:
    changed = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, changed.set)

    async def answer(_: web.BaseRequest) -> web.Response:
        return feed(name, changed.is_set())

    runner = web.ServerRunner(web.Server(answer))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    url = f"http://127.0.0.1:{runner.addresses[0][1]}"
    async with pando.aio.connect(os.environ["PANDO_ENDPOINTS"], session_timeout=4) as session:
        await session.register(f"/mashup/health/{name}", url)
        print(url, flush=True)
        await asyncio.Future()


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    asyncio.run(main(sys.argv[1]))
