// The model `users/lost_incarnation.py` with `fixed=True` and 3 members, and its invariant `refutations_work`.
// A state is one word. The argument is the depth of the search.
#include "search.h"

constexpr unsigned MEMBERS = 3, MAX_INCARNATION = 2;
enum { ALIVE, SUSPECT, CONFIRMED };

// A rumor is stored as its rank.
constexpr unsigned rumor(unsigned incarnation, unsigned health) { return 3 * incarnation + health; }
constexpr unsigned RUMORS = rumor(MAX_INCARNATION + 1, ALIVE), NOT_ALIVE = 0b110110110;

// A state has a bit for each message Gossip, each member's rumors about the two others, the incarnations, and two sets of members.
constexpr unsigned gossip(unsigned about) { return RUMORS * about; }
constexpr unsigned table(unsigned n) { return gossip(MEMBERS) + 8 * n; }
constexpr unsigned entry(unsigned n, unsigned peer) { return table(n) + 4 * (peer - (peer > n)); }
constexpr unsigned incarnation(unsigned n) { return table(MEMBERS) + 2 * n; }
constexpr unsigned RESTARTED = incarnation(MEMBERS), USELESS = RESTARTED + MEMBERS;
constexpr Word USED = ONE << 63;  // no state is all zeros, as an empty place in the table is

Search<Word, 25> search;

// The steps in which member n changes its rumor about a peer.
inline void observe(Word now, unsigned n, unsigned peer) {
    const unsigned known = field(now, entry(n, peer), 4), sent = field(now, gossip(peer), RUMORS);
    // A failed probe and an expired suspicion both raise the rank by one.
    if (known % 3 == SUSPECT || (known % 3 == ALIVE && known / 3 < MAX_INCARNATION))
        search.visit((now + (ONE << entry(n, peer))) | ONE << (gossip(peer) + known + 1));
    const unsigned newer = sent & ~1u << known;
    search.count(__builtin_popcount(sent ^ newer));
    for (unsigned left = newer; left; left &= left - 1) search.visit(with_field(now, entry(n, peer), 4, __builtin_ctz(left)));
}

// The steps in which member n hears a rumor about itself. No member suspects the last incarnation, so it is never exceeded.
inline void refute(Word now, unsigned n) {
    const unsigned own = field(now, incarnation(n), 2), sent = field(now, gossip(n), RUMORS);
    const unsigned refuted = sent & NOT_ALIVE & ~0u << rumor(own, ALIVE), refutation = rumor(own + 1, ALIVE);
    search.count(__builtin_popcount(sent ^ refuted));
    for (unsigned left = refuted; left; left &= left - 1) {
        const Word useless = refutation <= unsigned(__builtin_ctz(left));
        search.visit((now + (ONE << incarnation(n))) | ONE << (gossip(n) + refutation) | useless << (USELESS + n));
    }
}

void expand(Word now) {
    for (unsigned n = 0; n < MEMBERS; n++) {
        for (unsigned peer = 0; peer < MEMBERS; peer++)
            if (peer != n) observe(now, n, peer);
        refute(now, n);
        if (!field(now, RESTARTED, MEMBERS)) search.visit(with_field(now, table(n), 8, 0) | ONE << (RESTARTED + n));
    }
}

int main(int count, char **arguments) {
    search.run(USED, [](Word state) { expand(state); }, [](Word state) { return !field(state, USELESS, MEMBERS); }, depth_argument(count, arguments));
}
