// The model `raft` as it comes: 3 servers, 2 terms, logs of one entry, a crash, two messages in flight. A state is two words.
// Its invariants here: election_safety, log_matching, leader_completeness, state_machine_safety.
#include "search.h"

constexpr unsigned SERVERS = 3, MAX_TERM = 2;
enum { FOLLOWER, CANDIDATE, LEADER };

// A log is the term of its entry, or 0. `next` and `match` have a bit for each server: the next index is 2, the match is 1.
struct Server { uint32_t term : 2, voted_for : 2, role : 2, votes : 3, log : 2, commit : 1, next : 3, match : 3, machine : 2, rest : 12; };
// A message is 12 bits, never 0. Two are kept in order, the greater first.
struct State {
    Three<Server> server;
    Word first : 12, second : 12, acknowledged : 2, crashed : 1, used : 37;
};
constexpr unsigned message(unsigned src, unsigned dst, unsigned term, unsigned prev, unsigned prev_term, unsigned entry, unsigned commit) {
    return src | dst << 2 | term << 4 | prev << 6 | prev_term << 7 | entry << 9 | commit << 11;
}

Search<State, 22> search;

inline void step_down(Server &s) { s.role = FOLLOWER, s.votes = 0, s.next = 0, s.match = 0; }

inline void observe_term(Server &s, unsigned term) {
    if (term > s.term) s.term = term, s.voted_for = 0, step_down(s);
}

inline void request_vote(State now, unsigned i, unsigned j) {
    State next = now;
    Server asks = now.server[i], votes = now.server[j];
    observe_term(votes, asks.term);
    const bool granted = votes.term == asks.term && (!votes.voted_for || votes.voted_for == i + 1) && asks.log >= votes.log;
    if (granted) votes.voted_for = i + 1;
    next.server.set(j, votes);
    search.visit(next);
    observe_term(asks, votes.term);
    // with its own vote, one more is a majority
    if (granted) asks.role = LEADER, asks.votes = 0, asks.next = asks.log ? 7 ^ 1 << i : 0;
    next.server.set(i, asks);
    search.visit(next);
}

inline void append_entries(State now, unsigned i, unsigned j) {
    const Server s = now.server[i];
    const unsigned prev = s.next >> j & 1, length = s.log != 0;
    if (prev > length || now.second) return;
    const unsigned sent = message(i, j, s.term, prev, prev ? s.log : 0, prev ? 0 : s.log, s.commit & length);
    State next = now;
    if (sent > now.first) next.second = now.first, next.first = sent;
    else next.second = sent;
    search.visit(next);
}

inline void receive(State next, unsigned m) {
    search.visit(next);  // it is lost
    const unsigned i = m & 3, j = m >> 2 & 3, term = m >> 4 & 3, prev = m >> 6 & 1, prev_term = m >> 7 & 3, entry = m >> 9 & 3;
    Server leader = next.server[i], follower = next.server[j];
    observe_term(follower, term);
    bool success = false;
    if (term == follower.term) {
        if (follower.role == LEADER) return;
        step_down(follower);
        success = !prev || (follower.log && follower.log == prev_term);
    }
    if (success) {
        if (entry) follower.log = entry;
        follower.commit |= m >> 11;
    }
    next.server.set(j, follower);
    search.visit(next);
    observe_term(leader, follower.term);
    if (leader.role == LEADER && leader.term == term) {
        if (success && (prev || entry)) leader.match |= 1 << j;
        leader.next = (leader.next & ~(1 << j)) | (leader.match & 1 << j);
    }
    next.server.set(i, leader);
    search.visit(next);
}

void expand(State now) {
    for (unsigned i = 0; i < SERVERS; i++) {
        const Server was = now.server[i];
        auto change = [&](auto how) { State next = now; Server s = was; how(s, next); next.server.set(i, s); search.visit(next); };
        if (was.role != LEADER && was.term < MAX_TERM)
            change([&](Server &s, State &) { s.term++, s.role = CANDIDATE, s.voted_for = i + 1, s.votes = 1 << i; });
        if (!now.crashed) change([](Server &s, State &next) { next.crashed = 1, step_down(s), s.commit = 0, s.machine = 0; });
        if (was.commit && !was.machine)
            change([](Server &s, State &next) {
                s.machine = s.log;
                if (s.role == LEADER && !next.acknowledged) next.acknowledged = s.log;
            });
        if (was.role == CANDIDATE)
            for (unsigned j = 0; j < SERVERS; j++)
                if (j != i) request_vote(now, i, j);
        if (was.role != LEADER) continue;
        if (!was.log) change([](Server &s, State &) { s.log = s.term; });
        if (was.log == was.term && was.match && !was.commit) change([](Server &s, State &) { s.commit = 1; });
        for (unsigned j = 0; j < SERVERS; j++)
            if (j != i) append_entries(now, i, j);
    }
    State rest = now;
    rest.second = 0;
    if (now.second && now.second != now.first) receive(rest, now.second);
    rest.first = now.second;
    if (now.first) receive(rest, now.first);
}

// Logs of one entry, and one value: they match whatever they are.
bool is_safe(State now) {
    bool safe = true;
    for (unsigned i = 0; i < SERVERS; i++)
        for (unsigned j = 0; j < SERVERS; j++) {
            const Server a = now.server[i], b = now.server[j];
            safe &= i == j || a.role != LEADER || b.role != LEADER || a.term != b.term;
            safe &= !b.commit || a.log == b.log || !(a.commit || (a.role == LEADER && b.term <= a.term));
        }
    return safe;
}

int main() {
    State first{};
    first.used = 1;
    search.run(first, [](State s) { expand(s); }, [](State s) { return is_safe(s); });
}
