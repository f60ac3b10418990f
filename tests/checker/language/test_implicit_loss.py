"""`Network(M)` without `loss=` is a fair-loss link for temporal properties, and only for those."""

import pytest

from quorate import (
    Bool,
    Int,
    Message,
    Model,
    Network,
    action,
    always,
    check,
    eventually,
    implies,
    invariant,
    prove,
    receive,
    recoverable,
    refines,
    require,
    run_suite,
)
from quorate.analyses.show.state_graph import state_graph
from quorate.data.errors import LoadError
from quorate.data.verdict import Inconclusive, Proved, Violated
from quorate.execution.rerun import rerun
from quorate.execution.rerun_outcome import Still

STRATEGIES = ["exact", "cover", "auto"]


class SentOnce(Model):
    Job = Message(size=Int(0, 1))
    net = Network(Job)
    sent = Bool(init=False)
    done = Bool(init=False)

    @action(fair="weak")
    def submit(self):
        require(not self.sent)
        self.sent = True
        self.net.send(self.Job(size=1))

    @receive(Job, fair="weak")
    def run(self, m):
        self.done = True

    @invariant
    def runs_after_send(self):
        return self.sent or not self.done

    @eventually
    def finishes(self):
        return self.done

    @recoverable
    def can_finish(self):
        return self.done


class Resent(SentOnce):
    @action(fair="weak")
    def resend(self):
        require(self.sent)
        self.net.send(self.Job(size=1))


def declaring(model, **options):
    return type(model.__name__, (model,), {"net": Network(SentOnce.Job, **options), "__module__": __name__})


@pytest.mark.parametrize(
    ("name", "strategy"), [*(("finishes", strategy) for strategy in STRATEGIES), ("can_finish", "exact")]
)
def test_a_message_that_is_sent_once_can_be_lost(name, strategy):
    trace = check(SentOnce, properties=[name], strategy=strategy).verdict.trace
    assert [step.action for step in trace.steps[1:]] == ["submit", "lose_net"]
    assert isinstance(rerun(SentOnce(), trace).outcome, Still)
    assert not isinstance(rerun(declaring(SentOnce, loss=False)(), trace).outcome, Still)


@pytest.mark.parametrize("strategy", STRATEGIES)
def test_a_pass_lists_the_declared_fairness_that_either_search_needs(strategy):
    item = check(Resent, properties=["finishes"], strategy=strategy).assert_holds().properties["finishes"]
    assert {(fair.action, fair.strength) for fair in item.fairness} == {
        (n, "weak") for n in ("submit", "run", "resend")
    }
    assert not item.assumes_delivery


def test_a_declared_lossless_network_is_an_assumption_of_each_temporal_verdict():
    result = check(declaring(SentOnce, loss=False)).assert_holds()
    assert [item.name for item in result.properties if item.assumes_delivery] == ["finishes", "can_finish"]


def test_counts_and_deadlocks_are_those_of_the_lossless_model():
    class Idles(Resent):
        @action
        def idle(self):
            require(self.done)

    # Before the send, with the job in transit, and after it has run.
    assert check(Idles, deadlock=True).assert_holds().states.distinct == 3
    assert check(declaring(Idles, loss=True), deadlock=True).states.distinct == 5


class Starved(Resent):
    busy = Bool(init=False)

    @action(fair="weak")
    def other_work(self):
        self.busy = not self.busy

    @action(fair="strong")
    def resend(self):
        require(not self.busy)
        self.net.send(self.Job(size=1))

    @receive(SentOnce.Job, fair="weak")
    def run(self, m):
        require(not self.busy)
        self.done = True


def test_a_weak_handler_can_still_be_starved():
    assert isinstance(check(Starved, properties=["finishes"]).verdict, Violated)
    assert not isinstance(prove(Starved, properties=["finishes"]).verdict, Proved)
    check(declaring(Starved, loss=True), properties=["finishes"]).assert_violates("finishes")
    assert not isinstance(prove(declaring(Starved, loss=True), properties=["finishes"]).verdict, Proved)


class Polls(Resent):
    @action
    def peek(self):
        require(self.Job(size=1) in self.net)
        self.done = True


class PollsInCPython(Resent):
    @action
    def peek(self):
        require(any(f"{m.size}" == "1" for m in self.net))
        self.done = True


class SharesHandler(Resent):
    bag = Network(SentOnce.Job, duplicates=False, capacity=1)


class HasLossAction(Resent):
    @receive(SentOnce.Job)
    def lose_net(self, m):
        pass


@pytest.mark.parametrize("model", [Polls, PollsInCPython, SharesHandler, HasLossAction])
def test_the_author_must_choose_if_code_reads_the_network_or_fair_loss_does_not_apply(model):
    result = check(model)
    assert result.properties["runs_after_send"].verdict.name == "holds"
    for name in "finishes", "can_finish":
        verdict = result.properties[name].verdict
        assert isinstance(verdict, Inconclusive)
        assert "loss=True" in verdict.reason
        assert "loss=False" in verdict.reason
    assert isinstance(result.verdict, Inconclusive)
    check(declaring(model, loss=False)).assert_holds()


