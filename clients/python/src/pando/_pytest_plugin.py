"""The fixture that pytest finds through the package's entry point."""

from collections.abc import Iterator

import pytest

from pando.testing import TestServer


@pytest.fixture
def pando_server() -> Iterator[TestServer]:
    """A real Pando server with an empty tree, for this test alone."""
    with TestServer() as server:
        yield server
