"""The disks of a spec's brokers: their number, their file system, and the speed of an emulated device. Pure data."""

from typing import Literal

from pydantic import Field, model_validator

from harness.input_files.errors import InvalidValue
from harness.input_files.models import Strict
from harness.input_files.values import Bytes, Milliseconds

BYTES = 8 * 1024**3  # of a sparse file


class Speed(Strict):
    """An emulated device. A value of 0 sets no delay or limit."""

    write_latency: Milliseconds = Field(default=0, ge=0, le=60_000, description="of each write; writes overlap")
    flush_latency: Milliseconds = Field(
        default=0, ge=0, le=60_000, description="of a write cache that a power cut empties; flushes do not overlap"
    )
    bandwidth: Bytes = Field(default=0, ge=0, description="bytes written per second")
    iops: int = Field(default=0, ge=0, description="writes per second; each 256 KiB counts as one")


class Disks(Speed):
    """The log directories of each broker. Any delay or limit puts their file systems on emulated devices."""

    count: int = Field(default=1, ge=1, le=8, description="log directories of each broker")
    file_system: Literal["folder", "ext4", "xfs"] = Field(
        default="folder", description="ext4 and xfs give each directory its own file system, and need root"
    )
    size: Bytes = Field(default=BYTES, ge=512 * 1024**2, le=1024**4, description="of each file system")

    @model_validator(mode="after")
    def _device_has_file_system(self) -> Disks:
        if self.speed and self.file_system == "folder":
            raise InvalidValue(["file_system"], "a delay or a limit needs `file_system: ext4` or `xfs`")
        return self

    @property
    def speed(self) -> Speed | None:
        """None unless the device is emulated."""
        values = self.model_dump(include=set(Speed.model_fields))
        return Speed(**values) if any(values.values()) else None
