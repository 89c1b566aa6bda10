"""The profiles of tests/conformance/profiles.py."""

from __future__ import annotations

import asyncio
import re
import traceback

import pytest
from ensemble import Ensemble

import pando


def test_profile(ensemble: Ensemble) -> None:
    table = ensemble.profiles("profiles")
    for one in table["usable"]:
        with pando.connect(profile=one["path"], connect_timeout=60) as session:
            assert session.get(one["node"])
    for one in table["unusable"]:
        with pytest.raises(ValueError, match=re.escape(one["says"][0])) as refused:
            pando.connect(profile=one["path"])
        assert all(part in str(refused.value) for part in one["says"]), refused.value
        shown = "".join(traceback.format_exception(refused.value))
        assert not any(secret in shown for secret in table["secrets"]), shown
    for path in table["distrusting"]:
        with pytest.raises(pando.UnavailableError):
            asyncio.run(pando.aio.connect(profile=path, connect_timeout=0.5))

    path = table["renewable"]
    for identities in ["digest:bob:b"], []:
        other = pando.connect(profile=path, identities=identities, connect_timeout=60)
        with other, pytest.raises(pando.PermissionDeniedError):
            other.get("/private")
    options = pando.Options(
        profile=path, session_timeout=60, connect_timeout=60, operation_timeout=60
    )
    with pando.Session(options) as session:
        ensemble.profiles("reissue")
        assert session.get("/renewed")
    ensemble.profiles("downgrade")
    assert callable(options.identities)
    with pytest.raises(ValueError, match="tls has changed"):
        options.identities()
