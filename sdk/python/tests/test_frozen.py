"""The public names and signatures of the previous release still exist. Additions are allowed, and make golden records them."""

import ast
import os
from collections.abc import Iterator

from world import ROOT

import madang

FILE = ROOT / "internal/test/frozen/testdata/python.txt"
SOURCE = ROOT / "sdk/python/src/madang"
REASON = " ## "  # follows a row that no longer holds


def definitions(pattern: str) -> Iterator[tuple[str, ast.stmt]]:
    for path in SOURCE.glob(pattern):
        for node in ast.parse(path.read_text()).body:
            match node:
                case ast.ClassDef(name=name) | ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
                    yield name, node
                case ast.Assign(targets=[ast.Name(id=name)]):
                    yield name, node


PRIVATE = dict(definitions("_*.py"))


def function_rows(place: str, node: ast.FunctionDef | ast.AsyncFunctionDef) -> Iterator[str]:
    args = node.args
    if "overload" in map(ast.unparse, node.decorator_list):  # of call, whose first argument is the name
        place += ast.unparse(args.posonlyargs.pop().annotation).removeprefix("Literal")
    positional = [arg for arg in args.posonlyargs + args.args if arg.arg != "self"]
    defaults = [None] * (len(positional) - len(args.defaults)) + args.defaults + args.kw_defaults
    params = list(zip(positional + args.kwonlyargs, defaults, strict=True))
    kind = ["async"] * isinstance(node, ast.AsyncFunctionDef) + [ast.unparse(d) for d in node.decorator_list]
    required = sorted(arg.arg for arg, default in params if not default)
    yield f"{place} = {' '.join([*kind, 'def'])}({', '.join(required)}) -> {ast.unparse(node.returns)}"
    for arg, default in params:
        where = positional.index(arg) + 1 if arg in positional else "keyword"
        yield f"{place} {where} = {ast.unparse(arg)}" + (f" = {ast.unparse(default)}" if default else "")
    yield from (f"{place} by name = {arg.arg}" for arg in args.args if arg in positional)  # It is not positional-only.
    for stars, arg in (("*", args.vararg), ("**", args.kwarg)):
        if arg:
            yield f"{place} {stars} = {ast.unparse(arg.annotation)}"


def class_rows(place: str, node: ast.ClassDef) -> Iterator[str]:
    for base in map(ast.unparse, node.bases):
        if base in PRIVATE and base not in madang.__all__:
            yield from class_rows(place, PRIVATE[base])
        elif base != "ABC":
            yield f"{place} extends = {base}"
    for option in node.keywords:
        yield f"{place} option = {ast.unparse(option)}"
    fields = [member for member in node.body if isinstance(member, ast.AnnAssign)]
    for position, field in enumerate(fields, 1):  # the position counts in the constructor of a dataclass
        yield f"{place} field{f' {position}' if node.decorator_list else ''} = {ast.unparse(field)}"
    for member in ast.walk(node):
        match member:
            case ast.Attribute(value=ast.Name(id="self"), attr=name, ctx=ast.Store()) if name[0] != "_":
                yield f"{place} attribute = {name}"
    for member in node.body:
        match member:
            case ast.Assign(targets=[ast.Name(id=name)]) if name[0] != "_":
                yield f"{place} attribute = {name}"
            case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name) if name[0] != "_" or name[-2:] == "__":
                if f"{place}.{name}" != "Room.__init__":  # only Chat makes a room
                    yield from function_rows(f"{place}.{name}", member)


def rows_of(place: str, node: ast.stmt) -> Iterator[str]:
    match node:
        case ast.ClassDef():
            yield from class_rows(place, node)
        case ast.FunctionDef() | ast.AsyncFunctionDef():
            yield from function_rows(place, node)
        case ast.Assign(value=ast.Call(func=ast.Name(id="TypedDict"), args=[_, ast.Dict(keys=keys, values=values)])):
            yield f"{place} = TypedDict"
            yield from (f"{place} {key.value} = {ast.unparse(value)}" for key, value in zip(keys, values, strict=True))
        case ast.Assign(value=value):
            yield f"{place} = {ast.unparse(value)}"


def public_rows() -> set[str]:
    rows = {f"exports = {name}" for name in madang.__all__ if hasattr(madang, name)}
    for name in [*madang.__all__, "Envelope", "StreamEnvelope", "File", "Issuer", "Status", "Tokens"]:  # in signatures
        rows.update(rows_of(name, PRIVATE[name]))
    for name, node in definitions("types.py"):
        rows.update(rows_of(f"types.{name}", node))
    return rows


def test_names_and_signatures_are_frozen() -> None:
    rows, frozen = public_rows(), FILE.read_text().splitlines()
    if "MADANG_GOLDEN" in os.environ:
        frozen = sorted([*frozen, *rows - {row.partition(REASON)[0] for row in frozen}])
        FILE.write_text("\n".join(frozen) + "\n")
    assert frozen
    gone = [row for row in frozen if REASON not in row and row not in rows]
    assert gone == [], "Programs depend on these rows. Keep the old form, and make new parameters optional."
