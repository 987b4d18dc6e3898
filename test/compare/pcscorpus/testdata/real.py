"""Runs calls of the installed pcs. Reads one JSON line per call from stdin and
prints the call's exit status. Each call runs in a fork of this process, which
has already imported pcs and is therefore ten times faster than a new process."""
import json
import os
import sys

from pcs import settings
from pcs.entry_points import cli


def run_call(call):
    os.chdir(call["dir"])
    for number, name, flags in ((0, os.devnull, os.O_RDONLY), (1, "out", os.O_WRONLY | os.O_CREAT), (2, "err", os.O_WRONLY | os.O_CREAT)):
        os.dup2(os.open(os.path.join(call["streams"], name) if number else name, flags, 0o600), number)
    sys.argv = ["pcs"] + call["argv"]
    try:
        cli.main(call["argv"])
    except SystemExit as ended:
        if isinstance(ended.code, str):
            print(ended.code, file=sys.stderr)
            return 1
        return ended.code or 0
    except Exception:
        sys.excepthook(*sys.exc_info())
        return 1
    return 0


print(settings.pcs_version, flush=True)
for line in sys.stdin:
    pid = os.fork()
    if pid == 0:
        code = run_call(json.loads(line))
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code)
    _, status = os.waitpid(pid, 0)
    print(os.waitstatus_to_exitcode(status), flush=True)
