// The model `raft-full` without optional features: 3 servers, 2 terms, logs of two entries, one late message.
// Like Quorate, it follows a step through its transient states, stores one state per orbit, checks the safety
// properties in every state, and keeps parents. It has no coverage and no counters. A state is three words.
#include "search.h"

#include <algorithm>
#include <vector>

constexpr unsigned SERVERS = 3, MAX_TERM = 2, MAX_LOG = 2, PERMUTATIONS = 6;

// -- logs: the length in two bits, and then two bits for the term of each entry

constexpr unsigned length(unsigned log) { return log & 3; }
constexpr unsigned term_at(unsigned log, unsigned index) { return index ? log >> 2 * index & 3 : 0; }
constexpr unsigned last_position(unsigned log) { return term_at(log, length(log)) << 2 | length(log); }
constexpr unsigned joined(unsigned log, unsigned more) { return (log | (more & ~3u) << 2 * length(log)) + length(more); }

constexpr unsigned prefix(unsigned log, unsigned count) {
    count = std::min(count, length(log));
    return (log & ((4u << 2 * count) - 4)) | count;
}

constexpr unsigned slice(unsigned log, unsigned after, unsigned last) {
    return (prefix(log, last) >> 2 >> 2 * after) << 2 | (last - after);
}

// -- rows: two bits for each server

constexpr unsigned cell(unsigned row, unsigned server) { return row >> 2 * server & 3; }

constexpr unsigned with_cell(unsigned row, unsigned server, unsigned value) {
    return (row & ~(3u << 2 * server)) | value << 2 * server;
}

// -- states

enum Role { FOLLOWER, CANDIDATE, LEADER };
enum Kind { VOTE, VOTE_REPLY, APPEND, APPEND_REPLY };

// `sent` is the row of nextIndex minus one. `voted_for` is 0, or a server plus one. The disk always equals the memory.
struct Server { uint32_t sent : 6, match : 6, votes : 3, voted_for : 2, commit : 2, log : 6, role : 2, term : 2, rest : 3; };
constexpr unsigned BITS_WITH_SERVERS = 17;

// What the properties remember of a term. `leader` is 0, or a server plus one.
struct Term { uint16_t leader : 2, log : 6, committed : 2, rest : 6; };

// Everything except the network.
struct Core {
    Server server[SERVERS];
    Term terms[MAX_TERM];

    Term &term(unsigned number) { return terms[number - 1]; }
    Term term(unsigned number) const { return terms[number - 1]; }
    unsigned __int128 bits() const { return as<unsigned __int128>(*this); }
};

// A message is never 0, because its term is not.
constexpr unsigned message(Kind kind, unsigned src, unsigned dst, unsigned term, unsigned payload) {
    return src | dst << 2 | kind << 4 | term << 6 | payload << 8;
}

// The greater message comes first. A state with two messages is transient.
struct State {
    Core core;
    uint32_t first, second;

    bool operator==(const State &other) const {
        return core.bits() == other.core.bits() && first == other.first && second == other.second;
    }

    Word hash() const {
        const Word low = core.bits(), high = core.bits() >> 64, network = Word{second} << 32 | first;
        const Word sum = (low ^ low >> 31) * 0x9E3779B97F4A7C15 + (high ^ high >> 29) * 0xBF58476D1CE4E5B9
                       + (network ^ network >> 30) * 0x94D049BB133111EB;
        return (sum ^ sum >> 32) * 0xD6E8FEB86659FD93;
    }
};

// -- properties

inline void require(bool holds, const char *property) {
    if (holds) return;
    std::printf("%s is violated\n", property);
    std::exit(12);
}

