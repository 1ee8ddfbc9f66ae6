"""Importing this module puts the subfolders of tests/net on the search path, so their modules need unique names."""
import sys
from pathlib import Path

MODULES = sorted(Path(__file__).resolve().parent.rglob("*.py"))
assert len({path.name for path in MODULES}) == len(MODULES), "two modules in tests/net have the same name"
sys.path += [folder for folder in dict.fromkeys(str(path.parent) for path in MODULES) if folder not in sys.path]
