"""An administrator's slips in the settings of a broker and a Connect worker show no password."""

import base64
import json
import tempfile
import urllib.error
import urllib.request
import uuid
from collections.abc import Mapping
from pathlib import Path

from confluent_kafka import KafkaException
from confluent_kafka.admin import (  # type: ignore[attr-defined]  # it exports them without saying so
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
)

from harness.cluster import log4j
from harness.cluster.server_properties import FROM_FILES
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.program_service import ProgramService
from harness.recording.log_errors import Allowed
from system_tests.lib.base import RackTest

SECONDS = 120.0
FROM_ENVIRONMENT = {
    "config.providers": "env",
    "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
}
NOT_ALLOWED = "A request cannot define config.providers.env"
REJECTED = Allowed(r"ConfigAdminManager\[nodeId=\d+\]: ", "Kafka logs each change that it rejects as an error")
LOGIN = "admin:admin-password"


class Secrets(RackTest):
    """The servers' own files define a provider for a file that holds a password."""

    def test_responses_and_logs_show_no_password(self) -> None:
        """Requests can use that provider and define no other."""
        stored, secret = uuid.uuid4().hex, uuid.uuid4().hex
        with tempfile.TemporaryDirectory(prefix="rackspan-secrets-") as folder:
            file = Path(folder) / "secrets.properties"
            file.write_text(f"password={secret}\n")
            reference = f"${{file:{file}:password}}"
            with self.racks(self.spec("a:1", settings=FROM_FILES), [REJECTED], shared=False) as kafka:
                shown = _broker_slips(kafka, stored, reference) + self._connect_slips(kafka, stored, reference)
                shown += kafka.logged("a1", ".")
        leaks = [text for text in shown if stored in text or secret in text]
        assert not leaks, leaks

    def _connect_slips(self, kafka: KafkaRacks, stored: str, reference: str) -> list[str]:
        worker = ProgramService(self.test_context, "connect")
        _start(kafka, worker)
        url = worker.wait_printed(r"REST server listening at (http://127\.0\.0\.1:\d+)/", SECONDS)[1]
        admin_url = worker.wait_printed(r"REST admin endpoints at (http://127\.0\.0\.1:\d+)/", SECONDS)[1]
        worker.wait_printed(r"Kafka Connect started", SECONDS)
        assert _call(f"{admin_url}/admin/loggers", login="")[0] == 401
        assert _call(f"{admin_url}/admin/loggers")[0] == 200

        sink = {"connector.class": "FileStreamSink", "name": "sink", "topics": "lines"}
        create = f"{url}/connectors/sink/config"
        validated = _call(f"{url}/connector-plugins/FileStreamSink/config/validate", sink | {"file": reference})
        assert reference in validated[1], validated
        slips = [
            _call(create, sink | {"tasks.max": reference}),
            _call(create, {"database.password": stored, "file": reference}),
            _call(create, sink | FROM_ENVIRONMENT),
            _call(create, sink | {f"value.converter.{name}": value for name, value in FROM_ENVIRONMENT.items()}),
        ]
        assert [code for code, _ in slips] == [400] * 4 and NOT_ALLOWED in slips[2][1], slips
        assert _call(create, sink | {"consumer.override.bootstrap.servers": reference})[0] == 201

        def failure() -> str | Pending:
            status = _call(f"{url}/connectors/sink/status")[1]
            return status if "bootstrap.servers: [hidden]" in status else Pending(status)

        trace = wait_for("the task to fail", failure, SECONDS, every=0.5)
        worker.end()
        return [validated[1], *(text for _, text in slips), trace, *worker.printed.splitlines()]


def _broker_slips(kafka: KafkaRacks, stored: str, reference: str) -> list[str]:
    admin = AdminClient({"bootstrap.servers": kafka.bootstrap})

    def change(values: Mapping[str, str]) -> str:
        entries = [ConfigEntry(*entry, incremental_operation=AlterConfigOpType.SET) for entry in values.items()]
        (done,) = admin.incremental_alter_configs([ConfigResource("broker", "1", incremental_configs=entries)]).values()
        try:
            done.result(SECONDS)
        except KafkaException as error:
            return str(error)
        return ""

    text_setting = "listener.name.unused.ssl.provider"
    assert not change({"listener.name.unused.ssl.keystore.password": stored, text_setting: reference})

    def described() -> str | Pending:
        (done,) = admin.describe_configs([ConfigResource("broker", "1")]).values()
        entry = done.result(SECONDS).get(text_setting)
        return str(entry.value) if entry else Pending("not applied")

    assert wait_for("the change to be applied", described, SECONDS) == reference
    slips = [
        change({"log.cleaner.threads": "two"}),
        change(FROM_FILES | {"log.cleaner.threads": reference}),
        change(FROM_FILES | {"listeners": reference}),
        change(FROM_ENVIRONMENT),
    ]
    assert all(slips) and "[hidden]" in slips[1] and NOT_ALLOWED in slips[3], slips
    return slips


def _start(kafka: KafkaRacks, worker: ProgramService) -> None:
    """A standalone worker with basic authentication and an admin listener."""
    distribution = kafka.kafka.distribution
    converter = "org.apache.kafka.connect.storage.StringConverter"
    settings = FROM_FILES | {
        "bootstrap.servers": kafka.bootstrap,
        "listeners": "HTTP://127.0.0.1:0",
        "admin.listeners": "HTTP://127.0.0.1:0",
        "rest.extension.classes": "org.apache.kafka.connect.rest.basic.auth.extension.BasicAuthSecurityRestExtension",
        "key.converter": converter,
        "value.converter": converter,
        "plugin.path": str(next((distribution.home / "libs").glob("connect-file-*.jar"))),
        "plugin.discovery": "service_load",
        "offset.storage.file.filename": "offsets",
    }
    (worker.folder / "worker.properties").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    (worker.folder / "users").write_text(LOGIN)
    module = "org.apache.kafka.connect.rest.basic.auth.extension.PropertyFileLoginModule"
    (worker.folder / "jaas.conf").write_text(f'KafkaConnect {{ {module} required file="users"; }};')
    environment = kafka.running()[0].jvm().tool_environment(str(worker.folder / "logs"))
    environment["KAFKA_LOG4J_OPTS"] = log4j.option(distribution, name="connect-log4j2.yaml")
    environment["JDK_JAVA_OPTIONS"] = "-Djava.security.auth.login.config=jaas.conf"
    worker.run([distribution.script("connect-standalone.sh"), "worker.properties"], environment)


def _call(url: str, put: Mapping[str, str] | None = None, login: str = LOGIN) -> tuple[int, str]:
    """The status and the body of a response."""
    headers = {"Content-Type": "application/json"}
    if login:
        headers["Authorization"] = f"Basic {base64.b64encode(login.encode()).decode()}"
    body = json.dumps(put).encode() if put else None
    try:
        request = urllib.request.Request(url, body, headers, method="PUT" if put else "GET")
        with urllib.request.urlopen(request, timeout=SECONDS) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
