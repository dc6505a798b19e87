"""Finds the methods of a test source that an edit can affect, so that a long class need not run whole."""

import re

# Kafka indents the members of a class by two spaces in Scala, and by four in Java.
_INDENTS = {".scala": "  ", ".java": "    "}
_DECLARATION = {
    ".scala": re.compile(r"  (?:[a-z][\w\[\]]* )*def (\w+)"),
    ".java": re.compile(r"    \w[^=(\n]* (\w+)\("),
}
_IGNORED = re.compile(r"^(?:import .*|\s*(?://|/?\*).*|\s*)\n", re.MULTILINE)
_AFFECTS_ALL = re.compile(r"@(?:Before|After|Override)|\boverride ")


def changed_methods(old: str, new: str, suffix: str) -> set[str] | None:
    """The methods that differ, and those that call them. None if the edit may affect any test of the class."""
    (old_rest, old_methods), (new_rest, new_methods) = _split(old, suffix), _split(new, suffix)
    if old_rest != new_rest:
        return None
    found = {name for name in old_methods | new_methods if old_methods.get(name) != new_methods.get(name)}
    ahead = set(found)
    while ahead:
        calls = re.compile(rf"\b(?:{'|'.join(ahead)})\b")
        texts = [methods.get(name, "") for name in ahead for methods in (old_methods, new_methods)]
        if calls.search(new_rest) or any(map(_AFFECTS_ALL.search, texts)):
            return None
        ahead = {name for name, text in new_methods.items() if calls.search(text)} - found
        found |= ahead
    return found & new_methods.keys()


def _split(source: str, suffix: str) -> tuple[str, dict[str, str]]:
    """The text outside the methods, and the text of each method with its annotations."""
    indent = _INDENTS[suffix]
    rest, methods = "", dict[str, str]()
    annotations = ""
    # A member starts at a line with exactly that indentation, unless the line only closes something.
    for member in re.split(rf"(?m)^(?={indent}[\w@]|[\w@}}])", _IGNORED.sub("", source)):
        if declaration := _DECLARATION[suffix].match(member):
            methods[declaration[1]] = methods.get(declaration[1], "") + annotations + member
        elif member.startswith(f"{indent}@") and not re.search(r"\b(?:def|val|var|void) |;", member):
            annotations += member
            continue
        else:
            rest += annotations + member
        annotations = ""
    return rest, methods
