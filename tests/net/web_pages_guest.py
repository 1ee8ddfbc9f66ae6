"""Builds the guest of typist.S, and reads what was typed into it."""
import subprocess
import tempfile
from pathlib import Path

SHIFT, ALT_GR, EXTENDED, RELEASED = 0x2a, 0xb8, 0xe0, 0x80
# X11's names of characters, as QEMU's keymaps have them.
NAMES = dict(zip(" !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~éèçàùµ§°£²ßäöüÄÖÜ¬€\n", """space exclam quotedbl numbersign dollar
    percent ampersand apostrophe parenleft parenright asterisk plus comma minus period slash colon semicolon less equal
    greater question at bracketleft backslash bracketright asciicircum underscore grave braceleft bar braceright
    asciitilde eacute egrave ccedilla agrave ugrave mu section degree sterling twosuperior ssharp adiaeresis odiaeresis
    udiaeresis Adiaeresis Odiaeresis Udiaeresis notsign EuroSign Return""".split()))


def image() -> bytes:
    with tempfile.TemporaryDirectory() as work:
        subprocess.run(["gcc", "-c", "-m32", Path(__file__).with_name("typist.S").resolve()], cwd=work, check=True)
        subprocess.run(["ld", "-m", "elf_i386", "-Ttext", "0x7c00", "--oformat", "binary", "typist.o"],
                       cwd=work, check=True)
        return Path(work, "a.out").read_bytes()[:512].ljust(1 << 20, b"\0")


def logs(disk: Path) -> tuple[str, bytes]:
    """The text from the serial port, after a '>' from the boot, and the keyboard's scan codes."""
    with disk.open("rb") as file:
        start = file.read(2048)
    return start[512:1024].rstrip(b"\0").decode(errors="replace"), start[1024:].rstrip(b"\0")


def typed(scan_codes: bytes, layout: str) -> str:
    """What a guest with that layout reads. QEMU's keymaps are the reference; they come from the X keyboard database."""
    characters, keymap = {name: character for character, name in NAMES.items()}, dict[tuple[int, str], str]()
    for line in Path("/usr/share/qemu/keymaps", layout).read_text().splitlines():
        if line and not line.startswith("#"):
            name, code, *modifiers = line.split()
            keymap[int(code, 16), " ".join(modifiers)] = characters.get(name, name if len(name) == 1 else f"<{name}>")
    text, held, extended = "", set[int](), 0
    for byte in scan_codes:
        code, extended = byte & ~RELEASED | extended, 0x80 * (byte == EXTENDED)
        if byte & RELEASED:
            held -= set() if extended else {code}
        elif code in (SHIFT, ALT_GR):
            held.add(code)
        else:
            text += keymap.get((code, " ".join(["shift"] * (SHIFT in held) + ["altgr"] * (ALT_GR in held))), "<?>")
    return text
