"""Runs `pando console`, and calls it. Every call is checked against its OpenAPI file."""

import base64
import http.client
import json
import re
import subprocess
import urllib.parse

from .pando import PANDO
from .system import ROOT, free_ports
from .waiting import DEADLINE_S, Lines

OPENAPI = json.loads((ROOT / "clients/cli/console/page/openapi.json").read_text())
TYPES = {"object": dict, "array": list, "string": str, "integer": int, "boolean": bool}


def resolved(part):
    if "$ref" not in part:
        return part
    kind, name = part["$ref"].split("/")[-2:]
    return OPENAPI["components"][kind][name]


def mismatches(value, schema, where="$"):
    """Yields how `value` differs from `schema`, for the keywords that the file uses."""
    schema = resolved(schema)
    if "oneOf" in schema:
        found = [list(mismatches(value, one, where)) for one in schema["oneOf"]]
        if found.count([]) != 1:
            yield f"{where} must fit exactly one schema: {found}"
    elif type(value) is not TYPES[schema["type"]] or value not in schema.get("enum", [value]):
        yield f"{where} is {value!r}, not {schema.get('enum', schema['type'])}"
    elif isinstance(value, list):
        for item in value:
            yield from mismatches(item, schema["items"], where + "[]")
    elif isinstance(value, dict):
        yield from (f"{where} lacks {key}" for key in schema.get("required", ())
                    if key not in value)
        for key, item in value.items():
            inner = schema.get("properties", {}).get(key, schema["additionalProperties"])
            yield from mismatches(item, inner, f"{where}.{key}") if inner else [f"{where}.{key}?"]


def operation_of(method, path):
    for template, item in OPENAPI["paths"].items():
        if re.fullmatch(template.replace("/{path}", "(/.*)?").replace("{id}", ".+"), path):
            return item.get(method.lower())
    return None


def query_names(operation):
    parameters = map(resolved, operation.get("parameters", ()))
    return {parameter["name"] for parameter in parameters if parameter["in"] == "query"}


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class Reply:
    def __init__(self, response):
        self.status, self.headers, self.body = response.status, response.headers, response.read()
        is_json = self.body and self.headers["Content-Type"] == "application/json"
        self.json = json.loads(self.body) if is_json else None
        self.refusal = (self.status, self.json["reason"]) if is_json and self.status > 299 else None

    def check_against(self, operation):
        known = operation["responses"]
        described = resolved(known.get(str(self.status)) or known[f"{self.status // 100}XX"])
        if self.body:
            schema = described["content"][self.headers["Content-Type"]]["schema"]
            wrong = [] if self.json is None else list(mismatches(self.json, schema))
            assert not wrong, wrong


class Events:
    """A stream of server-sent events."""

    def __init__(self, connection):
        self.connection, self.response = connection, connection.getresponse()
        assert self.response.status == 200, self.response.read()
        assert self.response.headers["Content-Type"] == "text/event-stream"

    def next(self):
        """Returns (name, id, data) of the next event that is not progress; None at the end."""
        while True:
            fields = {}
            while line := self.response.readline().decode().rstrip("\n"):
                name, value = line.split(": ", 1)
                fields[name] = value
            if not fields:
                return None
            data = json.loads(fields["data"])
            if schema := {"change": "Event", "end": "Error"}.get(fields["event"]):
                wrong = list(mismatches(data, OPENAPI["components"]["schemas"][schema]))
                assert not wrong, wrong
            if fields["event"] != "progress":
                return fields["event"], fields.get("id"), data

    def close(self):
        self.response.close()
        self.connection.close()


class Console:
    """`https`: an ssl.SSLContext if it serves HTTPS. `host`: that of --listen, or None for none."""

    def __init__(self, environment, *flags, https=None, host="127.0.0.1"):
        self.https = https
        listen = ["--listen", f"{host}:{free_ports(1)[0]}"] if host else []
        self.process = subprocess.Popen(
            [PANDO, "console", *listen, *map(str, flags)], text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env=environment)
        self.said, lines = "", Lines(self.process.stdout)
        while "Ctrl-C" not in self.said:
            line = lines.next()
            assert line, f"the console ended:\n{self.said}"
            self.said += line
        self.url = re.search(r"Console: (\S+)", self.said)[1]
        self.port = urllib.parse.urlsplit(self.url).port

    def close(self):
        self.process.terminate()
        try:
            status = self.process.wait(DEADLINE_S)
        finally:
            self.process.kill()
            self.process.wait()
            self.process.stdout.close()
        assert status == 0, f"the console ended with {status}"

    def connect(self):
        if self.https:
            return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=DEADLINE_S,
                                               context=self.https)
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=DEADLINE_S)

    def call(self, method, target, body=None, headers=None):
        """A dict as `body` is sent as JSON."""
        url = urllib.parse.urlsplit(target)
        operation, sent = operation_of(method, url.path), body
        if isinstance(body, dict):
            sent = json.dumps(body)
        connection = self.connect()
        try:
            connection.request(method, target, sent, headers or {})
            reply = Reply(connection.getresponse())
        finally:
            connection.close()
        if operation:
            reply.check_against(operation)
        if operation and reply.status < 300:
            names = set(urllib.parse.parse_qs(url.query, keep_blank_values=True))
            assert names <= query_names(operation), names
            if isinstance(body, dict):
                schema = operation["requestBody"]["content"]["application/json"]["schema"]
                assert not list(mismatches(body, schema)), body
        return reply

    def ok(self, method, target, body=None, headers=None):
        reply = self.call(method, target, body, headers)
        assert reply.status < 300, f"{method} {target}: {reply.status} {reply.body}"
        return reply

    def get(self, target, headers=None):
        """Returns the JSON of a successful response, or else its bytes."""
        reply = self.ok("GET", target, headers=headers)
        return reply.body if reply.json is None else reply.json

    def events(self, target, headers=None):
        connection = self.connect()
        connection.request("GET", target, headers=headers or {})
        return Events(connection)
