"""The delivery semantics of a model's networks, which its parameters alone do not show."""

from quorate.data.trace import Trace
from quorate.language.fair_loss import implicitly_lossy_networks
from quorate.language.model import Model
from quorate.language.networks import DuplicatingNetworkType
from quorate.language.types import NetworkType
from quorate_reports.text.values import printable


def describe_networks(model: Model | None) -> list[str]:
    """Return a sentence for each network. No sentence rules out a fault, because an action may add one."""
    variables = {} if model is None else model._meta.variables
    networks = {name: kind for name, kind in variables.items() if isinstance(kind, NetworkType)}
    lines = []
    for name, kind in networks.items():
        faults = {
            "lost": kind.loss or name in implicitly_lossy_networks(model),
            "duplicated": kind.form == "set" or isinstance(kind, DuplicatingNetworkType),
            "reordered": kind.form != "fifo",
        }
        possible = " or ".join(", ".join(fault for fault in faults if faults[fault]).rsplit(", ", 1))
        clauses = ["FIFO links" if kind.form == "fifo" else "", possible and f"any message may be {possible}"]
        lines.append(f"{_title(name)}: {'; '.join(filter(None, clauses))}")
    return lines


def describe_recorded_loss(trace: Trace) -> list[str]:
    """Return what a saved trace shows of its networks, without the model: a generated loss step drops any message."""
    losses = {step.action for step in trace.steps if step.failure == "loss"}
    names = [name for name in trace.steps[0].state if f"lose_{name}" in losses]
    return [f"{_title(name)}: any message may be lost" for name in names]


def _title(name: str) -> str:
    return "Network" if name == "network" else f"Network {printable(name)}"
