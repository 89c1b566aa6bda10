"""System management: a configuration that services follow.

configuration.py set KEY=VALUE…  changes all keys in one transaction
configuration.py follow          prints the configuration and every change
"""

import os
import sys

import pando

ROOT = "/configuration"


def change(session: pando.Session, settings: list[str]) -> None:
    transaction = session.transaction()
    for setting in settings:
        key, value = setting.split("=", 1)
        path = f"{ROOT}/{key}"
        transaction.create(path, create_parents=True, if_not_exists=True).set(path, value)
    transaction.commit()


def follow(session: pando.Session) -> None:
    # A service reads its settings with cache.get(), which never shows half a transaction.
    with session.cache(ROOT) as cache:
        for change in cache.changes(initial=True):
            if change.new is not None and change.new.has_data:
                print(change.name, "=", change.new.data.decode(), flush=True)


with pando.connect(os.environ["PANDO_ENDPOINTS"]) as session:
    if sys.argv[1] == "set":
        change(session, sys.argv[2:])
    else:
        follow(session)