void check_step(const Core &before, const Core &now) {
    Term longest = now.term(1);
    for (unsigned t = 1; t <= MAX_TERM; t++) {
        const Term term = now.term(t);
        require(prefix(term.log, length(before.term(t).log)) == before.term(t).log, "leader_append_only");
        if (term.committed > longest.committed) longest = term;
        for (unsigned u = t + 1; u <= MAX_TERM; u++) {
            const Term later = now.term(u);
            const unsigned both = std::min(term.committed, later.committed);
            require(!later.leader || prefix(later.log, term.committed) == prefix(term.log, term.committed), "leader_completeness");
            require(prefix(term.log, both) == prefix(later.log, both), "state_machine_safety");
        }
    }
    unsigned copies = 0;
    for (const Server &s : now.server) {
        require(s.role != LEADER || s.log == now.term(s.term).log, "leader_append_only");
        for (unsigned index = 1; index <= length(s.log); index++)
            require(prefix(s.log, index) == prefix(now.term(term_at(s.log, index)).log, index), "log_matching");
        bool follows_a_leader = !s.commit;
        for (const Term term : now.terms)
            follows_a_leader |= s.commit <= term.committed && prefix(s.log, s.commit) == prefix(term.log, s.commit);
        require(follows_a_leader, "state_machine_safety");
        copies += prefix(s.log, longest.committed) == prefix(longest.log, longest.committed);
    }
    require(2 * copies > SERVERS, "no_acknowledged_write_lost");
}

// -- steps

inline void become(Server &s, Role role) { s.role = role, s.votes = 0, s.sent = 0, s.match = 0; }

inline void count_vote(Core &core, unsigned i, unsigned voter) {
    Server &s = core.server[i];
    s.votes |= 1 << voter;
    if (2 * __builtin_popcount(s.votes) <= int{SERVERS}) return;
    become(s, LEADER);
    s.sent = with_cell(length(s.log) * 0b010101, i, 0);
    Term &term = core.term(s.term);
    require(!term.leader || term.leader == i + 1, "election_safety");
    term.leader = i + 1, term.log = s.log;
}

// Returns the payload of the reply: an index, and whether the entries were stored.
inline unsigned handle_append(Server &s, unsigned term, unsigned payload) {
    const unsigned previous = payload & 3, previous_term = payload >> 2 & 3, commit = payload >> 4 & 3, entries = payload >> 6;
    if (term == s.term) become(s, FOLLOWER);
    if (term < s.term || previous > length(s.log) || term_at(s.log, previous) != previous_term) return length(s.log) << 1;
    const unsigned last = previous + length(entries), wanted = joined(prefix(s.log, previous), entries);
    if (prefix(s.log, last) != wanted) s.log = wanted;
    s.commit = std::max<unsigned>(s.commit, std::min(commit, last));
    return last << 1 | 1;
}

inline void handle_append_reply(Server &s, unsigned follower, unsigned payload) {
    const int index = payload >> 1, sent = cell(s.sent, follower), match = cell(s.match, follower);
    const bool is_stored = payload & 1;
    if (is_stored) s.match = with_cell(s.match, follower, std::max(match, index));
    s.sent = with_cell(s.sent, follower, is_stored ? std::max(sent, index) : std::max(std::min(sent - 1, index), match));
}

// Returns the reply, or 0.
inline unsigned handle(Core &core, unsigned m) {
    const unsigned src = m & 3, dst = m >> 2 & 3, term = m >> 6 & 3, payload = m >> 8;
    Server &s = core.server[dst];
    if (term > s.term) s.term = term, s.voted_for = 0, become(s, FOLLOWER);
    switch (m >> 4 & 3) {
    case VOTE: {
        const bool granted = term == s.term && (!s.voted_for || s.voted_for == src + 1) && payload >= last_position(s.log);
        if (granted) s.voted_for = src + 1;
        return message(VOTE_REPLY, dst, src, s.term, granted);
    }
    case VOTE_REPLY:
        if (payload && term == s.term && s.role == CANDIDATE) count_vote(core, dst, src);
        return 0;
    case APPEND:
        return message(APPEND_REPLY, dst, src, s.term, handle_append(s, term, payload));
    default:
        if (term == s.term && s.role == LEADER) handle_append_reply(s, src, payload);
        return 0;
    }
}

