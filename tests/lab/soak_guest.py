"""The guest of the soak test (soak_guest.s), and the list of the writes that it has acknowledged.

Record N is the sector at N * 4 KiB. It repeats "SOAK", the ID of the guest's boot, and N. An acknowledgement is the
same two numbers in four bytes of seven bits, of which the first has its top bit set. Each byte leaves the host as a
UDP packet on a third network card, which no fault touches.

The guest also writes record N to the sector PLACES[N], at an edge of the volume or at random.
"""
import random
import socket
import struct
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import NamedTuple

from machine import Machine

RECORD_SPACING = 4096
VOLUME_MIB = 24
RECORDS = 5120  # enough for 40 minutes
SECTOR = 512
MIB = 1 << 20
EXTENT = 4 * MIB  # of DRBD's activity log
END_BLOCKS = 64  # share the last word of its bitmap
MAGIC = b"SOAK"
PORT = 7000
NETWORK_FILE = """[Match]
Name=eth2
[Network]
Address=10.9.2.{number}/24
[Neighbor]
Address=10.9.2.9
LinkLayerAddress=52:54:00:09:02:09
"""
DEFINITION = f"""<domain type='qemu'><name>web</name><memory unit='MiB'>16</memory><vcpu>1</vcpu>
<os><type arch='x86_64' machine='pc'>hvm</type><bios rebootTimeout='1000'/></os>
<devices><emulator>/usr/bin/qemu-system-x86_64</emulator>
<disk type='block' device='disk'><driver name='qemu' type='raw' cache='writethrough'/>
<source dev='/dev/essaim/mirror/web'/><target dev='hda' bus='ide'/></disk>
<serial type='udp'><source mode='connect' host='10.9.2.9' service='{PORT}'/></serial>
<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
"""


def draw_place(rng: random.Random) -> int:
    """A sector; a negative one counts from the present end. The first two of each block are for records and table."""
    blocks = VOLUME_MIB * MIB // RECORD_SPACING
    border = rng.randrange(EXTENT, VOLUME_MIB * MIB, EXTENT) // RECORD_SPACING
    near_end = -rng.randint(1, END_BLOCKS)
    block = rng.choice((rng.choice((0, -1, blocks - 1)), border - rng.randrange(2), near_end, blocks + near_end,
                        rng.randrange(blocks), rng.randrange(blocks)))
    return block * 8 + rng.randrange(2, 8)


PLACES = list(map(draw_place, [random.Random(0)] * RECORDS))


def image() -> bytes:
    """The beginning of the guest's disk."""
    table = struct.pack(f"<{RECORDS}i", *PLACES)
    blocks = b"".join((bytes(SECTOR) + table[at:at + SECTOR]).ljust(RECORD_SPACING, b"\0")
                      for at in range(0, len(table), SECTOR))
    return boot_sector() + blocks[SECTOR:]


def boot_sector(name: str = "soak_guest.s") -> bytes:
    source = Path(__file__).with_name(name)
    with tempfile.TemporaryDirectory() as folder:
        for command in (["as", "--32", f"--defsym=RECORDS={RECORDS}", "-o", "guest.o", str(source)],
                        ["ld", "-m", "elf_i386", "-Ttext=0x7c00", "-e0x7c00", "--oformat=binary", "guest.o"]):
            subprocess.run(command, cwd=folder, check=True)
        return Path(folder, "a.out").read_bytes()[:512]


def add_network_card(host: Machine) -> None:
    host.more_devices += ["-netdev", f"socket,id=n2,udp=127.0.0.1:{PORT},localaddr=127.0.0.1:{PORT + host.number}",
                          "-device", f"virtio-net-pci,netdev=n2,mac=52:54:00:09:02:0{host.number},romfile="]


class Write(NamedTuple):
    number: int
    boot: int
    host: str
    time: float

    def sector(self) -> bytes:
        return (MAGIC + struct.pack("<HH", self.boot, self.number)) * 64


def is_in_place(write: Write, copy: bytes) -> bool:
    """Whether its second sector has it, or a later record. The volume may have grown since, by whole MiB."""
    place = PLACES[write.number] * SECTOR
    for at in [place] if place >= 0 else range(VOLUME_MIB * MIB + place, len(copy), MIB):
        is_later = copy.startswith(MAGIC, at) and struct.unpack_from("<H", copy, at + 6)[0] > write.number
        if is_later or copy.startswith(write.sector(), at):
            return True
    return False


def missing_in_copy(writes: list[Write], copy: bytes) -> list[int]:
    """The numbers of the writes that a copy of the volume lacks."""
    return [write.number for write in writes
            if not copy.startswith(write.sector(), write.number * RECORD_SPACING) or not is_in_place(write, copy)]


def missing_anywhere(writes: list[Write], image: bytes) -> list[int]:
    """The same for a host's disk or a container's volume: a thin pool or a file system can put a record anywhere."""
    sectors = {image[at:at + 512] for at in range(0, len(image), RECORD_SPACING) if image.startswith(MAGIC, at)}
    return [write.number for write in writes if write.sector() not in sectors]


class Acknowledgements:
    """Collects them, and notes those that one guest on an intact disk cannot have sent."""

    def __init__(self, violations: list[str]) -> None:
        self.writes: list[Write] = []
        self.violations = violations
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", PORT))
        threading.Thread(target=self._receive, daemon=True).start()

    def before(self, moment: float) -> list[Write]:
        return [write for write in self.writes if write.time < moment]

    def is_writing(self) -> bool:
        return len(self.writes) > 3 and time.monotonic() - self.writes[-3].time < 5

    def _receive(self) -> None:
        message = b""
        while True:
            frame, (_, sender) = self.socket.recvfrom(2048)
            is_udp = frame[12:14] == b"\x08\x00" and frame[23] == socket.IPPROTO_UDP
            if not is_udp or frame[36:38] != struct.pack(">H", PORT):
                continue
            byte = frame[42:43]
            message = byte if byte[0] & 0x80 else message + byte
            if len(message) == 4 and message[0] & 0x80:
                self._add(Write(message[2] << 7 | message[3], (message[0] & 0x7f) << 7 | message[1],
                                "ab"[sender - PORT - 1], time.monotonic()))

    def _add(self, write: Write) -> None:
        if self.writes:
            last = self.writes[-1]
            if write.boot != last.boot and any(earlier.boot == write.boot for earlier in self.writes):
                self.violations.append(f"the guest ran twice: {write} came after {last}")
            elif write.number <= last.number:
                self.violations.append(f"the guest lost writes or ran twice: {write} came after {last}")
        self.writes.append(write)