def test_a_formula_that_states_its_own_fairness_depends_on_loss():
    class StatesFairness(SentOnce):
        def is_idle(self):
            return self.done or not self.enabled(self.run, self.Job(size=1))

        def was_sent(self):
            return self.sent

        def is_done(self):
            return self.done

        formula = implies(always(eventually(is_idle)), always(implies(was_sent, eventually(is_done))))

    assert isinstance(check(StatesFairness, properties=["formula"]).verdict, Inconclusive)
    assert isinstance(check(declaring(StatesFairness, loss=True), properties=["formula"]).verdict, Violated)


def test_an_unfinished_search_with_losses_is_no_pass():
    verdict = check(Resent, max_states=4).verdict
    assert (verdict.name, verdict.cause) == ("inconclusive", "states")


def test_an_invariant_that_reads_the_network_sees_no_loss():
    class Remembers(Resent):
        @invariant
        def was_sent(self):
            return not self.done or self.Job(size=1) in self.net

    check(Remembers).assert_holds()


class Finishing(Model):
    done = Bool(init=False)

    @action(fair="weak")
    def finish(self):
        self.done = True


def test_a_refinement_must_make_its_progress_under_loss():
    def mapping(self):
        return {"done": self.done}

    class Once(SentOnce):
        implements = refines(Finishing, mapping)

    class Again(Resent):
        implements = refines(Finishing, mapping)

    assert check(Once, properties=["implements"]).verdict.trace.steps[-1].action == "lose_net"
    check(Again, properties=["implements"]).assert_holds()


def test_a_proof_needs_the_declaration_that_no_message_is_lost():
    assert isinstance(prove(SentOnce, properties=["finishes"]).verdict, Violated)
    assert isinstance(prove(declaring(SentOnce, loss=False), properties=["finishes"]).verdict, Proved)
    assert isinstance(prove(Resent, properties=["finishes"]).verdict, Proved)
    assert isinstance(prove(Polls, properties=["finishes"]).verdict, Inconclusive)


def test_a_proof_searches_the_properties_that_it_skips_under_loss():
    result = prove(SentOnce, liveness_time=0)
    assert {item.name for item in result.properties if isinstance(item.verdict, Violated)} == {"finishes", "can_finish"}


def test_a_state_graph_names_the_violations_that_it_cannot_draw():
    graph = state_graph(SentOnce())
    assert (len(graph.nodes), len(graph.notes)) == (3, 2)


# -- properties that wait for an empty network


def in_flight(m):
    return len(m.net)


def by_length(m):
    return len(m.net) > 0 or not m.sent


def by_truth(m):
    return not m.sent if not m.net else True


def by_helper(m):
    return in_flight(m) >= 1 or not m.sent


def by_variable(m):
    pending = list(m.net.of(m.Job))
    return bool(pending) or not m.sent


def by_generator(m):
    return any(True for _ in m.net) or not m.sent


def by_comparison(m):
    return m.net != set() or not m.sent


def is_quiet(net):
    return len(net) == 0


def by_argument(m):
    return not is_quiet(m.net) or not m.sent


def sends_nothing_early(m):
    return m.sent or len(m.net) == 0


def bounds_the_length(m):
    return len(m.net) <= 1


def reads_fields(m):
    return any(job.size == 1 for job in m.net) or not m.sent


def with_invariant(model, condition):
    return type(model.__name__, (model,), {"quiet": invariant(condition), "__module__": __name__})


@pytest.mark.parametrize(
    "condition", [by_length, by_truth, by_helper, by_variable, by_generator, by_comparison, by_argument]
)
def test_a_property_that_waits_for_an_empty_network_is_refused(condition):
    model, names = with_invariant(SentOnce, condition), [condition.__name__]
    with pytest.raises(LoadError) as refused:
        check(model, properties=names)
    assert "Q618" in [item.code for item in refused.value.diagnostics]
    assert isinstance(check(declaring(model, loss=True), properties=names).verdict, Violated)


@pytest.mark.parametrize("condition", [sends_nothing_early, bounds_the_length, reads_fields])
def test_other_reads_of_the_network_are_accepted(condition):
    check(with_invariant(SentOnce, condition), properties=[condition.__name__]).assert_holds()


def test_a_network_from_which_a_step_discards_can_become_empty():
    class Consumes(SentOnce):
        def run(self, m):
            self.net.discard(m)

    assert isinstance(check(with_invariant(Consumes, by_length), properties=["by_length"]).verdict, Violated)


def test_discarding_only_some_types_of_messages_leaves_the_network_nonempty():
    class DiscardsAcks(SentOnce):
        Ack = Message()
        net = Network(SentOnce.Job, Ack)

        @receive(Ack)
        def forget(self, m):
            self.net.discard(m)

    with pytest.raises(LoadError, match="Q618"):
        check(with_invariant(DiscardsAcks, by_length), properties=["by_length"])


def test_declaring_that_no_message_is_lost_loses_the_temporal_claims(tmp_path):
    source = f"from {__name__} import *\n\nclass Mine(Resent):\n    net = Network(SentOnce.Job)\n"
    (tmp_path / "quorate.toml").write_text('[[check]]\nmodel = "mine.py:Mine"\n')
    (tmp_path / "mine.py").write_text(source)
    run_suite(tmp_path, update=True, workers=1).assert_verified()
    (tmp_path / "mine.py").write_text(source.replace("Job)", "Job, loss=False)"))
    assert {loss.subject for loss in run_suite(tmp_path, workers=1).lost_claims} == {"finishes", "can_finish"}
