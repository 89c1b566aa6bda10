"""Fetches a GeoRSS or GeoJSON feed, and maps its fields to those that the page shows."""

import asyncio
import html
import io
import json
import re
from typing import Any

import aiohttp
import feedparser  # type: ignore[import-untyped]

Record = dict[str, Any]

TIMEOUT_S = 10
FEED_BYTES_MAX = 10 << 20
# These keep a result below the 1 MiB of a node.
ITEMS_MAX = 200
CHARACTERS_MAX = {"title": 150, "text": 300, "link": 500}
USUAL_FIELDS = {"title": ["title", "name"], "text": ["summary", "description"],
                "link": ["link", "url"], "lat": ["lat", "geo_lat"], "lon": ["lon", "geo_long"]}


class FeedError(Exception):
    """Why a provider is of no use at the moment, as the rest of a sentence about it."""


async def fetch(http: aiohttp.ClientSession, url: str, mapping: Record) -> list[Record]:
    body = bytearray()
    try:
        async with http.get(url, timeout=aiohttp.ClientTimeout(TIMEOUT_S)) as response:
            if not response.ok:
                raise FeedError(f"answers with HTTP status {response.status}")
            async for chunk in response.content.iter_any():
                body += chunk
                if len(body) > FEED_BYTES_MAX:
                    raise FeedError(f"sends more than {FEED_BYTES_MAX >> 20} MiB")
    except (aiohttp.InvalidURL, aiohttp.NonHttpUrlClientError, ValueError):
        raise FeedError("has no valid http or https URL") from None
    except (aiohttp.ClientError, TimeoutError):
        raise FeedError("does not answer") from None
    return await asyncio.to_thread(parse, bytes(body), mapping, response.charset)


def parse(body: bytes, mapping: Record, charset: str | None = None) -> list[Record]:
    """Returns the items that have a title and a position. `mapping` names the feed's fields."""
    for ours, theirs in mapping.items():
        if ours not in USUAL_FIELDS or not isinstance(theirs, str):
            raise FeedError(f"has a wrong mapping: give names for {', '.join(USUAL_FIELDS)}")
    if (encoding := json.detect_encoding(body)) != "utf-8":  # a BOM counts more than the header
        body, charset = body.decode(encoding, "replace").encode(), "utf-8"
    body = body.lstrip()
    records = (from_geojson if body.startswith((b"{", b"[")) else from_georss)(body, charset)
    if not records:
        return []
    present = sorted({name for record in records for name in record})
    fields = {ours: next((name for name in usual if name in present), "")
              for ours, usual in USUAL_FIELDS.items()} | mapping
    for ours in ("title", "lat", "lon", *mapping):
        if fields[ours] not in present:
            raise FeedError(f"has changed its format: no item has \"{fields[ours] or ours}\". Its "
                            f"fields are {clean(', '.join(present), 300)}. Set its mapping")
    items = [item for record in records if (item := to_item(record, fields))]
    if not items:
        raise FeedError("has changed its format: no item has a title and a valid position")
    return items


def from_geojson(body: bytes, charset: str | None) -> list[Record]:
    try:  # first as UTF-8, which servers often mislabel and other texts hardly ever resemble
        text = body.decode()
    except UnicodeDecodeError:
        text = body.decode(charset or "cp1252", "replace")
    try:
        top = json.loads(text)
        features = [top] if top["type"] == "Feature" else top["features"]
        return [position(one.get("geometry")) | flatten(as_record(one.get("properties")))
                for one in map(as_record, features)]
    except (ValueError, LookupError, TypeError):
        raise FeedError("has changed its format: it sends no valid GeoJSON") from None


def from_georss(body: bytes, charset: str | None) -> list[Record]:
    headers = {"content-type": f"application/xml; charset={charset}"} if charset else None
    # The page never takes text for HTML, so there is nothing to sanitize.
    feed = feedparser.parse(io.BytesIO(body), response_headers=headers,
                            sanitize_html=False, resolve_relative_uris=False)
    if not feed.get("version") or (feed.bozo and not feed.entries):
        raise FeedError("has changed its format: it sends neither GeoRSS nor GeoJSON")
    return [position(entry.get("where")) | {
        name: plain(value) if "html" in entry.get(f"{name}_detail", {}).get("type", "") else value
        for name, value in entry.items() if isinstance(value, str)} for entry in feed.entries]


def plain(markup: str) -> str:
    spaced = re.sub(r"(?i)</?(br|p|div|li|td|th|h\d)\b[^<>]*>", " ", markup)
    return html.unescape(re.sub(r"</?[a-zA-Z][^<>]*>", "", spaced))


def as_record(value: object) -> Record:
    return value if isinstance(value, dict) else {}


def position(geometry: object) -> Record:
    """Returns the first point of a geometry, or nothing if it has none."""
    point = as_record(geometry).get("coordinates")
    while isinstance(point, list | tuple) and len(point) > 0:
        if not isinstance(point[0], list | tuple):
            return dict(zip(("lon", "lat"), point, strict=False))
        point = point[0]
    return {}


def flatten(properties: Record, prefix: str = "") -> Record:
    """Turns {"a": {"b": 1}} into {"a.b": 1}."""
    flat: Record = {}
    for name, value in properties.items():
        if isinstance(value, dict):
            flat |= flatten(value, f"{prefix}{name}.")
        elif value is not None:
            flat[prefix + name] = value
    return flat


def to_item(record: Record, fields: dict[str, str]) -> Record | None:
    item: Record = {ours: clean(record.get(fields[ours], ""), size)
                    for ours, size in CHARACTERS_MAX.items()}
    if not re.match(r"https?://", item["link"], re.IGNORECASE) or item["link"].endswith("…"):
        item["link"] = ""
    try:
        lat, lon = float(record[fields["lat"]]), float(record[fields["lon"]])
    except (KeyError, TypeError, ValueError, OverflowError):
        return None
    valid = item["title"] and abs(lat) <= 90 and abs(lon) <= 180
    return item | {"lat": lat, "lon": lon} if valid else None


def clean(value: object, size: int) -> str:
    text = re.sub(r"[\s\0-\x1f\ud800-\udfff]+", " ", str(value)).strip()
    return text if len(text) <= size else text[:size - 1] + "…"
