"""A server with a superuser, which all tests of a class share through namespaces of their own."""

import base64
import hashlib
import pathlib
import tempfile
import unittest

import harness
from harness import api

SUPER = "root:top"
OPERATOR = "oper:ator"


def digest(user):
    """Returns the id of the digest identity of "name:password"."""
    hashed = base64.b64encode(hashlib.sha1(user.encode()).digest()).decode()
    return f"{user.partition(':')[0]}:{hashed}"


def identity(user):
    return {"scheme": "digest", "id": digest(user)}


ADMINISTRATORS = ("--super-digest", digest(SUPER), "--admin-identity", f"digest:{digest(OPERATOR)}")


class SharedServerTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.audit_log = folder / "audit.log"
        cls.server = harness.Server(folder, *ADMINISTRATORS, "--audit-log", str(cls.audit_log))
        cls.addClassCleanup(cls.server.close)
        cls.server.start()
        cls.nobody = api.Caller(cls.server.ports[0])
        cls.super = cls.nobody.but(user=SUPER)
        cls.operator = cls.nobody.but(user=OPERATOR)
        harness.wait_until(lambda: cls.nobody.call("NamespaceService/GetRoot").reason == "OK",
                           "the newest version of the state machine")

    def namespace(self, path, user, **limits):
        """Creates a namespace, and returns a caller that may write there."""
        self.operator.ask("NamespaceService/CreateNamespace", path=path, limits=limits)
        return self.grant(path, user, "WRITE")

    def grant(self, path, user, role):
        self.operator.ask("NamespaceService/Grant", path=path,
                          member={"identity": identity(user), "role": f"NAMESPACE_ROLE_{role}"})
        return self.nobody.but(user=user)

    def wait_for_places(self, name, count):
        harness.wait_until(
            lambda: len(self.super.ask("TreeService/List", path=name).get("entries", [])) == count,
            f"{count} places in {name}")
