// The model `users/stale_promise.py` with `fixed=True`, 3 acceptors and 4 ballots, and its invariant `one_value`.
// A state is two words. The argument is the depth of the search.
#include "search.h"

constexpr unsigned ACCEPTORS = 3, PROPOSERS = 2, BALLOTS = 4;
enum { IDLE, PREPARING, ACCEPTING };

// A ballot has one proposer and at most one value, so a vote is stored as its ballot, or 0 for none.
// In a set of ballots, ballot b is bit b - 1.
struct Proposer { uint32_t phase : 2, ballot : 3, promises : 3, highest : 3, rest : 21; };
struct Acceptor { uint32_t promised : 3, votes : 4, rest : 25; };

// First word: the proposers, the acceptors, the last ballot, and three sets of ballots: those of the second proposer,
// those with a message Accept, and those whose value is the second proposer.
constexpr unsigned PROPOSER_BITS = 11, ACCEPTOR_BITS = 7, FIRST_ACCEPTOR = PROPOSERS * PROPOSER_BITS;
constexpr unsigned LAST_BALLOT = FIRST_ACCEPTOR + ACCEPTORS * ACCEPTOR_BITS;
constexpr unsigned OWNERS = LAST_BALLOT + 3, ACCEPTS = OWNERS + BALLOTS, VALUES = ACCEPTS + BALLOTS;
constexpr Word USED = ONE << 63;  // no state is all zeros, as an empty place in the table is
// Second word: a bit for each message Promise, 16 for each ballot. The reported vote is below the ballot.
constexpr unsigned promise(unsigned ballot, unsigned a, unsigned vote) { return 16 * (ballot - 1) + 4 * a + vote; }

struct State { Word nodes, promises; };
Search<State, 25> search;

inline Proposer proposer(Word now, unsigned p) { return as<Proposer>(field(now, PROPOSER_BITS * p, PROPOSER_BITS)); }
inline Acceptor acceptor(Word now, unsigned a) { return as<Acceptor>(field(now, FIRST_ACCEPTOR + ACCEPTOR_BITS * a, ACCEPTOR_BITS)); }
inline Word with(Word now, unsigned p, Proposer next) { return with_field(now, PROPOSER_BITS * p, PROPOSER_BITS, as<uint32_t>(next)); }
inline Word with(Word now, unsigned a, Acceptor next) { return with_field(now, FIRST_ACCEPTOR + ACCEPTOR_BITS * a, ACCEPTOR_BITS, as<uint32_t>(next)); }

inline void on_promises(State state, unsigned p) {
    const Word now = state.nodes;
    const Proposer was = proposer(now, p);
    if (was.phase != PREPARING) return;
    // A promise for one of the proposer's earlier ballots changes nothing.
    for (unsigned ballot = 1; ballot < was.ballot; ballot++)
        if (field(now, OWNERS + ballot - 1, 1) == p) search.count(__builtin_popcount(field(state.promises, promise(ballot, 0, 0), 16)));
    for (unsigned left = field(state.promises, promise(was.ballot, 0, 0), 16); left; left &= left - 1) {
        const unsigned a = __builtin_ctz(left) / 4, vote = __builtin_ctz(left) % 4;
        Proposer next = was;
        Word accept = 0;
        next.promises |= 1 << a;
        if (vote > next.highest) next.highest = vote;
        if (__builtin_popcount(next.promises) > ACCEPTORS / 2) {
            const Word value = next.highest ? field(now, VALUES + next.highest - 1, 1) : p;
            next.phase = ACCEPTING;
            accept = (ONE << ACCEPTS | value << VALUES) << (was.ballot - 1);
        }
        search.visit({with(now, p, next) | accept, state.promises});
    }
}

void expand(State state) {
    const Word now = state.nodes;
    const unsigned last = field(now, LAST_BALLOT, 3);
    for (unsigned p = 0; p < PROPOSERS; p++) {
        if (last < BALLOTS) {
            const Word next = with(now, p, Proposer{PREPARING, last + 1, 0, 0, 0}) + (ONE << LAST_BALLOT);
            search.visit({next | Word{p} << (OWNERS + last), state.promises});
        }
        on_promises(state, p);
    }
    for (unsigned a = 0; a < ACCEPTORS; a++) {
        const Acceptor was = acceptor(now, a);
        const unsigned vote = was.votes ? 32 - __builtin_clz(was.votes) : 0;
        for (unsigned ballot = was.promised + 1; ballot <= last; ballot++)
            search.visit({with(now, a, Acceptor{ballot, was.votes, 0}), state.promises | ONE << promise(ballot, a, vote)});
        const unsigned least = was.promised ? was.promised : 1;
        for (unsigned left = field(now, ACCEPTS, BALLOTS) >> (least - 1); left; left &= left - 1) {
            const unsigned ballot = least + __builtin_ctz(left);
            search.visit({with(now, a, Acceptor{ballot, was.votes | 1u << (ballot - 1), 0}), state.promises});
        }
    }
}

bool has_one_value(State state) {
    const unsigned x = acceptor(state.nodes, 0).votes, y = acceptor(state.nodes, 1).votes, z = acceptor(state.nodes, 2).votes;
    const unsigned chosen = (x & y) | (x & z) | (y & z), values = field(state.nodes, VALUES, BALLOTS);
    return !(chosen & values) || !(chosen & ~values);
}

int main(int count, char **arguments) {
    search.run({USED, 0}, [](State state) { expand(state); }, [](State state) { return has_one_value(state); }, depth_argument(count, arguments));
}
