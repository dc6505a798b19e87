"""The shipped Log4j configurations delete old log files, and no other files."""

import os
import subprocess
from pathlib import Path

import pytest

from harness.common.jvm_flags import QUICK
from harness.distribution.locate import find

WRITER = """
import java.util.concurrent.TimeUnit;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LoggerContext;

class Writer {
    public static void main(String[] loggers) {
        for (String logger : loggers) {
            for (int line = 0; line < 100; line++) LogManager.getLogger(logger).info("x".repeat(1000) + line);
        }
        LoggerContext.getContext(false).stop(1, TimeUnit.HOURS);
    }
}
"""
LOGGERS = {
    "log4j2.yaml": {
        "server.log": "kafka",
        "state-change.log": "state.change.logger",
        "controller.log": "org.apache.kafka.controller",
    },
    "connect-log4j2.yaml": {"connect.log": "org.apache.kafka.connect"},
}


@pytest.mark.parametrize(
    ("config", "limit_kb"),
    [
        ("log4j2.yaml", 30),
        *(
            pytest.param(*case, marks=pytest.mark.variant)
            for case in (("log4j2.yaml", 999), ("connect-log4j2.yaml", 30))
        ),
    ],
)
def test_rolled_logs_are_deleted_by_size_and_age(tmp_path: Path, config: str, limit_kb: int) -> None:
    home, logs = find("rackspan").home, tmp_path / "logs"
    (tmp_path / "disk").mkdir()
    logs.symlink_to(tmp_path / "disk")  # as in the Debian package
    expired = [logs / f"{name}.2020-01-01-00" for name in LOGGERS[config]]
    unrelated = logs / "00000000000000000000.log"
    for file in (*expired, unrelated):
        file.touch()
        os.utime(file, (0, 0))
    (tmp_path / "Writer.java").write_text(WRITER)
    options = [f"-Dlog4j2.configurationFile={home}/config/{config}", f"-Dkafka.logs.dir={logs}"]
    options += ["-Dkafka.logs.file.size=10KB", f"-Dkafka.logs.retention.size={limit_kb}KB"]
    command = ["java", *QUICK, *options, "-cp", f"{home}/libs/*", str(tmp_path / "Writer.java")]
    done = subprocess.run([*command, *LOGGERS[config].values()], capture_output=True, text=True, check=True)
    assert "ERROR" not in done.stdout + done.stderr and "WARN" not in done.stdout + done.stderr
    assert unrelated.exists() and not any(file.exists() for file in expired)
    for name in LOGGERS[config]:
        kept = sum(file.stat().st_size for file in logs.glob(f"{name}.*")) / 1024
        assert min(limit_kb, 100) - 15 < kept <= limit_kb, name
        assert (logs / name).exists()
