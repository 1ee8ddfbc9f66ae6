"""packages.py: our own Debian packages, built from this tree as the package suite does: once in a run, whoever asks first."""
import fcntl
import glob
import importlib.util
import os
import subprocess
import tempfile

from kernel import cache_folder

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
SHARED = "ESSAIM_LAB_PACKAGES"  # the run's folder for them: its scenarios are processes of their own


def build(folder):
    spec = importlib.util.spec_from_file_location("package_run", os.path.join(TESTS, "package", "run.py"))
    suite = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(suite)
    suite.build(folder)


def build_release(folder, commit):
    """Without essaim-web, so the build dependencies of its former versions need not be installed."""
    git = ["git", "-c", "safe.directory=*", "-C", os.path.dirname(TESTS), "archive", "--prefix=essaim/", commit]
    subprocess.run(["tar", "-x", "-C", folder], input=subprocess.check_output(git), check=True)
    settings = {"DEB_CFLAGS_APPEND": "-g0", "DEB_BUILD_OPTIONS": "nocheck parallel=2 noautodbgsym"}
    done = subprocess.run(["dpkg-buildpackage", "-us", "-uc", "-b", "--no-check-builddeps"], env=os.environ | settings,
                          cwd=os.path.join(folder, "essaim"), capture_output=True, text=True)
    if done.returncode:
        raise RuntimeError(f"cannot build the packages of {commit}:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")


def built(name, release=None):
    """The bytes of that package. `release` is a commit, whose packages stay in the cache."""
    folder = os.path.join(cache_folder(), f"packages-{release}") if release else os.environ[SHARED]
    os.makedirs(folder, exist_ok=True)
    with open(os.path.join(folder, "lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not glob.glob(os.path.join(folder, "built", "*.changes")):
            with tempfile.TemporaryDirectory(dir=folder) as work:
                if release:
                    build_release(work, release)
                else:
                    build(work)
                os.mkdir(os.path.join(folder, "built"))
                for path in glob.glob(os.path.join(work, "*.deb")) + glob.glob(os.path.join(work, "*.changes")):
                    os.rename(path, os.path.join(folder, "built", os.path.basename(path)))
    with open(glob.glob(os.path.join(folder, "built", f"{name}_*.deb"))[0], "rb") as deb:
        return deb.read()


def of_a_host(driver="essaim-virt", release=None):
    """{name: its bytes} of both that a host has."""
    return {name: built(name, release) for name in ("essaim", driver)}


def install(machine, driver="essaim-virt"):
    """And configures it as what it is called."""
    for name, deb in of_a_host(driver, machine.release).items():
        machine.put(f"/root/{name}.deb", deb)
        machine.sh(f"DEBIAN_FRONTEND=noninteractive dpkg -i /root/{name}.deb", limit=300)
    machine.sh(f"sed -e s/@NAME@/{machine.name}/ -e s/@LISTEN@/10.9.0.{machine.number}:7800/ "
               "/usr/share/essaim/essaim.conf >/etc/essaim/essaim.conf")
