"""The YAML reader and validation of `input_files`, with the errors of the harness."""

from pathlib import Path

from pydantic import BaseModel

from harness.common.errors import usage_error
from harness.input_files import models, reader
from harness.input_files.errors import InputError


def read_yaml(path: Path, what: str) -> object:
    """Returns the data of a YAML file; `-` reads standard input. Raises RackspanError (exit code 2)."""
    try:
        return reader.read(path, what)
    except InputError as e:
        raise usage_error(e.what, observed=e.observed, do=e.do) from None


def validated[M: BaseModel](model: type[M], data: object, *, where: str, what: str, begin: str, do: str) -> M:
    """Returns `data` as an instance of the model; see `models.validate`. Raises RackspanError (exit code 2)."""
    try:
        return models.validate(model, data, where=where, what=what, begin=begin, do=do)
    except InputError as e:
        raise usage_error(e.what, observed=e.observed, do=e.do) from None
