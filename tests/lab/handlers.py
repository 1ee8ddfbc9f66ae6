"""Event handlers and locks under the packaged systemd units."""
import json

from case import case
from site_of import expect, wait_for
from whole import cluster_of_one

NEEDS_WHOLE_IMAGE = True
HANDLER = r"""#!/bin/bash
set -e
[ "$ESSAIM_EVENT" = user ] || exit 0
cat >/run/essaim/event.json
grep -q hang /run/essaim/event.json && sleep 600
exec 3<>/dev/tcp/127.0.0.1/7801
printf 'GET /api/version HTTP/1.0\r\n\r\n' >&3
read -r _ status _ <&3
essaim lock run handler --ttl 1m -- essaim kv put handled "$(id -un) $status"
"""


@case("event handlers run in the packaged daemon's sandbox, with network, locks and a timeout", lasts=200)
def packaged_handlers(new_site):
    a = new_site(count=1, whole=("a",)).boot()["a"]
    cluster_of_one(a)
    a.put("/etc/essaim/hooks/event.d/test.sh", HANDLER)
    a.sh("chmod 755 /etc/essaim/hooks/event.d/test.sh")
    a.sh("essaim event send hang --timeout 30s && essaim event send deploy v2 --timeout 30s", limit=90)
    wait_for(lambda: a.try_("sleep 3; essaim kv get handled")[0] == 0, "the second event is handled", 180)
    expect(a.sh("essaim kv get handled").strip() == "essaim 200", "it ran as essaim and used TCP")
    expect(json.loads(a.sh("cat /run/essaim/event.json"))["payload"] == "v2", "it read the event")
    expect("exceeded the limit of 30 s" in a.sh("journalctl -u essaimd -o cat", limit=60), "the first one was killed")