// Calls `change(core)` or `send(message)` for each step of a server that receives nothing.
template <class Change, class Send> inline void own_steps(const Core &now, unsigned i, Change change, Send send) {
    const Server s = now.server[i];
    if (s.role != LEADER && s.term < MAX_TERM) {
        Core next = now;
        next.server[i].term++, next.server[i].voted_for = i + 1;
        become(next.server[i], CANDIDATE);
        count_vote(next, i, i);
        change(next);
    }
    for (unsigned j = 0; j < SERVERS; j++) {
        if (j == i) continue;
        if (s.role == CANDIDATE) send(message(VOTE, i, j, s.term, last_position(s.log)));
        const unsigned previous = cell(s.sent, j), header = previous | term_at(s.log, previous) << 2 | s.commit << 4;
        for (unsigned last = previous; s.role == LEADER && last <= length(s.log); last++)
            send(message(APPEND, i, j, s.term, header | slice(s.log, previous, last) << 6));
    }
    if (s.role != LEADER) return;
    if (length(s.log) < MAX_LOG) {
        Core next = now;
        next.term(s.term).log = next.server[i].log = joined(s.log, s.term << 2 | 1);
        change(next);
    }
    // With the leader's own copy, one more is a majority.
    const unsigned replicated = std::max(cell(s.match, (i + 1) % SERVERS), cell(s.match, (i + 2) % SERVERS));
    for (unsigned index = s.commit + 1; index <= std::min(replicated, length(s.log)); index++) {
        if (term_at(s.log, index) != s.term) continue;
        Core next = now;
        next.term(s.term).committed = next.server[i].commit = index;
        change(next);
    }
}

// -- symmetry

constexpr unsigned IMAGE[PERMUTATIONS][SERVERS] = {{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}};

// For one permutation, the images of a row, of `votes` with `voted_for`, and of the two ends of a message.
struct Renaming { uint8_t row[64], ballot[32], ends[16]; } renamings[PERMUTATIONS];

void fill_renaming(Renaming &renaming, const unsigned *image) {
    for (unsigned j = 0; j < SERVERS; j++) {
        for (unsigned row = 0; row < 64; row++) renaming.row[row] |= cell(row, j) << 2 * image[j];
        for (unsigned ballot = 0; ballot < 32; ballot++) {
            renaming.ballot[ballot] |= (ballot >> j & 1) << image[j];
            if (ballot >> 3 == j + 1) renaming.ballot[ballot] |= (image[j] + 1) << 3;
        }
        for (unsigned dst = 0; dst < SERVERS; dst++) renaming.ends[j | dst << 2] = image[j] | image[dst] << 2;
    }
}

inline Core renamed(const Core &core, unsigned permutation) {
    const Renaming &renaming = renamings[permutation];
    Core image = core;
    for (unsigned i = 0; i < SERVERS; i++) {
        const uint32_t bits = as<uint32_t>(core.server[i]), others = bits >> BITS_WITH_SERVERS << BITS_WITH_SERVERS;
        const uint32_t rows = renaming.row[bits & 63] | renaming.row[bits >> 6 & 63] << 6;
        image.server[IMAGE[permutation][i]] = as<Server>(others | rows | renaming.ballot[bits >> 12 & 31] << 12);
    }
    for (Term &term : image.terms) term.leader = renaming.ballot[term.leader << 3] >> 3;
    return image;
}

// A number that a server keeps under every permutation.
inline unsigned signature(const Core &core, unsigned i) {
    const Server s = core.server[i], a = core.server[(i + 1) % SERVERS], b = core.server[(i + 2) % SERVERS];
    const unsigned own = as<uint32_t>(s) >> BITS_WITH_SERVERS << 2 | (s.voted_for == i + 1) << 1 | !s.voted_for;
    return own << 8 | (cell(a.sent, i) + cell(b.sent, i)) << 4 | (cell(a.match, i) + cell(b.match, i));
}

