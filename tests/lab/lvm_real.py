"""lvm_real.py: what the observers make of real volumes: as the tools say, a pool that fills, a device that hangs."""
import json

from case import case
from site_of import expect, wait_for

FIELDS = "vg_name,lv_name,lv_uuid,lv_size,lv_tags,lv_active,lv_device_open,data_percent,origin,pool_lv"


def report(machine, command, fields):
    """What the tool says, by another of its commands than the daemon uses."""
    said = machine.sh(f"{command} --reportformat json --units b --nosuffix -o {fields} 2>/dev/null")
    return json.loads(said)["report"][0][command[:-1]]


def volumes_there(machine):
    whole = lambda text: int(float(text)) if text else None
    return sorted((v["vg_name"], v["lv_name"], v["lv_uuid"].replace("-", ""), int(v["lv_size"]), v["lv_tags"],
                   v["lv_active"] == "active", v["lv_device_open"] == "open", whole(v["data_percent"]), v["origin"], v["pool_lv"])
                  for v in report(machine, "lvs", FIELDS))


def volumes_told(site, viewer):
    answer = site.essaim(viewer, "volume list --node a", check=False)
    whole = lambda number: None if number is None else int(number)
    return sorted((v["storage"], v["name"], v["uuid"], v["size"], v["tags"], v["active"], v["open"], whole(v["data_percent"]),
                   v["origin"], v["pool"]) for v in answer.get("volumes", []))


def rooms_there(machine):
    groups = report(machine, "vgs", "vg_name,vg_uuid,vg_size,vg_free,vg_extent_size")
    return sorted((g["vg_name"], g["vg_uuid"].replace("-", ""), int(g["vg_size"]), int(g["vg_free"]), int(g["vg_extent_size"]))
                  for g in groups)


def rooms_told(site, viewer):
    groups = site.essaim(viewer, "storage list --node a", check=False).get("storages", [])
    return sorted((g["name"], g["uuid"], g["size"], g["free"], g["extent"]) for g in groups)


def same(site, what):
    """What both nodes say of a's storage is what a's tools say."""
    a = site["a"]
    try:
        wait_for(lambda: all(volumes_told(site, v) == volumes_there(a) and rooms_told(site, v) == rooms_there(a) for v in "ab"), what)
    except AssertionError as failure:
        raise AssertionError(f"{failure}\nthere: {volumes_there(a)} {rooms_there(a)}\n"
                             f"told:  {volumes_told(site, 'b')} {rooms_told(site, 'b')}") from None


def finding(site, code):
    """Of node a, as b's doctor knows it; None: there is none."""
    for f in site.essaim("b", "doctor examine", check=False).get("findings", []):
        if f["code"] == code and f["about"] == "a":
            return f
    return None


def found(site, code, severity):
    """Waits for it, and returns it."""
    def look():
        told = finding(site, code)
        return told if told and told["severity"] == severity else None
    return wait_for(look, f"{code}, {severity}")


def inventory(site):
    a = site["a"]
    a.sh("modprobe dm_snapshot; modprobe dm_thin_pool; pvcreate -q /dev/vda && vgcreate -q vg0 /dev/vda")
    a.sh("lvcreate -q -y -L 8M --addtag web --addtag db -n plain vg0 && lvcreate -q -y -an -Zn -L 4M -n off vg0 && "
         "lvcreate -q -y -s -L 4M -n monday vg0/plain && lvcreate -q -y --type thin-pool -L 16M -n pool vg0 && "
         "lvcreate -q -y -V 64M -T -n thin vg0/pool")
    expect(len(volumes_there(a)) == 5, f"five volumes: {volumes_there(a)}")
    same(site, "plain, inactive, snapshot, pool and thin volume are told as they are")
    a.sh("sleep 600 </dev/vg0/plain & echo $! >/run/user.pid")
    a.sh("lvremove -q -y vg0/off; lvrename -q vg0 monday tuesday; lvextend -q -L 12M vg0/tuesday")
    same(site, "and so is what changed, and what is in use")
    a.sh("kill $(cat /run/user.pid)")


def filling(site):
    a = site["a"]
    expect(finding(site, "THIN_FULL") is None, "nothing is full yet")
    a.sh("dd if=/dev/zero of=/dev/vg0/thin bs=1M count=14 conv=fsync")
    found(site, "THIN_FULL", "warning")  # before it is full
    a.sh("dd if=/dev/zero of=/dev/vg0/thin bs=512K count=31 conv=fsync")
    told = found(site, "THIN_FULL", "error")
    expect("vg0/pool" in told["what"], f"{told}")
    a.sh("lvextend -q -L 32M vg0/pool")
    wait_for(lambda: finding(site, "THIN_FULL") is None, "and not any more when it has room")


def hanging(site):
    """A PV on a device that is suspended: whoever reads it hangs, and cannot even be killed."""
    a = site["a"]
    a.sh("sed -i 's/global_filter=\\[/& \"a|^\\/dev\\/mapper\\/slow$|\",/' /etc/lvm/lvm.conf; modprobe loop; "
         "dd if=/dev/zero of=/run/slow.img bs=1M count=16 && losetup /dev/loop0 /run/slow.img && "
         "dmsetup create slow --table '0 32768 linear /dev/loop0 0' && dmsetup mknodes slow && pvcreate -q /dev/mapper/slow && vgcreate -q vg1 /dev/mapper/slow")
    same(site, "the second group is seen")
    node = lambda: {n["node"]: n for n in site.essaim("b", "storage list", check=False).get("nodes", [])}.get("a", {})
    before = site.status("b")["master"]
    a.sh("dmsetup suspend slow")
    try:
        wait_for(lambda: node().get("lvm") == "stuck" and node().get("since"), "LVM on a is stuck, since when is told")
        told = found(site, "LVM_STUCK", "error")
        expect("has not responded for" in told["what"], f"{told}")
        said = str(site.essaim("b", "volume extend fast/web 16M", check=False))
        expect("LVM is stuck" in said, f"an operation is refused, not sent after it: {said}")
        site.essaim("a", "kv put meanwhile calm")
        expect(site.whole() and site.status("b")["master"] == before, "all are members, and the master is the same")
    finally:
        a.sh("dmsetup resume slow")
    wait_for(lambda: node().get("lvm") == "seen" and finding(site, "LVM_STUCK") is None, "it is over when the device goes on")
    site.essaim("b", "volume extend fast/web 16M", limit=120)


@case("real LVM: told as its own tools say it, a pool that fills, and a device that hangs, which costs nothing else", lasts=75)
def observed(new_site):
    site = new_site(count=2).boot().form()
    wait_for(lambda: site.status("b").get("level", 0) >= 3, "the level is 3")
    inventory(site)
    filling(site)
    site.essaim("b", "storage add fast --type lvm --vg vg0 --nodes a", limit=120)
    site.essaim("b", "volume create fast/web 8M", limit=120)
    hanging(site)
