"""`vm migrate` with the packages: the helpers run in their sandbox, and QEMU as libvirt-qemu under AppArmor."""
import base64

import counter
from case import case
from machines_real import prepare
from site_of import expect, wait_for
from uefi_tpm import essaim

NEEDS_WHOLE_IMAGE = True
FILE, VOLUME = "/srv/vms/web.raw", "/dev/data/web"


def prepare_host(host):
    host.sh("mkdir -p /srv/vms")
    prepare(host)
    host.sh("systemctl set-property --runtime machine.slice CPUWeight=10")  # A doubly emulated guest never idles.
    capabilities = host.sh("virsh -c qemu:///system capabilities", limit=300)
    expect("<model>apparmor</model>" in capabilities, "libvirt uses AppArmor")


def reading(host, path):
    return counter.parse(base64.b64decode(host.sh(f"head -c 1024 {path} | base64")))


def emulators(host):
    return host.sh("for pid in $(pidof qemu-system-x86_64); do stat -c %U /proc/$pid; done", limit=180).split()


def runs_on(site, name, path, boots=1):
    host, other = site[name], site["b" if name == "a" else "a"]
    before = reading(host, path).count
    wait_for(lambda: reading(host, path).count > before + 1, f"the guest counts on {name}", 240, 2)
    expect(reading(host, path)[1:] == (boots, 0), f"it has lost nothing: {reading(host, path)}")
    expect((emulators(host), emulators(other)) == (["libvirt-qemu"], []), "one unprivileged QEMU runs")
    profile = host.sh("cat /proc/$(pidof qemu-system-x86_64)/attr/current")
    expect(profile.startswith("libvirt-") and "(enforce)" in profile, f"it is confined: {profile}")


def is_ready(site):
    storages = [seen["state"] for storage in essaim(site, "storage list")["declared"] for seen in storage["seen"]]
    return set(storages) == {"fine"} and [node["libvirt"] for node in essaim(site, "vm list")["nodes"]] == ["seen"] * 2


def guest_on_a_file(new_site, *storages, data_mib=1):
    """`storages`: the options of `storage add` for b's volume group, each after the command that prepares it."""
    site = new_site(count=2, whole="ab", shared_disk=True)
    a, b = site["a"], site["b"]
    for host in (a, b):
        host.words += " apparmor=1"
    site.boot().at_once(prepare_host)
    site.form()
    wait_for(lambda: site.status("a").get("level", 0) >= 5, "the level is 5")
    b.sh("yes old | head -c 96M >/dev/vdb; pvcreate -q /dev/vdb && vgcreate -q data /dev/vdb", limit=120)
    for command, options in storages:
        b.sh(command, limit=120)
        essaim(site, f"storage add {options} --vg data --nodes b")
    essaim(site, "storage add vms --type dir --path /srv/vms")
    a.put(FILE, counter.image()[:512])
    a.put("/root/web.xml", counter.DOMAIN.format(name="web", path=FILE, more=""))
    checksum = a.sh(f"truncate -s 7M {FILE}; head -c {data_mib}M /dev/urandom >>{FILE}; "
                    f"tail -c +1025 {FILE} | md5sum")
    wait_for(lambda: is_ready(site), "both hosts report their storages and libvirt", 300, 3)
    essaim(site, "vm define /root/web.xml --node a")
    essaim(site, "vm start web")
    runs_on(site, "a", FILE)

    def migrate(name, path, options, boots=1):
        wait_for(lambda: is_ready(site), "the reports are current", 300, 3)
        site.essaim("a", f"vm migrate web --to {name} --storage {options} --timeout 120s", limit=900)
        runs_on(site, name, path, boots)
        expect(site[name].sh(f"tail -c +1025 {path} | md5sum") == checksum, f"{name} has the same data")
    return site, migrate


@case("a guest migrates between a file and a logical volume with AppArmor enforcing", lasts=900)
def confined(new_site):
    _, migrate = guest_on_a_file(new_site, ("true", "data --type lvm"))
    migrate("b", VOLUME, "vms=data")
    migrate("a", FILE, "data=vms")
    migrate("b", VOLUME, "vms=data --offline", boots=2)


@case("a live copy stays thin in a thin pool, and exposes no old data in one without zeroing", lasts=900)
def thin_pools(new_site):
    site, migrate = guest_on_a_file(new_site, *(
        (f"lvcreate -q -y -L 24M -c 512K -Z{zeroes} -T data/{pool}", f"{pool} --type lvm-thin --pool {pool}")
        for pool, zeroes in (("zeroed", "y"), ("dirty", "n"))))
    migrate("b", VOLUME, "vms=zeroed")
    used = float(site["b"].sh("lvs --noheadings -o data_percent data/web 2>/dev/null", limit=120))
    expect(used < 40, f"1 MiB of data and the boot sector take {used} % of 8 MiB")
    migrate("a", FILE, "zeroed=vms")
    used = int(site["a"].sh(f"du -k {FILE} | cut -f1"))
    expect(used < 3300, f"back in a file, they take {used} KiB")
    migrate("b", VOLUME, "vms=dirty")


@case("a live copy stops before a thin pool is full, although its data is still in the page cache", lasts=400)
def crowded_pool(new_site):
    pool = ("lvcreate -q -y -L 40M -Zy -T data/pool -V 16M -n other", "pool --type lvm-thin --pool pool")
    site, _ = guest_on_a_file(new_site, pool, data_mib=33)
    b = site["b"]
    b.sh("cd /proc/sys/vm; echo 0 >dirty_writeback_centisecs; echo 60 >dirty_ratio; echo 50 >dirty_background_ratio")
    number = essaim(site, "vm migrate web --to b --storage vms=pool --limit-rate 1M --detach")["operation"]
    wait_for(lambda: emulators(b), "the copy begins", 300, 1)
    b.sh("dd if=/dev/urandom of=/dev/data/other bs=1M count=16 oflag=direct", limit=120)
    code, said = site["a"].try_(f"essaim op wait {number}", 600)
    expect(code != 0 and "the copy was stopped" in " ".join(said.split()), f"the migration gives way: {said}")
    expect("out-of-data-space" not in b.sh("dmesg"), "the pool was never full")
    runs_on(site, "a", FILE)
