"""compare_rust.py OLD NEW: fails if the crate that cargo-public-api has listed in the file NEW
breaks programs that were written for the one in OLD."""

import pathlib
import re
import sys

# These breaking changes were released up to 0.3.0. They are accepted, because undoing one would
# break the programs that were written since.
RELEASED_CHANGE = re.compile(
    r"impl \S+::(Ref)?UnwindSafe for pando::(Acquire|Campaign|Discovery|Leadership|Lock|Observer"
    r"|Session|Signer|Transaction|TreeCache)"
    r"|pub struct pando::Registration\(_\)"
    r"|pub pando::v1::StatusResponse::(high_sequences|zookeeper_move): .*")
# The releases up to 0.5.0 have Rust's edition 2021, in which a returned `impl Trait` borrows only
# what its bounds name. Edition 2024 needs `use<…>` for that, so these endings are equivalent.
SAME_BORROWS = {"'static + use<>": "'static", "<Item = &str> + use<'_>": "<Item = &str>"}


def in_edition_2021(item):
    for ending, earlier in SAME_BORROWS.items():
        if item.endswith(ending):
            return item.removesuffix(ending) + earlier
    return item


old, new = (set(map(in_edition_2021, pathlib.Path(path).read_text().splitlines()))
            for path in sys.argv[1:])
removed, added = ([item for item in sorted(items) if not RELEASED_CHANGE.fullmatch(item)]
                  for items in (old - new, new - old))
# A type may gain a trait. That removes a line like `impl !Send for T`, which breaks nothing.
broken = [f"removed or changed: {item}" for item in removed if not re.match(r"impl(<.*>)? !", item)]
# A new field or variant breaks programs that list all fields or variants of a type. The exceptions
# are types that are marked as non_exhaustive, and those in `latest`, the module for messages that
# may grow.
exhaustive = {match[1] for item in old if "non_exhaustive" not in item and "::latest::" not in item
              and (match := re.search(r"\bpub (?:struct|enum) ([\w:]+)", item))}
broken += [f"added to an exhaustive type: {item}" for item in added
           if (member := re.match(r"pub (pando[\w:]*)::\w+", item)) and member[1] in exhaustive]
sys.exit("\n".join(broken) or None)
