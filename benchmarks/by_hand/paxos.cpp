// The model `paxos` with 3 acceptors, 2 values and 4 ballots, and its invariant `agreement`. A state is two words.
#include "search.h"

constexpr int ACCEPTORS = 3, VALUES = 2, BALLOTS = 4, VOTES = VALUES * BALLOTS;

// First word: what each acceptor has promised (0 for nothing, else the ballot + 1) and voted (0, else its number + 1, where the
// vote for value v in ballot b has the number 2b + v); then a bit for each message Prepare, Accept and Accepted.
constexpr int promised(int a) { return 7 * a; }
constexpr int voted(int a) { return 7 * a + 3; }
constexpr int PREPARE = 7 * ACCEPTORS, ACCEPT = PREPARE + BALLOTS;
constexpr int accepted(int a) { return ACCEPT + VOTES * (a + 1); }
// Second word: a bit for each message Promise. One for ballot b reports no vote, or one of the 2b votes below b.
constexpr int promise(int a, int b) { return a * BALLOTS * BALLOTS + b * b; }
constexpr Word USED = ONE << 63;  // no state is all zeros, as an empty place in the table is

struct State { Word acceptors, promises; };
Search<State, 24> search;

bool agrees(State state) {
    Word x = state.acceptors >> accepted(0), y = state.acceptors >> accepted(1), z = state.acceptors >> accepted(2);
    Word chosen = ((x & y) | (x & z) | (y & z)) & ((ONE << VOTES) - 1);
    return !(chosen & 0x55) || !(chosen & 0xAA);
}

// A quorum of two has promised ballot b, each in one message that reports the vote `one` and `other` (0 for none, else its number + 1).
void propose(State state, int b, int one, int other) {
    auto send = [&](int value) { search.visit({state.acceptors | ONE << (ACCEPT + VALUES * b + value), state.promises}); };
    if (!one && !other) { send(0); send(1); return; }
    const int first = (one + 1) / 2, second = (other + 1) / 2;  // ballots + 1
    if (one && first >= second) send((one - 1) % 2);
    if (other && second >= first) send((other - 1) % 2);
}

void expand(State state) {
    const Word now = state.acceptors;
    for (int b = 0; b < BALLOTS; b++) {
        search.visit({now | ONE << (PREPARE + b), state.promises});
        if (!(now >> (ACCEPT + VALUES * b) & 3)) {
            int vote[ACCEPTORS];  // -1: has not promised
            for (int a = 0; a < ACCEPTORS; a++) {
                Word sent = state.promises >> promise(a, b) & ((ONE << (2 * b + 1)) - 1);
                vote[a] = sent ? __builtin_ctzll(sent) : -1;
            }
            for (int a = 0; a < ACCEPTORS; a++)
                for (int other = a + 1; other < ACCEPTORS; other++)
                    if (vote[a] >= 0 && vote[other] >= 0) propose(state, b, vote[a], vote[other]);
        }
    }
    for (int a = 0; a < ACCEPTORS; a++) {
        const int highest = now >> promised(a) & 7, vote = now >> voted(a) & 15;
        const Word others = now & ~((Word)7 << promised(a));
        for (Word left = now >> (PREPARE + highest) & ((1 << (BALLOTS - highest)) - 1); left; left &= left - 1) {
            const int b = highest + __builtin_ctzll(left);
            search.visit({others | (Word)(b + 1) << promised(a), state.promises | ONE << (promise(a, b) + vote)});
        }
        const int least = highest ? VALUES * (highest - 1) : 0;
        for (Word left = (now >> ACCEPT & ((1 << VOTES) - 1)) >> least; left; left &= left - 1) {
            const int number = least + __builtin_ctzll(left);
            const Word next = (others & ~((Word)15 << voted(a))) | (Word)(number / 2 + 1) << promised(a) |
                              (Word)(number + 1) << voted(a) | ONE << (accepted(a) + number);
            search.visit({next, state.promises});
        }
    }
}

int main() { search.run({USED, 0}, [](State state) { expand(state); }, [](State state) { return agrees(state); }); }
