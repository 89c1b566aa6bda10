"""Reads which parts of a client import which others, so that check-graph can refuse a cycle."""

import ast
import pathlib
import re

Graph = dict[str, set[str]]


def python_imports(package: pathlib.Path) -> Graph:
    """Returns the imports of each module, including those in functions and those only for types."""
    files = {".".join(file.relative_to(package.parent).with_suffix("").parts): file
             for file in package.rglob("*.py")}
    graph: Graph = {name.removesuffix(".__init__"): set() for name in files}
    for name, file in files.items():
        used = graph[name.removesuffix(".__init__")]
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.Import):
                used.update(alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                parents = name.split(".")[:-node.level] if node.level else []
                source = ".".join(filter(None, [*parents, node.module]))
                for alias in node.names:
                    submodule = f"{source}.{alias.name}"
                    used.add(submodule if submodule in graph else source)
    return graph


def rust_imports(sources: pathlib.Path) -> Graph:
    """Returns the imports of each module. A name that lib.rs exports stands for its own module."""
    exports = re.findall(r"pub use (\w+)::([^;]+);", (sources / "lib.rs").read_text())
    module_of = {name: module for module, names in exports for name in re.findall(r"\w+", names)}
    graph: Graph = {}
    for file in sources.glob("*.rs"):
        code = re.sub(r"//.*", "", file.read_text())
        paths = " ".join(re.findall(r"\b(?:crate|super)::(\{[^;]*\}|\w+)", code))
        used = {module_of.get(name, name) for name in re.findall(r"\w+", paths)}
        graph[file.stem] = used - {file.stem}
    return graph


def folder_includes(root: pathlib.Path) -> Graph:
    """Returns, for each folder of C++ files, the other folders whose headers it includes."""
    graph: Graph = {}
    for file in [*root.glob("*/*.h"), *root.glob("*/*.cc")]:
        used = set(re.findall(rf'#include "{root.name}/(\w+)/', file.read_text()))
        graph.setdefault(file.parent.name, set()).update(used - {file.parent.name})
    return graph
