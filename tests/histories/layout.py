"""The nodes of the workload."""

from history import FIXED_CHILDREN

JOBS = "/jobs"
CONFIG = "/config"
OPEN = "/config/open"
REGISTER = "/config/open/register"  # The clients write it.
TICK = "/config/open/tick"  # The operator writes it, in one transaction with SECRET.
SECRET = "/config/secret"  # Its ACL shuts the drivers out whenever its acl_version is odd.
GUARDED = "/guarded"
LOCK = "/locks/shared"
ELECTION = "/elections/shared"
# The names of the children that never change, by list. One list is beyond the default page of
# 1,000, and one beyond the largest page of 10,000.
LISTS = {f"/lists/{count}": [f"m{number:05}" for number in range(count)]
         for count in (2_500, 10_500)}


def moving_child(tick: int, previous: str) -> str:
    """Returns the next name of the child that jumps between a list's first and last page."""
    return f"{'z' if previous.startswith('a') else 'a'}{tick}"


def abridged(path: str, names: list[str]) -> list[str]:
    """Replaces the children that never change by one word, if all are there and in order."""
    fixed = LISTS[path]
    first = names.index(fixed[0]) if fixed[0] in names else 0
    end = first + len(fixed)
    return [*names[:first], FIXED_CHILDREN, *names[end:]] if names[first:end] == fixed else names
