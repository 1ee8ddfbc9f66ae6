"""The site of folder_site.py, in which `nas` is a real Ceph pool. The walk reads and writes it with librbd."""
import contextlib
import ctypes
from pathlib import Path
from typing import Any, Iterator

import ceph
import lab
import stamps
from access import Image
from ceph_site import PRIVATE_FOLDERS
from cluster import expect
from folder_site import COMMON, FOLDERS, STORAGES, FolderSite

PREFIX = f"rbd:{ceph.POOL}/"
SIZE, NUMBER = ctypes.c_size_t, ctypes.c_uint64


class Pool:
    def __init__(self, configuration: Path) -> None:
        rados, self.rbd = ctypes.CDLL("librados.so.2"), ctypes.CDLL("librbd.so.1")
        cluster, self.pool = ctypes.c_void_p(), ctypes.c_void_p()
        expect(rados.rados_create(ctypes.byref(cluster), None) == 0
               and rados.rados_conf_read_file(cluster, bytes(configuration)) == 0 and rados.rados_connect(cluster) == 0
               and rados.rados_ioctx_create(cluster, ceph.POOL.encode(), ctypes.byref(self.pool)) == 0, "Ceph answers")

    def names(self) -> list[str]:
        names = ctypes.create_string_buffer(1 << 20)
        size = self.rbd.rbd_list(self.pool, names, ctypes.byref(SIZE(len(names))))
        expect(size >= 0, "the pool is listed")
        return sorted(names.raw[:size].decode().split("\0")[:-1])

    @contextlib.contextmanager
    def opened(self, name: str, writable: bool = False) -> Iterator[ctypes.c_void_p]:
        """It is false if there is no such image."""
        image = ctypes.c_void_p()
        function = self.rbd.rbd_open if writable else self.rbd.rbd_open_read_only
        function(self.pool, name.encode(), ctypes.byref(image), None)
        try:
            yield image
        finally:
            if image:
                self.rbd.rbd_close(image)

    def identity(self, name: str) -> str:
        text = ctypes.create_string_buffer(64)
        with self.opened(name) as image:
            return text.value.decode() if image and self.rbd.rbd_get_id(image, text, SIZE(len(text))) == 0 else ""

    def read(self, name: str) -> bytes:
        size = NUMBER()
        with self.opened(name) as image:
            if not image:
                return b""
            self.rbd.rbd_get_size(image, ctypes.byref(size))
            data = ctypes.create_string_buffer(size.value)
            expect(self.rbd.rbd_read(image, NUMBER(0), SIZE(size.value), data) == size.value, f"{name} is read")
            return data.raw

    def write(self, name: str, data: bytes, offset: int) -> None:
        with self.opened(name, writable=True) as image:
            expect(image and self.rbd.rbd_write(image, NUMBER(offset), SIZE(len(data)), data) == len(data),
                   f"{name} is written")


class CephWalkSite(FolderSite):
    folders = [folder for storage, folder in FOLDERS.items() if storage != "nas"]

    def __init__(self, clusters: list[Any]) -> None:
        super().__init__(clusters)
        self.second_cluster = None

    def add_storage(self, name: str, shared: bool) -> None:
        if not shared:
            super().add_storage(name, shared)
            return
        Path(STORAGES[name]).mkdir()
        for node in self.hosts:
            self.run(node, "sh", "-c", PRIVATE_FOLDERS, "sh", self.machines[self.index(node)].folder)
        self.ceph = ceph.Ceph(Path(self.c.folder, "ceph"), lab.ROUTER, 4096)
        self.pool = Pool(self.ceph.configuration)
        Path(COMMON, "key").write_text(self.ceph.key)
        self.c.essaim(1, "storage", "add", name, "--type", "rbd", "--monitors", lab.ROUTER, "--pool", ceph.POOL,
                      "--user", ceph.USER, "--key-file", f"{COMMON}/key", "--nodes", ",".join(self.hosts),
                      as_json=False)

    def run(self, node: str, *words: str) -> bool:
        if words[0] == "rm" and words[1].startswith(PREFIX):
            words = ("rbd", "-c", str(self.ceph.configuration), "rm", "--no-progress",
                     "--rbd-move-parent-to-trash-on-remove=true", words[1].removeprefix("rbd:"))
        return super().run(node, *words)

    def read(self, node: str, path: str) -> bytes:
        return self.pool.read(path.removeprefix(PREFIX)) if path.startswith(PREFIX) else super().read(node, path)

    def write(self, node: str, path: str, data: bytes, offset: int = 0) -> None:
        if path.startswith(PREFIX):
            self.pool.write(path.removeprefix(PREFIX), data, offset)
        else:
            super().write(node, path, data, offset)

    def images(self) -> list[Image]:
        return super().images() + [
            Image(self.pool.identity(name), "", "nas", PREFIX + name, stamps.contents(self.pool.read(name)), "raw", "")
            for name in self.pool.names()]

    def identity(self, node: str, path: str) -> str:
        if path.startswith(PREFIX):
            return self.pool.identity(path.removeprefix(PREFIX))
        return super().identity(node, path)

    def second_path(self, path: str, kind: str) -> str:
        return path if path.startswith(PREFIX) else super().second_path(path, kind)
