// The model `two-phase-commit` with 9 resource managers, and its invariant `consistent`.
// A state is one word: 2 bits a resource manager, 2 for the transaction manager, N prepared bits, N + 2 message bits.
#include "search.h"

constexpr int N = 9, MANAGER = 2 * N, HEARD = MANAGER + 2, SENT = HEARD + N;
constexpr Word ALL = (ONE << N) - 1, COMMIT = ONE << (SENT + N), ABORT = COMMIT << 1, USED = ONE << 63;
constexpr Word LOW_BITS = ((ONE << MANAGER) - 1) / 3;
enum : Word { WORKING, PREPARED, COMMITTED, ABORTED };

Search<Word, 24> search;

bool consistent(Word s) {
    const Word high = s >> 1 & LOW_BITS, low = s & LOW_BITS;
    return !(high & low) || !(high & ~low);
}

void expand(Word s) {
    if (!(s >> MANAGER & 3)) {
        for (Word left = s >> SENT & ALL; left; left &= left - 1) search.visit(s | (left & -left) << HEARD);
        if ((s >> HEARD & ALL) == ALL) search.visit(s | ONE << MANAGER | COMMIT);
        search.visit(s | Word{2} << MANAGER | ABORT);
    }
    for (int r = 0; r < N; r++) {
        const Word rest = s & ~(Word{3} << 2 * r);
        if ((s >> 2 * r & 3) == WORKING) {
            search.visit(rest | PREPARED << 2 * r | ONE << (SENT + r));
            search.visit(rest | ABORTED << 2 * r);
        }
        if (s & COMMIT) search.visit(rest | COMMITTED << 2 * r);
        if (s & ABORT) search.visit(rest | ABORTED << 2 * r);
    }
}

int main() { search.run(USED, [](Word s) { expand(s); }, [](Word s) { return consistent(s); }); }
