"""Importing this module puts the fixtures of tests/net on the search path."""
import importlib
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "net"))
importlib.import_module("search_path")
