"""An MkDocs hook that ranks answers for users above internals in the search."""

from typing import Any

# Weights by the beginning of a page's path. Other pages have 1.
WEIGHTS = {
    ("production", "disaster-recovery"): 1.5,
    # These have long tables, in which nearly every word occurs.
    ("cli-reference", "configuration", "metrics"): 0.5,
    ("protos", "source/CHANGELOG", "source/CONTRIBUTING", "source/examples/"): 0.3,
    ("ARCHITECTURE", "protocols", "simulation", "performance", "formats/", "decisions/",
     "source/tests/", "source/services/"): 0.05,
}


def on_page_markdown(markdown: str, page: Any, **_: object) -> str:
    for prefixes, weight in WEIGHTS.items():
        if page.file.src_uri.startswith(prefixes):
            page.meta.setdefault("search", {})["boost"] = weight
    return markdown
