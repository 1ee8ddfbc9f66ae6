"""Builds and reads the counting guest of counter.S."""
import collections
import struct
import subprocess
import tempfile
from pathlib import Path

Reading = collections.namedtuple("Reading", "count boots errors")
DOMAIN = """<domain type='qemu'><name>{name}</name><memory unit='MiB'>16</memory>
<os><type arch='x86_64' machine='pc'>hvm</type></os><features><acpi/></features>
<devices><disk type='file'><driver type='raw'/><source file='{path}'/><target dev='vda'/></disk>{more}
<serial type='pty'/><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"""


def image(hertz=20, *options):
    """The contents of its disk."""
    with tempfile.TemporaryDirectory() as work:
        source = Path(__file__).with_suffix(".S").resolve()
        subprocess.run(["gcc", "-c", "-m32", f"-DHZ={hertz}", *options, source], cwd=work, check=True)
        subprocess.run(["ld", "-m", "elf_i386", "-Ttext", "0x7c00", "--oformat", "binary", "counter.o"],
                       cwd=work, check=True)
        return Path(work, "a.out").read_bytes()[:512].ljust(1 << 20, b"\0")


def parse(start_of_disk):
    return Reading(*struct.unpack_from("<III", start_of_disk, 512))


def read(path):
    with open(path, "rb") as disk:
        return parse(disk.read(1024))
