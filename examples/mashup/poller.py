"""The work of the elected web server: polls the providers, and stores what each layer shows."""

import asyncio
import json
import logging
import re
import time
from collections.abc import Mapping

import aiohttp
import pando
from pando.aio import Leadership, Session, TreeCache

import feeds
from feeds import FeedError, Record

Nodes = Mapping[str, pando.Node]

ROUND_S = 1
# Seconds between two requests to a provider that has a URL, unless it sets "every".
EVERY_S = 300
RETRY_S = 10


async def poll_when_elected(first: Session, tree: TreeCache, name: str) -> None:
    async with aiohttp.ClientSession() as http:
        while True:
            session = await first.current()  # a new one if the last was lost
            try:
                async with session.campaign("/mashup/poller", name) as leadership:
                    await Poller(session, leadership, http).run(tree)
            except* pando.PandoError as errors:
                logging.warning("%s stopped polling, and campaigns again: %r", name, errors)
                await asyncio.sleep(ROUND_S)


def read(nodes: Nodes, path: str) -> Record:
    """Returns the JSON object in a node; an empty one if there is no node or no data."""
    try:
        value = json.loads(nodes[path].data or b"{}") if path in nodes else {}
    except (ValueError, RecursionError):
        value = None
    if not isinstance(value, dict):
        raise FeedError(f"is not set up: {path} must hold a JSON object")
    return value


def children(nodes: Nodes, path: str) -> list[str]:
    return sorted(one.rpartition("/")[2] for one in nodes if one.rpartition("/")[0] == path)


def layer_of(nodes: Nodes, provider: str) -> str:
    """A provider that names no layer has one of its own."""
    try:
        layer = str(read(nodes, f"/mashup/providers/{provider}").get("layer", ""))
    except FeedError:
        layer = ""
    return re.sub(r"[\W\U00010000-\U0010ffff]+", "-", layer.lower()).strip("-")[:40] or provider


class Poller:
    def __init__(self, session: Session, leadership: Leadership,
                 http: aiohttp.ClientSession) -> None:
        self.session, self.leadership, self.http = session, leadership, http
        # By provider: what was asked for, when, and the items or the problem.
        self.answers: dict[str, tuple[object, float, list[Record] | str]] = {}

    async def run(self, tree: TreeCache) -> None:
        """Polls each layer in a task of its own, so that a slow feed holds up no other layer."""
        polls: dict[str, asyncio.Task[None]] = {}
        async with asyncio.TaskGroup() as group:
            while self.leadership.held:
                nodes = tree.snapshot().nodes
                layers: dict[str, list[str]] = {}
                for provider in children(nodes, "/mashup/providers"):
                    layers.setdefault(layer_of(nodes, provider), []).append(provider)
                for layer, providers in layers.items():
                    if layer not in polls or polls[layer].done():
                        polls[layer] = group.create_task(self.update(nodes, layer, providers))
                for layer in set(children(nodes, "/mashup/layers")) - set(layers):
                    await (self.session.transaction().when(self.leadership.guard)
                           .delete(f"/mashup/layers/{layer}", recursive=True).commit())
                await asyncio.sleep(ROUND_S)
            for poll in polls.values():
                poll.cancel()

    async def update(self, nodes: Nodes, layer: str, providers: list[str]) -> None:
        path = f"/mashup/layers/{layer}"
        data = json.dumps(await self.poll(nodes, layer, providers), ensure_ascii=False)
        if path not in nodes or nodes[path].data != data.encode():
            # The guard refuses the write if another server has been elected meanwhile.
            await (self.session.transaction().when(self.leadership.guard)
                   .create(path, create_parents=True, if_not_exists=True).set(path, data).commit())

    async def poll(self, nodes: Nodes, layer: str, providers: list[str]) -> Record:
        """Returns the items of the first provider that works, or else the last good ones."""
        problems = []
        for provider in providers:
            try:
                items, sample = await self.items_of(nodes, provider)
            except FeedError as error:
                problems.append(feeds.clean(f"{provider} {error}.", 500))
                continue
            return {"provider": provider, "sample": sample, "problems": problems,
                    "items": items[:feeds.ITEMS_MAX], "count": len(items)}
        try:
            last = read(nodes, f"/mashup/layers/{layer}")
        except FeedError:
            last = {}
        return {"items": [], "old_since_ms": int(time.time() * 1000)} | last | {
            "problems": problems}

    async def items_of(self, nodes: Nodes, provider: str) -> tuple[list[Record], bool]:
        config = read(nodes, f"/mashup/providers/{provider}")
        mapping = read(nodes, f"/mashup/mappings/{provider}")
        health = nodes.get(f"/mashup/health/{provider}")
        url = config.get("url") or (health and health.data.decode(errors="replace"))
        if not url:
            raise FeedError("is down")
        every = config.get("every", EVERY_S if "url" in config else 0)
        if not isinstance(every, int | float):
            raise FeedError('is not set up: "every" must be a number of seconds')
        asked, at, answer = self.answers.get(provider, (None, 0.0, ""))
        wait = min(every, RETRY_S) if isinstance(answer, str) else every
        if asked != (url, mapping) or time.monotonic() - at >= wait:
            try:
                answer = await feeds.fetch(self.http, str(url), mapping)
            except FeedError as error:
                answer = str(error)
            except Exception as error:  # or this feed would stop one web server after the other
                answer = f"has changed its format: it cannot be read ({error})"
            self.answers[provider] = ((url, mapping), time.monotonic(), answer)
        if isinstance(answer, str):
            raise FeedError(answer)
        return answer, config.get("sample") is True
