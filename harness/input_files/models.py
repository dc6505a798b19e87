"""The base class of input models, and validation with errors that name the file, the line and the cause."""

import typing
from collections.abc import Iterator, Sequence
from types import NoneType, UnionType
from typing import Any, Literal

from pydantic import BaseModel, BeforeValidator, ConfigDict, ValidationError, ValidationInfo, field_validator

from harness.input_files.errors import InputError, InvalidValue, quoted, unknown
from harness.input_files.located import place_of
from harness.input_files.values import as_number, as_text

_REPORTED = 10  # problems in one error
_MAPPING, _LIST = "keys with values", "a list"
# The expected value for each type of pydantic's errors, filled in from the error's context.
_EXPECTED = {
    "dict_type": _MAPPING,
    "model_type": _MAPPING,
    "list_type": _LIST,
    "tuple_type": _LIST,
    "string_type": "text",
    "string_too_short": "text that is not empty",
    "string_pattern_mismatch": "text that matches {pattern}",
    "int_type": "a whole number",
    "int_from_float": "a whole number",
    "float_type": "a number",
    "finite_number": "a finite number",
    "bool_type": "true or false",
    "bool_parsing": "true or false",
    "literal_error": "{expected}",
    "greater_than": "more than {gt:,.10g}",
    "greater_than_equal": "at least {ge:,.10g}",
    "less_than_equal": "at most {le:,.10g}",
    "too_short": "a list of {min_length} or more",
    "too_long": "a list of {max_length} or fewer",
}


class Strict(BaseModel):
    """An immutable model that rejects unknown keys and reads each scalar as the type of its field."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    @field_validator("*", mode="before")
    @classmethod
    def _as_declared_type(cls, value: object, info: ValidationInfo) -> object:
        field = cls.model_fields[str(info.field_name)]
        return value if _converts_itself(field.metadata) else _converted(value, field.annotation, ())


def _converts_itself(metadata: Sequence[object]) -> bool:
    return any(isinstance(item, BeforeValidator) for item in metadata)


def _converted(value: Any, annotation: Any, path: tuple[str | int, ...]) -> object:
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    if value is None:
        return None
    if origin is typing.Annotated:
        return value if _converts_itself(arguments) else _converted(value, arguments[0], path)
    if origin in (typing.Union, UnionType):
        kinds = [kind for kind in arguments if kind is not NoneType]
        return _converted(value, kinds[0], path) if len(kinds) == 1 else value
    if origin is Literal:
        return next((word for word in arguments if str(word).lower() == str(value).lower()), value)
    if origin is dict and isinstance(value, dict):
        return {as_text(key): _converted(item, arguments[1], (*path, key)) for key, item in value.items()}
    if origin in (list, tuple) and isinstance(value, list | tuple | str | int | float):
        items = value if isinstance(value, list | tuple) else [value]  # `leaders: a` is a list of one
        return [_converted(item, arguments[0], (*path, number)) for number, item in enumerate(items)]
    if annotation in (int, float):
        try:
            return as_number(value)
        except ValueError as e:
            raise InvalidValue(path, str(e)) from None
    return as_text(value) if annotation is str else value


def validate[M: BaseModel](model: type[M], data: object, *, where: str, what: str, begin: str, do: str) -> M:
    """Returns `data` as an instance of the model. Raises InputError that lists the problems with their lines.

    `where` names the source and `what` the kind of input. `begin` is the advice for data that is not a mapping, and
    `do` the advice for any other problem.
    """
    if not isinstance(data, dict):
        found = "a list" if isinstance(data, list) else f"the value {quoted(data)}"
        observed = "it is empty" if data is None else f"line 1: {found} where keys and values are expected"
        raise InputError(f"{where} is not a valid {what}", observed=observed, do=begin)
    try:
        return model.model_validate(data)
    except ValidationError as e:
        errors = [error for error in e.errors(include_url=False) if not _follows_from_invalid_items(error)]
    problems = [_line(data, _path(error), where) + problem(model, error) for error in errors[:_REPORTED]]
    if len(errors) > _REPORTED:
        problems.append(f"and {len(errors) - _REPORTED} more")
    raise InputError(f"{where} is not valid", observed="; ".join(problems), do=do)


def _follows_from_invalid_items(error: Any) -> bool:
    """Pydantic counts only the valid items of a tuple, and may then report it as too short."""
    return bool(error["type"] == "too_short" and len(error["input"]) >= error["ctx"]["min_length"])


def _line(data: object, path: Sequence[str | int], where: str) -> str:
    place = place_of(data, path)
    if place is None:
        return ""
    return f"line {place.line}: " if place.file == where else f"{place.file}, line {place.line}: "


def _path(error: Any) -> list[str | int]:
    cause = error.get("ctx", {}).get("error")
    return [*error["loc"], *(cause.path if isinstance(cause, InvalidValue) else ())]


def problem(root: type[BaseModel], error: Any) -> str:
    """Returns one of pydantic's errors as `path: cause`."""
    path = [str(part)[:80] for part in _path(error)]
    if error["type"] == "extra_forbidden":
        *path, key = path
        cause = unknown(key, list(_model_at(root, path).model_fields), "key")
    elif error["type"] == "missing":
        cause = "this key is required"
    elif error["type"] == "value_error":
        cause = str(error["msg"]).removeprefix("Value error, ")
    else:
        found = "null" if error["input"] is None else quoted(error["input"])
        expected = _EXPECTED.get(error["type"])
        cause = f"expected {expected.format(**error.get('ctx', {}))}" if expected else str(error["msg"])
        cause += f", not {found}"
    return f"{'.'.join(path)}: {cause}" if path else cause


def _model_at(model: type[BaseModel], path: Sequence[str]) -> type[BaseModel]:
    """Returns the model at a path. Keys of mappings and indexes of lists stay in the same model."""
    for part in path:
        field = model.model_fields.get(part)
        if field is not None:
            model = next(_models(field.annotation), model)
    return model


def _models(annotation: Any) -> Iterator[type[BaseModel]]:
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        yield annotation
    for inner in typing.get_args(annotation):
        yield from _models(inner)
