// A breadth-first search as one would write it for a single protocol: what the benchmarks compare with.
// The successors of a block of states wait in a buffer while the processor fetches their places in a table of whole states,
// which has its final size from the start. No parents are kept. A state is one or two words, and never all zeros.
#pragma once
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <sys/mman.h>

using Word = uint64_t;
constexpr Word ONE = 1;

template <class T> T *reserve(size_t count) {
    void *memory = mmap(nullptr, count * sizeof(T), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (memory == MAP_FAILED) { std::perror("mmap"); std::exit(1); }
    madvise(memory, count * sizeof(T), MADV_HUGEPAGE);
    return static_cast<T *>(memory);
}

template <class To, class From> To as(const From &from) { To to; std::memcpy(&to, &from, sizeof to); return to; }

constexpr unsigned field(Word word, unsigned at, unsigned bits) { return word >> at & ((1 << bits) - 1); }
constexpr Word with_field(Word word, unsigned at, unsigned bits, Word value) { return (word & ~(((ONE << bits) - 1) << at)) | value << at; }

inline size_t depth_argument(int count, char **arguments) {
    const int depth = count == 2 ? std::atoi(arguments[1]) : 0;
    if (depth < 1) { std::fprintf(stderr, "usage: %s DEPTH\n", arguments[0]); std::exit(2); }
    return depth;
}

// Records of 21 bits in one word, so that a state stays in registers.
template <class Record> struct Three {
    Word bits;
    Record operator[](unsigned i) const { return as<Record>(uint32_t(bits >> 21 * i & 0x1FFFFF)); }
    void set(unsigned i, Record one) { bits = (bits & ~(Word{0x1FFFFF} << 21 * i)) | Word{as<uint32_t>(one)} << 21 * i; }
};

template <class State, int TABLE_BITS> class Search {
    static constexpr int WORDS = sizeof(State) / sizeof(Word), BLOCK = 64, MOST_STEPS = 128;
    struct Packed {
        Word word[WORDS];
        bool operator==(const Packed &other) const { return !((word[0] ^ other.word[0]) | (word[WORDS - 1] ^ other.word[WORDS - 1])); }
    };

    Packed *const table = reserve<Packed>(ONE << TABLE_BITS), *const states = reserve<Packed>(ONE << TABLE_BITS);
    Packed current{};
    struct { Packed state; Word place; } waiting[BLOCK * MOST_STEPS];
    size_t found = 0, generated = 0, pending = 0;

    template <class Holds> void settle(Holds holds) {
        for (size_t k = 0; k < pending; k++) {
            const Packed state = waiting[k].state;
            Word place = waiting[k].place;
            while (!(table[place] == Packed{}) && !(table[place] == state)) place = (place + 1) & ((ONE << TABLE_BITS) - 1);
            if (table[place] == state) continue;
            if (!holds(as<State>(state))) { std::puts("an invariant is violated"); std::exit(12); }
            table[place] = states[found++] = state;
        }
        pending = 0;
    }

  public:
    // Steps whose states are not kept.
    void count(size_t steps = 1) { generated += steps; }

    void visit(const State &next) {
        const Packed state = as<Packed>(next);
        generated++;
        if (state == current) return;
        const Word hash = state.word[0] * 0x9E3779B97F4A7C15 + (WORDS > 1 ? state.word[WORDS - 1] * 0xC2B2AE3D27D4EB4F : 0);
        const Word place = (hash ^ hash >> 32) * 0xD6E8FEB86659FD93 >> (64 - TABLE_BITS);
        __builtin_prefetch(&table[place], 1);
        waiting[pending++] = {state, place};
    }

    // Prints the distinct states and the generated ones, as Quorate counts them. The first state has depth 1.
    template <class Expand, class Holds> void run(const State &first, Expand expand, Holds holds, size_t max_depth = SIZE_MAX) {
        visit(first);
        settle(holds);
        for (size_t at = 0, depth = 1; at < found && depth < max_depth; depth++)
            for (const size_t level_end = found; at < level_end;) {
                for (const size_t end = at + BLOCK < level_end ? at + BLOCK : level_end; at < end; at++) expand(as<State>(current = states[at]));
                settle(holds);
            }
        std::printf("%zu %zu\n", found, generated);
    }
};
