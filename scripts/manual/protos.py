"""An MkDocs hook that appends every rpc, message and enum of the API to the page protos.md."""

# Only scripts/docs installs what a hook imports.
# mypy: disable-error-code="import-not-found,import-untyped"
import html
import pathlib
import re
import subprocess
from collections.abc import Iterator
from typing import Any

from google.protobuf import descriptor_pb2
from mkdocs.structure.pages import Page

PROTOS = pathlib.Path(__file__).resolve().parents[2] / "protos"
# A comment's key is the path of field numbers and indexes that leads to its descriptor.
Key = tuple[int, ...]
Comments = dict[Key, str]


def descriptors() -> Any:
    names = sorted(str(path.relative_to(PROTOS)) for path in PROTOS.glob("pando/v1/*.proto"))
    output = subprocess.check_output(
        ["protoc", "--include_source_info", "--descriptor_set_out=/dev/stdout", *names], cwd=PROTOS)
    return descriptor_pb2.FileDescriptorSet.FromString(output).file


def children(parent: Any, key: Key, field: str) -> Iterator[tuple[Any, Key]]:
    for index, child in enumerate(getattr(parent, field)):
        yield child, (*key, parent.DESCRIPTOR.fields_by_name[field].number, index)


def prose(comment: str) -> str:
    """Returns a comment as one line of Markdown, which fits a table's cell."""
    text = re.sub(r"[|*\[\\]", r"\\\g<0>", html.escape(comment.strip(), quote=False))
    text = re.sub(r"\n (Errors|Ordering|Retries):", r"<br>**\1:**", text)
    return " ".join(re.sub(r"\n\n|\n {3}(?! )", "<br>", text).split())


def link(type_name: str) -> str:
    name = type_name.removeprefix(".pando.v1.")
    return f"[{name}](#{name.replace('.', '').lower()})"


def type_of(field: Any, message: Any) -> str:
    for nested in message.nested_type:
        if nested.options.map_entry and field.type_name.endswith(f".{nested.name}"):
            return "map of " + " to ".join(type_of(part, nested) for part in nested.field)
    scalar = field.Type.Name(field.type).removeprefix("TYPE_").lower()
    name: str = link(field.type_name) if field.type_name else scalar
    if field.proto3_optional:
        return f"optional {name}"
    if field.HasField("oneof_index"):
        return f"{name}, in oneof `{message.oneof_decl[field.oneof_index].name}`"
    return f"repeated {name}" if field.label == field.LABEL_REPEATED else name


def types(parent: Any, parent_key: Key, comments: Comments, prefix: str = "") -> Iterator[str]:
    for message, key in children(parent, parent_key, "nested_type" if prefix else "message_type"):
        if message.options.map_entry:
            continue
        yield f"\n#### {prefix}{message.name}\n\n{comments[key]}\n"
        if message.field:
            yield "| Field | Type | Meaning |\n|---|---|---|"
        for field, field_key in children(message, key, "field"):
            yield f"| `{field.name}` | {type_of(field, message)} | {comments[field_key]} |"
        yield from types(message, key, comments, f"{prefix}{message.name}.")
    for enum, key in children(parent, parent_key, "enum_type"):
        yield f"\n#### {prefix}{enum.name}\n\n{comments[key]}\n\n| Value | Meaning |\n|---|---|"
        for value, value_key in children(enum, key, "value"):
            yield f"| `{value.name}` = {value.number} | {comments[value_key]} |"


def section(file: Any) -> Iterator[str]:
    comments = {tuple(location.path): prose(location.leading_comments)
                for location in file.source_code_info.location}
    yield f"\n## {pathlib.Path(file.name).name}\n\n{comments[(file.SYNTAX_FIELD_NUMBER,)]}"
    for service, service_key in children(file, (), "service"):
        for method, key in children(service, service_key, "method"):
            yield (f"\n### {service.name}/{method.name}\n\n"
                   f"Takes {'a stream of ' * method.client_streaming}{link(method.input_type)}, "
                   f"returns {'a stream of ' * method.server_streaming}{link(method.output_type)}."
                   f"\n\n{comments[key]}")
    yield "\n### Types"
    yield from types(file, (), comments)


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    if page.file.src_uri != "protos.md":
        return markdown
    return "\n".join([markdown, *(line for file in descriptors() for line in section(file))])
