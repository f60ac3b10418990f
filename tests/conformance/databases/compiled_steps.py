"""Lets a test step through a large generated model without compiling it."""


def assume_compiled(model):
    """Run every action of `model` on values, as compiled code does, and return the model.

    The interpreter otherwise lowers each action to find out whether it compiles. For the steps of a few transactions,
    that takes most of a test's time.
    """
    model._object_findings.on_objects.update((action.name, False) for action in model._meta.actions)
    return model
