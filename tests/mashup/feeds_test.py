"""Tests how the mash-up reads feeds."""

import json
import unittest

import feeds

POINT = {"type": "Point", "coordinates": [13.4, 52.5]}
ITEM = {"title": "Café", "text": "", "link": "", "lat": 52.5, "lon": 13.4}
NAMESPACES = ('xmlns:georss="http://www.georss.org/georss" xmlns:gml="http://www.opengis.net/gml" '
              'xmlns:geo="http://www.w3.org/2003/01/geo/wgs84_pos#"')


def geojson(*properties, geometry=POINT):
    features = [{"type": "Feature", "geometry": geometry, "properties": one} for one in properties]
    return json.dumps({"type": "FeatureCollection", "features": features}, ensure_ascii=False)


def rss(item):
    return f'<rss version="2.0" {NAMESPACES}><channel><item>{item}</item></channel></rss>'


def atom(entry):
    return f'<feed xmlns="http://www.w3.org/2005/Atom" {NAMESPACES}><entry>{entry}</entry></feed>'


class Feeds(unittest.TestCase):
    def test_forms_of_one_item(self):
        point = "<georss:point>52.5 13.4</georss:point>"
        texts = [
            geojson({"name": "Café"}, {"name": None}, None),
            geojson({"title": "Café"}, geometry={"coordinates": [[[13.4, 52.5, 7], [0, 0, 7]]]}),
            geojson({"title": "Café", "lat": "52.5", "lon": "13.4"}, geometry=None),
            rss(f"<title>Caf&#233;</title>{point}"),
            rss("<title>Café</title><geo:lat>52.5</geo:lat><geo:long>13.4</geo:long>"),
            rss("<title>Café</title><georss:where><gml:Point><gml:pos>52.5 13.4</gml:pos>"
                "</gml:Point></georss:where>"),
            atom(f"<title>Café</title>{point}"),
            atom(f'<title type="html">&lt;b>Caf&lt;/b>&amp;eacute;</title>{point}'),
            atom('<title type="xhtml"><div xmlns="http://www.w3.org/1999/xhtml"><b>Caf</b>é</div>'
                 f"</title>{point}")]
        for text in texts:
            for encoding, declared in (("utf-8", None), ("utf-8-sig", None), ("utf-16", None),
                                       ("latin-1", "ISO-8859-1"), ("latin-1", None),
                                       ("mac-roman", "macintosh"), ("utf-8-sig", "ISO-8859-1")):
                with self.subTest(text=text, encoding=encoding, declared=declared):
                    self.assertEqual(feeds.parse(text.encode(encoding), {}, declared), [ITEM])

    def test_a_title_of_type_text_keeps_its_brackets(self):
        body = atom("<title>&lt;b> &amp;amp;</title><georss:point>52.5 13.4</georss:point>")
        self.assertEqual(feeds.parse(body.encode(), {})[0]["title"], "<b> &amp;")

    def test_a_broken_feature_is_left_out(self):
        named = {"properties": {"title": "broken"}}
        geometries = ["POINT (13.4 52.5)", [1, 2], *(
            {"coordinates": wrong} for wrong in (5, "13.4,52.5", {"a": 1}, [], [[]], [1]))]
        for broken in (None, 1, {"geometry": POINT, "properties": ["a"]},
                       *(named | {"geometry": one} for one in geometries)):
            with self.subTest(broken):
                feed = json.loads(geojson({"title": "Café"}))
                feed["features"].insert(0, broken)
                self.assertEqual(feeds.parse(json.dumps(feed).encode(), {}), [ITEM])

    def test_mapping_reaches_nested_fields(self):
        body = geojson({"tags": {"label": "Café"}}).encode()
        self.assertEqual(feeds.parse(body, {"title": "tags.label"}), [ITEM])

    def test_problems_name_their_cause(self):
        cases = [(geojson({"headline": "a"}), {}, 'no item has "title". Its fields are headline'),
                 (geojson({"title": "a"}), {"text": "body"}, 'no item has "body"'),
                 (geojson({"title": "a"}), {"titel": "title"}, "wrong mapping"),
                 (geojson({"title": "a"}, geometry=None), {}, 'no item has "lat"'),
                 (geojson({"title": "a", "lat": "NaN"}), {}, "valid position"),
                 (geojson({"title": "a"})[:-9], {}, "no valid GeoJSON"),
                 ('{"type": "FeatureCollection", "features": 1}', {}, "no valid GeoJSON"),
                 ('{"type": "FeatureCollection", "features": [1]}', {}, 'no item has "title"'),
                 ("<html><body>Moved</body></html>", {}, "neither"), ("", {}, "neither"),
                 (__file__, {}, "neither")]
        for text, mapping, says in cases:
            with self.subTest(text), self.assertRaisesRegex(feeds.FeedError, says):
                feeds.parse(text.encode(), mapping)

    def test_the_largest_result_fits_into_a_node(self):
        long = "\U0001f600" * 1000
        body = geojson({"title": long, "summary": long, "link": "http://" + long[:493]}).encode()
        items = feeds.parse(body, {}) * feeds.ITEMS_MAX
        self.assertTrue(items[0]["link"])
        self.assertLess(len(json.dumps(items, ensure_ascii=False).encode()), 900 << 10)