// Replaces a state that has at most one message by the least of its images with sorted signatures. Returns the size of its orbit.
inline unsigned canonicalize(State &state) {
    const State original = state;
    unsigned signatures[SERVERS], equal_images = 0;
    for (unsigned i = 0; i < SERVERS; i++) signatures[i] = signature(original.core, i);
    for (unsigned permutation = 0; permutation < PERMUTATIONS; permutation++) {
        unsigned moved[SERVERS];
        for (unsigned i = 0; i < SERVERS; i++) moved[IMAGE[permutation][i]] = signatures[i];
        if (moved[0] > moved[1] || moved[1] > moved[2]) continue;
        const Core core = permutation ? renamed(original.core, permutation) : original.core;
        const unsigned m = original.first ? (original.first & ~15u) | renamings[permutation].ends[original.first & 15] : 0;
        const bool is_tied = core.bits() == state.core.bits();
        if (!equal_images || core.bits() < state.core.bits() || (is_tied && m < state.first)) state = {core, m, 0}, equal_images = 1;
        else equal_images += is_tied && m == state.first;
    }
    return PERMUTATIONS / equal_images;
}

// -- the search

class ChainSearch {
    static constexpr unsigned SLOT_BITS = 21, RECENT_BITS = 13, WAITING = 48;
    struct Waiting { State state; uint32_t orbit, parent; };

    // A slot holds the number of a state plus one. The table has its final size from the start.
    uint32_t *const slots = reserve<uint32_t>(ONE << SLOT_BITS), *const parents = reserve<uint32_t>(ONE << SLOT_BITS);
    State *const states = reserve<State>(ONE << SLOT_BITS), *const recent = reserve<State>(ONE << RECENT_BITS);
    std::vector<Waiting> waiting;
    uint32_t stored = 0, root = 0;
    size_t distinct = 0;

    static Word home(const State &state) { return state.hash() >> (64 - SLOT_BITS); }

    void end_chain(State state) {
        const unsigned orbit = canonicalize(state);
        __builtin_prefetch(&slots[home(state)]);
        waiting.push_back({state, orbit, root});
    }

    void insert_waiting() {
        for (const Waiting &one : waiting)
            if (const uint32_t slot = slots[home(one.state)]) __builtin_prefetch(&states[slot - 1]);
        for (const Waiting &one : waiting) {
            Word place = home(one.state);
            while (slots[place] && !(states[slots[place] - 1] == one.state)) place = (place + 1) & ((ONE << SLOT_BITS) - 1);
            if (slots[place]) continue;
            states[stored] = one.state, parents[stored] = one.parent;
            slots[place] = ++stored;
            distinct += one.orbit;
        }
        waiting.clear();
    }

    void visit(const Core &core, unsigned one, unsigned other) {
        const State state{core, std::max(one, other), std::min(one, other)};
        State &seen = recent[state.hash() >> (64 - RECENT_BITS)];
        if (seen == state) return;
        seen = state;
        if (!state.second) return end_chain(state);
        lose_or_deliver(core, state.first, state.second);
        if (state.second != state.first) lose_or_deliver(core, state.second, state.first);
    }

    void lose_or_deliver(const Core &core, unsigned m, unsigned other) {
        visit(core, other, 0);
        Core next = core;
        const unsigned reply = handle(next, m);
        if (next.bits() != core.bits()) check_step(core, next);
        visit(next, other, reply);
    }

    void expand(const State state) {
        const auto change = [&](const Core &next) { check_step(state.core, next), visit(next, state.first, 0); };
        const auto send = [&](unsigned m) { visit(state.core, state.first, m); };
        for (unsigned i = 0; i < SERVERS; i++) own_steps(state.core, i, change, send);
        if (!state.first) return;
        lose_or_deliver(state.core, state.first, 0);
        // The network duplicates the message.
        send(state.first);
    }

  public:
    // Prints the stored states, and the distinct states that they stand for.
    void run() {
        end_chain(State{});
        insert_waiting();
        for (root = 0; root < stored; root++) {
            expand(states[root]);
            if (waiting.size() > WAITING || root + 1 == stored) insert_waiting();
        }
        std::printf("%u %zu\n", stored, distinct);
    }
};

int main() {
    for (unsigned permutation = 0; permutation < PERMUTATIONS; permutation++) fill_renaming(renamings[permutation], IMAGE[permutation]);
    ChainSearch().run();
}
