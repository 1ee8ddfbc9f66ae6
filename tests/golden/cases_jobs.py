"""Which commands can be jobs."""
from cases import STARTED, case, done

ADD = "job add nightly --every 24h -- "
ADDED = {"job add": done(STARTED)}
CHANGED = {"job set": done({**STARTED, "text": "job 'nightly' (vm start) is disabled"})}

CASES = [
    case("job-set", "only the given settings are sent", "job set nightly --disable", CHANGED),
    case("job-set-command", "the weekdays are in the zone of --at",
         "job set nightly --at 2027-03-01T00:30+02:00 --days mon-fri -- vm start web", CHANGED),
    case("job-set-unconfirmed", "a new command needs its confirmation", "job set nightly -- node declare-dead n2"),
    case("job-add-procedure", "an operation with a procedure can be a job", ADD + "vm start web --on n2", ADDED),
    case("job-add-confirmed", "a job carries its confirmation", ADD + "vm revert web --confirm web", ADDED),
    case("job-add-unconfirmed", "a job needs its command's confirmation", ADD + "node declare-dead n2"),
    case("job-add-file", "a job cannot read the caller's file", ADD + "vm define web.xml"),
    case("job-add-asks-host", "a job cannot ask a host first", ADD + "vm set web --memory 2G"),
    case("job-add-asks-hosts", "a command without an operation of its own is refused", ADD + "node evacuate n2"),
    case("job-add-dry-run", "a dry run does not become a real job", ADD + "vm stop web --dry-run"),
    case("job-add-without-master", "a job needs a master", ADD + "vm start web --without-master --confirm web"),
]
