"""Reads the files of a user's patch folder, and writes files that appear whole or not at all."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

lazy import webencodings  # A build without a patch folder needs only the standard library.

from kpatch.errors import KpatchError


def read_text(file: Path, limit_kib: int) -> str:
    """The text of a file, in which bytes that are no UTF-8 survive as surrogates. Raises KpatchError."""

    try:
        with file.open("rb") as stream:
            data = stream.read(limit_kib * 1024 + 1)
        if len(data) > limit_kib * 1024:
            limit = f"{limit_kib // 1024} MiB" if limit_kib >= 1024 else f"{limit_kib} KiB"
            raise KpatchError(f"{file} is too large", f"the limit is {limit}", "Check that it is the right file")
        return str(webencodings.decode(data, "utf-8", "surrogateescape")[0])
    except (OSError, UnicodeError) as e:
        raise KpatchError(f"cannot read {file}", str(e), "Correct or remove it") from None


def as_bytes(text: str) -> bytes:
    """The bytes of a part of what `read_text` has returned."""
    return text.encode(errors="surrogateescape")


@contextmanager
def replacing(target: Path) -> Iterator[Path]:
    """A path to write to, which replaces `target` if the block ends well."""
    aside = target.with_name(f"{target.name}.new")
    aside.unlink(missing_ok=True)
    try:
        yield aside
        aside.replace(target)
    finally:
        aside.unlink(missing_ok=True)
