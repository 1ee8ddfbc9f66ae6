"""Importing this module puts the subfolders of tests/net on the search path, so their modules need unique names."""
import sys
from pathlib import Path

MODULES = sorted(Path(__file__).resolve().parent.rglob("*.py"))
assert len({path.name for path in MODULES}) == len(MODULES), "two modules in tests/net have the same name"
FOLDERS = [folder for folder in dict.fromkeys(str(path.parent) for path in MODULES) if folder not in sys.path]
# Installed packages come last, because Debian's Ceph brings a Python package with the name of a fixture.
PACKAGES = [folder for folder in sys.path if folder.endswith(("site-packages", "dist-packages"))]
sys.path[:] = [folder for folder in sys.path if folder not in PACKAGES] + FOLDERS + PACKAGES
