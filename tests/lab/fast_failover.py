"""The exit notice under the installed systemd unit, and the HA times on the kernel's watchdog."""
import packages
from case import case
from maintenance import STATE, armed_host, guests, watchdog
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True


def notice_leaves_the_unit(host):
    """The peer is a second daemon on the same host."""
    host.sh("mkdir /run/peer && systemd-run -u peer -p StandardError=file:/run/peer.log essaimd --name peer "
            "--data /run/peer --socket /run/peer.sock --listen 127.0.0.1:7900 --http off")
    join = "essaim --socket /run/peer.sock join 127.0.0.1 --token $(essaim token create) --timeout 50s"
    wait_for(lambda: host.try_(join)[0] == 0, "the peer joins")
    put = "essaim --socket /run/peer.sock kv put k v --timeout 50s"
    host.sh(put)
    host.sh("kill -KILL $(systemctl show -P MainPID essaimd)")
    wait_for(lambda: "rule=EXITED subject=a" in host.sh("cat /run/peer.log"), "the peer gets the notice")
    host.sh(put)


@case("the exit notice works under systemd, and a shorter ha-watchdog resets the host sooner", lasts=250)
def notice_and_times(new_site):
    host = armed_host(new_site, packages.of_a_host(), ("web",))
    running = guests(host)
    notice_leaves_the_unit(host)
    for seconds in (6, 10, 4):
        host.sh(f"essaim cluster set ha-watchdog {seconds}s --timeout 50s")
        wait_for(lambda: int(watchdog(host, "timeout")) == seconds, f"the watchdog has {seconds} s")
    expect(running and guests(host) == running, "the guest ran all the time")
    end = int(host.sh(f"kill -STOP $(pidof essaimd libvirtd); sleep 2; cat {STATE}").split()[1]) / 1e9
    wait_for(lambda: not host.is_on(), "the host is reset")
    line = next(line for line in host.console().splitlines() if "Initiating system reboot" in line)
    reset = float(line.split("[")[-1].split("]")[0])
    expect(end < reset < end + 5, f"by the host's clock the permit ended at {end} s, and the reset came at {reset} s")
