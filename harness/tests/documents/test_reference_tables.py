"""The settings, metrics, protocol numbers and tool fields on the reference pages match the broker's sources."""

import re

import yaml

from harness.common.paths import project_root
from harness.tests.support.markdown_pages import code_blocks, read, table_rows

_SOURCES = project_root() / "kafka-patch" / "src" / "main"
_TAGS = {
    "kafka.cluster:type=Partition": ", topic=t, partition=0",
    "kafka.server:type=ProduceAcks": ", acks=all",
    "kafka.log:type=LogManager": ', logDirectory="/data"',
}
_ATTRIBUTES = {"Gauge": "Value", "Meter": "Count", "Histogram": "99thPercentile", "Timer": "99thPercentile"}


def _java(pattern: str = "*") -> dict[str, str]:
    """Rackspan's own sources by class name."""
    return {file.stem: file.read_text(encoding="utf-8") for file in _SOURCES.rglob(f"{pattern}.java")}


def _added_by_patches() -> str:
    """The added lines of all patches, in the order of the series."""
    series = re.findall(r"^[\w-]+\.patch", read("kafka-patch/patches/series"), re.MULTILINE)
    lines = (line for patch in series for line in read(f"kafka-patch/patches/{patch}").splitlines())
    return "\n".join(line[1:] for line in lines if line.startswith("+"))


def _evaluate(expression: str, source: str) -> str:
    """A literal, or the literal that a chain of constants in the source leads to."""
    while re.fullmatch(r"(\w+\.)?[A-Z][A-Z_]+", expression):
        values = re.findall(rf"\b{expression.rpartition('.')[2]} =\s+([\w.\"]+);", source)
        assert values, f"no constant {expression}"
        expression = values[0]
    return expression.strip('"') or "empty"


def test_settings_have_their_type_and_default() -> None:
    source = _added_by_patches()
    defined = re.findall(r"\.define\((TopicConfig\.\w+), (\w+), ([\w.\"]+),", source)
    # A later patch may replace a definition.
    expected = {_evaluate(name, source): [kind.lower(), _evaluate(default, source)] for name, kind, default in defined}
    documented = {row[0]: row[1:3] for row in table_rows(read("docs/reference/configuration.md"), "Setting")}
    assert expected and documented == expected


def test_broker_settings_have_their_type_and_default() -> None:
    source = "\n".join(_java("config/*Configs").values())
    defined = re.findall(r"\.define\((\w+), ConfigDef\.Type\.(\w+), (\w+),", source)
    expected = {re.findall(rf'{name} = "(.+)";', source)[0]: [kind.lower(), value] for name, kind, value in defined}
    documented = {row[0]: row[1:3] for row in table_rows(read("docs/reference/configuration.md"), "Broker setting")}
    assert expected and documented == expected


def _registered_metrics() -> set[tuple[str, str]]:
    """The name and kind of each metric."""
    return {
        (_evaluate(name, source), kind)
        for source in _java().values()
        for kind, name in re.findall(r"\.new(Gauge|Meter|Histogram|Timer)\(([\w\"]+),", source)
    }


def test_every_metric_is_documented() -> None:
    documented = {row[0] for row in table_rows(read("docs/reference/metrics.md"), "JMX name")}
    assert documented and documented == {name for name, _ in _registered_metrics()}


def _prometheus_name(mbean: str, name: str, kind: str) -> str:
    """The name that the first matching rule of the JMX exporter gives."""
    domain, properties = mbean.split(":")
    sample = f"{domain}<{properties}, name={name}{_TAGS.get(mbean, '')}><>{_ATTRIBUTES[kind]}"
    for rule in yaml.safe_load(read("kafka-patch/dist/config/jmx-exporter.yml"))["rules"]:
        if match := re.search(rule["pattern"], sample):
            return match.expand(rule["name"].replace("$", "\\"))
    raise AssertionError(f"no rule exports {sample}")


def test_prometheus_names_are_those_of_the_exporter() -> None:
    kinds = dict(_registered_metrics())
    sections = read("docs/reference/metrics.md").split("\n## ")[1:]
    assert sections
    for section in sections:
        [(mbean, prefix)] = re.findall(r"MBean `(\S+)`, prefix `(\w+)`", section)
        for name, exported, _ in table_rows(section, "JMX name"):
            assert exported.replace("*", prefix + name) == _prometheus_name(mbean, name, kinds[name])


def test_error_codes_match() -> None:
    defined = re.findall(r"^ +([A-Z_]+)\((1\d{4}), \"", _added_by_patches(), re.MULTILINE)
    documented = [tuple(row[:2]) for row in table_rows(read("docs/reference/protocol.md"), "Error")]
    assert defined and sorted(documented) == sorted(defined)


def test_tagged_fields_match() -> None:
    sources = _java()
    declaration = r"(?:TAG = |new TaggedField\(|^ +[A-Z_]+\()(1\d_?\d{3})\b"
    defined = [
        (name, int(tag)) for name, source in sources.items() for tag in re.findall(declaration, source, re.MULTILINE)
    ]
    for name, source in sources.items():
        for other, distance in re.findall(r"TAG = (\w+)\.TAG \+ (\d+);", source):
            defined.append((name, dict(defined)[other] + int(distance)))
    documented = [(row[0], int(row[1])) for row in table_rows(read("docs/reference/protocol.md"), "Class")]
    assert defined and sorted(documented) == sorted(defined)


def _tool_source() -> str:
    return "\n".join(_java("tools/racks/**/*").values())


def test_every_verb_of_kafka_racks_has_a_section() -> None:
    verbs = set(re.findall(r"String name\(\) \{\s+return \"([a-z-]+)\"", _tool_source()))
    headings = re.findall(r"^## ([a-z].*)$", read("docs/reference/kafka-racks.md"), re.MULTILINE)
    assert verbs and {verb for heading in headings for verb in heading.split(" and ")} == verbs


def test_every_json_field_of_kafka_racks_is_documented() -> None:
    written = set(re.findall(r"\.put\(\"(\w+)\",", _tool_source()))
    documented = set(re.findall(r"`(\w+)`", read("docs/reference/kafka-racks.md").partition("## JSON output")[2]))
    assert written - documented == {"version", "log_dirs"}  # fields of Kafka's reassignment file


def test_sample_output_of_kafka_racks_has_real_columns() -> None:
    samples = "\n".join(code_blocks(read("docs/reference/kafka-racks.md"), "text"))
    headers = re.findall(r"^[A-Z0-9= -]+$", samples, re.MULTILINE)
    columns = {column for header in headers for column in re.split(r" {2,}", header.strip())}
    assert columns and columns - set(re.findall(r"\" *([A-Z0-9= -]+)\"", _tool_source())) == set()
