"""A guest's system, built before the cases because they cannot reach the package archive.

The cases are processes of their own, and find the result in the environment.
"""
import os
from collections.abc import Callable, Sequence
from dataclasses import dataclass

import kernel
from case import Skip


@dataclass
class CachedImage:
    name: str
    build: Callable[[str], None]  # It creates the folder that it is given.
    tools: Sequence[str]
    recipes: Sequence[str]  # A change of these files or packages makes a new image.
    packages: Sequence[str]

    @property
    def variable(self) -> str:
        return f"ESSAIM_{self.name.upper()}"

    def fetch(self) -> None:
        """Builds it unless the cache has it."""
        try:
            kernel.must_have(*self.tools)
            target = os.path.join(kernel.cache_folder(),
                                  f"{self.name}-{kernel.fingerprint(self.recipes, self.packages)}")
            if not os.path.exists(target):
                self.build(target)
            os.environ[self.variable] = target
        except (kernel.CannotBuild, OSError) as reason:
            os.environ[f"{self.variable}_MISSING"] = str(reason)

    def folder(self) -> str:
        if self.variable not in os.environ:
            reason = os.environ.get(f"{self.variable}_MISSING", "it was not built")
            raise Skip(f"there is no {self.name} image: {reason}")
        return os.environ[self.variable]
