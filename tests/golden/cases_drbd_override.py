"""The overrides of DRBD's fencing."""
from cases import STARTED, case, done, ended

CASES = [
    case("drbd-use-copy", "a script repeats the name", "drbd use-copy mirror/web --node b --confirm mirror/web",
         {"op start": done(STARTED), "op wait": ended("done")}),
    case("drbd-use-copy-unconfirmed", "no copy is given up without the name", "drbd use-copy mirror/web --node b"),
    case("drbd-resume", "'drbd resume' is not an operation", "drbd resume mirror/web --confirm mirror/web",
         {"drbd resume": done({})}),
    case("drbd-resume-unconfirmed", "I/O stays frozen without the name", "drbd resume mirror/web"),
]
