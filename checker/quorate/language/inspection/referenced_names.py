"""The names that a model's actions refer to, directly or through helper methods."""

from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.code_analysis.members import method_function
from quorate.language.model import Model
from quorate.language.transform.generated_steps import DeclaredTransaction


def names_used_by_actions(model: type[Model]) -> set[str]:
    """Return the names of all actions and transactions, and every name that they use through any chain of methods."""
    members = [(name, member) for owner in model._declaring_classes() for name, member in vars(owner).items()]
    actions = {
        name
        for name, member in members
        if isinstance(model._meta.lookup(name), ActionDeclaration) or isinstance(member, DeclaredTransaction)
    }
    bodies = [
        member.body if isinstance(member, DeclaredTransaction) else method_function(member)
        for name, member in members
        if name in actions
    ]
    return actions | CallGraph(model, is_conservative=True).names(bodies)
