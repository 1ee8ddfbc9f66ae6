"""nfs_real.py: a real NFS server and who mounts it: shared, cut off, read-only, not mounted."""
from case import case
from site_of import expect, wait_for

SERVER = "10.9.1.2:/"  # by the second network, which can be cut without a word to the cluster
PATH = "/srv/vms"


def serve(b, disk="/dev/vda"):
    b.sh(f"modprobe nfsd; mkfs.ext4 -q {disk} && mkdir -p /srv/nfs && mount -t ext4 {disk} /srv/nfs && "
         "mount -t nfsd nfsd /proc/fs/nfsd && mkdir -p /var/lib/nfs/v4recovery /var/lib/nfs/rpc_pipefs && "
         "touch /var/lib/nfs/etab /var/lib/nfs/rmtab")
    export(b, "rw")
    b.sh("rpc.mountd -N 3 && rpc.nfsd -N 3 -G 10 -L 10 2")


def export(b, how):
    b.sh(f"exportfs -i -o {how},fsid=0,no_root_squash,no_subtree_check,insecure '*:/srv/nfs'")


def mount(machine):
    machine.sh(f"modprobe nfsv4; mkdir -p {PATH} && mount.nfs {SERVER} {PATH} -o vers=4.2,soft,timeo=30,retrans=1", limit=120)


@case("a real NFS server: one storage on two nodes, and it is told when it does not answer, is read-only or not mounted", lasts=70)
def shared(new_site):
    site = new_site(count=2).boot()
    a, b = site["a"], site["b"]
    serve(b)
    for machine in site:
        mount(machine)
    site.form()
    wait_for(lambda: site.status("b").get("level", 0) >= 3, "the level is 3")
    site.essaim("a", f"storage add vms --type nfs --source {SERVER} --path {PATH} --shared", limit=120)
    states = lambda viewer: {seen["node"]: seen["state"] for seen in site.essaim(viewer, "storage show vms", check=False).get("seen", [])}
    codes = lambda: {(f["code"], f["about"]) for f in site.essaim("b", "doctor examine", check=False).get("findings", [])
                     if f["code"].startswith("STORAGE_")}

    def become(state, code, what):
        wait_for(lambda: all(states(v) == {"a": state, "b": "fine"} for v in "ab") and codes() == ({(code, "a")} if code else set()),
                 f"{what}; last: {states('b')}, {codes()}")
    become("fine", None, "both have the same one")
    site.essaim("b", "volume create vms/web 2M --node a", limit=120)
    expect(b.sh("stat -c %s /srv/nfs/web.raw").strip() == str(2 << 20), "what a makes lies on the server")
    master = site.status("b")["master"]
    a.link(1, False)
    become("hangs", "STORAGE_STALE", "a's does not answer")
    expect(site.whole() and site.status("b")["master"] == master, "which the cluster does not feel")
    a.link(1, True)
    become("fine", None, "it answers again")
    export(b, "ro")
    why = lambda: {seen["node"]: seen["why"] for seen in site.essaim("b", "storage show vms", check=False).get("seen", [])}
    wait_for(lambda: why() == dict.fromkeys("ab", "it is not writable"), "the server lets nobody write")
    export(b, "rw")
    wait_for(lambda: why() == dict.fromkeys("ab", ""), "and lets them again")
    a.sh(f"umount {PATH}")
    become("not mounted", "STORAGE_NOT_MOUNTED", "a has an empty folder")
    mount(a)
    become("fine", None, "and is back")
