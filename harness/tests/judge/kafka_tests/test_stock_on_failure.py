"""`verify-stock --stock-on-failure` runs stock only for the classes that fail on the patched jars."""

from pathlib import Path

import pytest

from harness.common.errors import Exit
from harness.judge.kafka_tests.tables import Table
from harness.tests.judge.kafka_tests.test_upstream_tests import KERBEROS, KERBEROS_RULE, broken_copy
from harness.tests.support.commands import rackspan

pytestmark = pytest.mark.usefixtures("brief_jvms")


@pytest.mark.variant
@pytest.mark.timeout(1800)
def test_only_the_broken_class_runs_on_stock(home: Path, tmp_path: Path) -> None:
    entry = "org/apache/kafka/common/security/kerberos/KerberosName.class"
    patched = broken_copy(tmp_path / "broken", entry, b"([^/@]*)(/", b"([^/@]*)(:")
    verify = ("verify-stock", KERBEROS, KERBEROS_RULE, "--store", str(tmp_path), "--patched", str(patched))
    table = tmp_path / "upstream.json"

    ran = rackspan(*verify, "--stock-on-failure", home=home, seconds=900)

    assert ran.returncode == Exit.FAILED, ran.stderr
    broken, intact = Table.read(table).classes
    assert "passes on stock, fails on patched" in broken.errors[0]
    assert intact.good and intact.patched.passed > 0 and "not run" in intact.cells()
    assert "1 class(es) not run on stock" in Table.read(table).summary()

    rackspan(*verify, "--carry", str(table), home=home, seconds=900)

    assert Table.read(table).classes[1].stock.passed == intact.patched.passed
