// The model `raft-tla` with 3 servers, 2 terms, logs of one entry and a sorted list of two messages. A state is two words.
// Its invariants here: election_safety, log_matching, leader_completeness, state_machine_safety.
#include "search.h"

constexpr unsigned SERVERS = 3, MAX_TERM = 2;
enum { FOLLOWER, CANDIDATE, LEADER };
enum { REQUEST_VOTE, VOTE, APPEND_ENTRIES, APPENDED };

// A log is the term of its entry, or 0. `next` and `match` have a bit for each server: the next index is 2, the match is 1.
struct Server { uint32_t term : 2, voted_for : 2, role : 2, log : 2, commit : 1, responded : 3, votes : 3, next : 3, match : 3, rest : 11; };
// A message is never 0. The greater of two comes first.
struct State { Three<Server> server; Word first : 32, second : 32; };
constexpr unsigned message(unsigned kind, unsigned src, unsigned dst, unsigned term, unsigned content) {
    return kind | src << 2 | dst << 4 | term << 6 | content << 8;
}

Search<State, 25> search;

// A step that leaves a server so, and may send a message. Beyond the bounds it is only counted.
inline void step(State next, unsigned i, Server s, unsigned sent = 0) {
    if (sent && (next.second || next.first == sent)) return search.count();
    if (sent > next.first) next.second = next.first, next.first = sent;
    else if (sent) next.second = sent;
    next.server.set(i, s);
    search.visit(next);
}

inline void receive(State rest, unsigned m) {
    const unsigned j = m >> 2 & 3, i = m >> 4 & 3, term = m >> 6 & 3, content = m >> 8;
    Server s = rest.server[i];
    if (term > s.term) {
        s.term = term, s.role = FOLLOWER, s.voted_for = 0;
        return step(rest, i, s, m);
    }
    switch (m & 3) {
    case REQUEST_VOTE: {
        const bool granted = term == s.term && content >= s.log && (!s.voted_for || s.voted_for == j + 1);
        if (granted) s.voted_for = j + 1;
        return step(rest, i, s, message(VOTE, i, j, s.term, granted));
    }
    case VOTE:
        if (term == s.term) s.responded |= 1 << j, s.votes |= content << j;
        return step(rest, i, s);
    case APPENDED:
        if (term == s.term) {
            const unsigned matches = (content == 3) << j;
            s.next = (s.next & ~(1 << j)) | matches;
            if (content) s.match = (s.match & ~(1 << j)) | matches;
        }
        return step(rest, i, s);
    }
    const unsigned prev_term = content & 3, entry = content >> 2 & 3, commit = content >> 4;
    if (term == s.term && s.role == LEADER) return;
    if (term == s.term && s.role == CANDIDATE) return s.role = FOLLOWER, step(rest, i, s, m);
    if (term < s.term || (prev_term && s.log != prev_term)) return step(rest, i, s, message(APPENDED, i, j, s.term, 0));
    if (!entry || s.log == entry) return s.commit = commit, step(rest, i, s, message(APPENDED, i, j, s.term, prev_term || entry ? 3 : 1));
    s.log = s.log ? 0 : entry;
    step(rest, i, s, m);
}

void expand(State now) {
    for (unsigned i = 0; i < SERVERS; i++) {
        const Server was = now.server[i];
        auto change = [&](auto how) { Server s = was; how(s); step(now, i, s); };
        if (was.role != LEADER) {
            if (was.term == MAX_TERM) search.count();
            else change([](Server &s) { s.term++, s.role = CANDIDATE, s.voted_for = 0, s.responded = 0, s.votes = 0; });
        }
        if (was.role == CANDIDATE) {
            for (unsigned j = 0; j < SERVERS; j++)
                if (!(was.responded >> j & 1)) step(now, i, was, message(REQUEST_VOTE, i, j, was.term, was.log));
            if (was.votes & (was.votes - 1)) change([](Server &s) { s.role = LEADER, s.next = s.log ? 7 : 0, s.match = 0; });
        }
        if (was.role != LEADER) continue;
        if (was.log) search.count();
        else change([](Server &s) { s.log = s.term; });
        change([&](Server &s) { s.commit |= s.log == s.term && (s.match & ~(1 << i)); });
        for (unsigned j = 0; j < SERVERS; j++) {
            const unsigned content = (was.next >> j & 1 ? was.log : was.log << 2) | (was.commit && was.log) << 4;
            if (j != i) step(now, i, was, message(APPEND_ENTRIES, i, j, was.term, content));
        }
    }
    State rest = now;
    rest.second = 0;
    if (now.second) receive(rest, now.second);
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
    for (unsigned i = 0; i < SERVERS; i++) first.server.set(i, Server{1});
    search.run(first, [](State s) { expand(s); }, [](State s) { return is_safe(s); });
}
