"""Sharing information: every server can read the values that another has stored.

sharing.py put KEY VALUE | sharing.py get KEY
"""

import os
import sys

import pando

ROOT = "/sharing"

with pando.connect(os.environ["PANDO_ENDPOINTS"]) as session:
    if sys.argv[1] == "put":
        key, value = sys.argv[2:]
        path = f"{ROOT}/{key}"
        session.create(ROOT, if_not_exists=True)
        update = session.transaction().when_exists(path).set(path, value)
        update.otherwise().create(path, value).commit()
    else:
        # A linearizable read sees every committed write, whichever server the client uses.
        print(session.get(f"{ROOT}/{sys.argv[2]}", linearizable=True).data.decode())
