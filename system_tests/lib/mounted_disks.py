"""Real file systems for the brokers of a test. They need root."""

from collections.abc import Callable
from contextlib import suppress
from itertools import cycle
from pathlib import Path

from ducktape.mark import ignore

from harness.cluster.disk_image import DiskImage, FileSystem, obstacle
from harness.cluster.node import KafkaNode
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import mount_disks
from harness.recording.log_errors import Allowed
from harness.recording.metrics import scrape
from harness.spec.disks import BYTES, Speed
from system_tests.lib.kafka_racks import ask
from system_tests.lib.networks import Test
from system_tests.lib.outages import SECONDS

DISK_FAILED = Allowed(
    r"Input/output error|Read-only file system|KafkaStorageException|KAFKA_STORAGE_ERROR|offline log dir|/second",
    "the disk has failed",
)


def needs_disks(file_system: FileSystem, *, emulated: bool = False) -> Callable[[Test], Test]:
    """Skips a test where images of this file system cannot be mounted."""
    return lambda test: ignore(test) if obstacle(file_system, emulated=emulated) else test


def mount_brokers(kafka: KafkaRacks, size: int = BYTES, speed: Speed | None = None) -> None:
    """Restarts the brokers on ext4 and, where it is installed, XFS in turn."""
    kinds: tuple[FileSystem, ...] = ("ext4",) if obstacle("xfs") else ("ext4", "xfs")
    kafka.kafka.stop("brokers")
    for broker, kind in zip(kafka.plan.brokers, cycle(kinds)):
        mount_disks(kafka.kafka, broker.name, kind, size, speed=speed)
    kafka.kafka.start("brokers")


def add_second_disk(kafka: KafkaRacks, name: str, size: int = BYTES) -> DiskImage:
    """Restarts a broker with an empty ext4 file system as its second log directory, which replaces an earlier one."""
    node = kafka.node(name)
    image = DiskImage(Path(node.host.root, "second"))
    kafka.kafka.stop(name)
    image.unmount()
    image.directory.mkdir(exist_ok=True)
    image.create("ext4", size)
    set_log_dirs(node, node.data_dir, str(image.directory))
    options = ("--cluster-id", kafka.kafka.state.cluster_id, "--config", node.properties_file)
    done = node.tool("kafka-storage.sh", "format", *options, "--no-initial-controllers", "--ignore-formatted")
    assert done.code == 0, done
    kafka.kafka.start(name)
    return image


def directory_gauge(node: KafkaNode, name: str) -> dict[str, float]:
    """Returns a gauge of a broker's log directories, by path."""
    return {s.labels["directory"]: s.value for s in scrape(node.node) if s.name == f"kafka_log_LogManager_{name}"}


def has_hung_page_fault(node: KafkaNode) -> bool:
    """True if a thread of a local broker waits for a frozen file system outside a system call, as on a mapped index."""
    process, _ = node.look()
    assert process is not None
    for thread in Path(f"/proc/{process.pid}/task").iterdir():
        with suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
            is_blocked = "\nState:\tD" in (thread / "status").read_text()
            if is_blocked and (thread / "syscall").read_text().startswith("-1 "):
                return True
    return False


def wait_warning(kafka: KafkaRacks, kind: str, *directories: str | Path) -> tuple[int, str]:
    """Waits until the warnings of this kind name exactly these directories. Returns the exit code and their text."""

    def named() -> tuple[int, str] | Pending:
        code, status = ask(kafka, "status")
        texts = [each["text"] for each in status["warnings"] if each["kind"] == kind]
        complete = len(texts) == len(directories) and all(f"{path} " in "\n".join(texts) for path in directories)
        return (code, "\n".join(texts)) if complete else Pending(str(status["warnings"]))

    return wait_for(f"status to report {len(directories)} x {kind}", named, SECONDS)


def set_log_dirs(node: KafkaNode, *paths: str) -> None:
    """Changes log.dirs for the next start of a broker."""
    lines = [line for line in node.host.read(node.properties_file).splitlines() if not line.startswith("log.dirs=")]
    node.host.write(node.properties_file, "\n".join([*lines, f"log.dirs={','.join(paths)}", ""]))
