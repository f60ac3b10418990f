"""Check seeded runs of etcd's Raft library against the model."""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from pathlib import Path

from etcd_steps import model_events

import quorate
from quorate_models.raft_full import Widened, WidenedAppliedConfigs

GOPATH = Path("/usr/share/gocode")
"""Where Debian's golang-etcd-server-dev installs the library."""
LIBRARY = GOPATH / "src/go.etcd.io/etcd/raft"

# The driver stays within these bounds.
BOUNDS = {"values": 2, "max_term": 15, "max_log": 15, "late": 31, "crashes": 15, "reads": 15, "changes": 16}
# These are the values of the proof, whichever options the library has.
FEATURES = dict.fromkeys(["async_disk", "transfer", "learners", "snapshots", "check_quorum", "pre_vote"], True)


def build_driver(folder):
    program = folder / "driver"
    settings = {"GOPATH": str(GOPATH), "GOCACHE": str(folder / "cache"), "GO111MODULE": "off", "CGO_ENABLED": "0"}
    subprocess.run(
        ["go", "build", "-o", program], cwd=Path(__file__).parent / "driver", env=os.environ | settings, check=True
    )
    return program


def adapter_for(parameters):
    protocol = Widened if parameters["membership"] == "fixed" else WidenedAppliedConfigs

    class Runs(protocol):
        """The same steps, with a constant that lets an event name its run. One log can then hold many runs."""

        Run = quorate.Node(1)
        is_running = quorate.Map(Run, quorate.Bool(), init=True)

    class EtcdLog(quorate.Adapter):
        model = Runs(**parameters, **BOUNDS, **FEATURES)
        per = "Run"

        def observe(self, line):
            run = {"is_running": {f"seed {line['seed']}": True}}
            return line["event"] | {"state": line["event"].get("state", {}) | run}

    return EtcdLog


def record_run(driver, seed, membership, forget):
    """Run the library, and return the model's parameters and events."""
    command = [driver, f"-seed={seed}", f"-membership={membership}", f"-forget={forget}"]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=not forget).stdout
    settings, *records = map(json.loads, output.splitlines())
    parameters = {name: settings[name] for name in ("servers", "membership")}
    return parameters, model_events(records)


def check_runs(driver, seeds, membership="fixed", forget=""):
    """Return the first forbidden event of each rejected run with its reason, by seed, and the steps by action."""
    logs = defaultdict(list)
    steps = Counter()
    for seed in seeds:
        parameters, events = record_run(driver, seed, membership, forget)
        for event in events:
            logs[frozenset(parameters.items())].append((seed, json.dumps({"seed": seed, "event": event})))
            steps[event.get("action")] += 1
    del steps[None]
    rejections = {}
    for parameters, lines in logs.items():
        rejections.update(rejected_runs(adapter_for(dict(parameters)), lines, driver.with_name("runs.log")))
    return rejections, steps


def rejected_runs(adapter, lines, path):
    """Yield each rejected run, and check the others again until all their events are accepted."""
    while lines:
        path.write_text("".join(f"{line}\n" for _, line in lines))
        result = quorate.check_log(adapter, path)
        if result:
            assert result.events == len(lines)
            return
        rejected, line = lines[result.line - 1]
        yield rejected, (json.loads(line)["event"], result.reason)
        lines = [(seed, line) for seed, line in lines if seed != rejected]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=1000)
    parser.add_argument("--membership", choices=["fixed", "single", "joint"], default="fixed")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        rejections, steps = check_runs(build_driver(Path(folder)), range(options.runs), options.membership)
    sys.stdout.writelines(f"{count:9,} {action}\n" for action, count in steps.most_common())
    for seed, (event, reason) in sorted(rejections.items()):
        sys.stdout.write(f"seed {seed}: {event.get('action')}: {reason}\n")
    accepted = options.runs - len(rejections)
    sys.stdout.write(f"{accepted:,} of {options.runs:,} runs are executions of the model ({steps.total():,} steps)\n")
    return int(bool(rejections))


if __name__ == "__main__":
    sys.exit(main())
