/* The model `raft-paper` with commands=1 for SPIN: the same variables and steps, and the five properties of Figure 3.
 *
 *     spin -DSERVERS=2 -DMAX_TERM=2 -DMAX_LOG=1 -DRESTARTS=0 -a raft_paper.pml
 *     cc -O3 -DSAFETY -DNOREDUCE -o pan pan.c && ./pan
 *
 * Each step is atomic and resets `choice`, so SPIN stores exactly the states of the model. */

#if SERVERS < 2 || SERVERS > 7 || MAX_TERM < 1 || MAX_TERM > 3 || !defined(MAX_LOG) || MAX_LOG > 2 || !defined(RESTARTS)
#error "define SERVERS in 2..7, MAX_TERM in 1..3, MAX_LOG in 0..2 and RESTARTS in 0..1"
#endif

#define MAJORITY  (SERVERS / 2 + 1)
#define TERMS     (MAX_TERM + 1)
#define INDEXES   (MAX_LOG + 1)
#define NONE      SERVERS
#define FOLLOWER  0
#define CANDIDATE 1
#define LEADER    2
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* With one command, an entry is its term. A log has two bits per entry, from the lowest on, and is below LOGS. */
#if MAX_LOG == 2
#define LOGS (4 * MAX_TERM + MAX_TERM + 1)
#else
#define LOGS (MAX_LOG * MAX_TERM + 1)
#endif
#define LENGTH(log)               (((log) > 0) + ((log) > 3))
#define TERM_AT(log, index)       ((((log) << 2) >> (2 * (index))) & 3)
#define PREFIX(log, count)        ((log) & ((1 << (2 * (count))) - 1))
#define SLICE(log, prev, count)   PREFIX((log) >> (2 * (prev)), count)
#define END_AT(log, index, term)  (PREFIX(log, (index) - 1) | ((term) << (2 * ((index) - 1))))

/* A message is a mixed-radix number: sender, term and body. No bit is spent on term 0 or on messages to oneself. */
#define FIRST_VOTE_REPLY     (INDEXES * TERMS)
#define FIRST_APPEND_ENTRIES (FIRST_VOTE_REPLY + 2)
#define FIRST_APPEND_REPLY   (FIRST_APPEND_ENTRIES + INDEXES * TERMS * LOGS * INDEXES)
#define BODIES               (FIRST_APPEND_REPLY + 2 * INDEXES)
#define MESSAGES             ((SERVERS - 1) * MAX_TERM * BODIES)

#define REQUEST_VOTE(index, term)    ((index) + INDEXES * (term))
#define VOTE_REPLY(granted)          (FIRST_VOTE_REPLY + (granted))
#define APPEND_REPLY(success, index) (FIRST_APPEND_REPLY + (success) + 2 * (index))
#define APPEND_ENTRIES(index, term, entries, commit) \
    (FIRST_APPEND_ENTRIES + (index) + INDEXES * ((term) + TERMS * ((entries) + LOGS * (commit))))

typedef Server {
    unsigned current_term : 2;
    unsigned voted_for : 3 = NONE;
    unsigned log : 4;
    unsigned role : 2 = FOLLOWER;
    unsigned commit_index : 2;
    unsigned votes : SERVERS;
    unsigned won : 2;
    unsigned committed : 4;
    byte next_index[SERVERS] = 1;
    byte match_index[SERVERS];
    byte inbox[(MESSAGES + 7) / 8]    /* the network: a bit for each message ever sent to this server */
}

Server servers[SERVERS];
short choice;                         /* the arguments of the current step, and 0 between steps */

#define me servers[_pid]

/* Temporaries of a d_step, which are not part of the state. */
hidden int message, src, term, log_index, log_term, entries, leader_commit, granted, success;
hidden int i, j, k, n, count, last, entry, body, sent;

/* -- The network */

inline send(dst) {
    sent = _pid - (_pid > dst) + (SERVERS - 1) * (me.current_term - 1 + MAX_TERM * body);
    servers[dst].inbox[sent >> 3] = servers[dst].inbox[sent >> 3] | (1 << (sent & 7))
}

#define READ_FIELD(field, radix) field = message % (radix); message = message / (radix)

/* Advance `choice` to a message of the inbox, or to at least MESSAGES if none is left. */
inline find_message() {
    do
    :: choice < MESSAGES && !((me.inbox[choice >> 3] >> (choice & 7)) & 1) ->
        choice = (me.inbox[choice >> 3] >> (choice & 7) -> choice + 1 : (choice | 7) + 1)
    :: else -> break
    od;
    skip
}

/* -- All servers */

inline update_term() {
    if
    :: term > me.current_term ->
        me.current_term = term;
        me.voted_for = NONE;
        me.role = FOLLOWER
    :: else
    fi
}

inline commit_through(index) {
    me.commit_index = MAX(me.commit_index, index)
}

inline restart() {
    me.role = FOLLOWER;
    me.commit_index = 0
}

/* -- Leader election */

inline start_election() {
    me.current_term++;
    last = LENGTH(me.log);
    body = REQUEST_VOTE(last, TERM_AT(me.log, last));
    for (j : 0 .. SERVERS - 1) {
        if
        :: j != _pid -> send(j)
        :: else
        fi
    }
    me.role = CANDIDATE;
    me.voted_for = _pid;
    me.votes = 1 << _pid
}

#define IS_UP_TO_DATE (log_term > TERM_AT(me.log, last) || (log_term == TERM_AT(me.log, last) && log_index >= last))

inline on_request_vote() {
    READ_FIELD(log_index, INDEXES);
    READ_FIELD(log_term, TERMS);
    last = LENGTH(me.log);
    granted = term == me.current_term && (me.voted_for == NONE || me.voted_for == src) && IS_UP_TO_DATE;
    me.voted_for = (granted -> src : me.voted_for);
    body = VOTE_REPLY(granted);
    send(src)
}

inline count_vote() {
    me.votes = me.votes | (1 << src);
    count = 0;
    for (j : 0 .. SERVERS - 1) {
        count = count + ((me.votes >> j) & 1)
    }
    if
    :: count >= MAJORITY ->
        me.role = LEADER;
        for (j : 0 .. SERVERS - 1) {
            me.next_index[j] = LENGTH(me.log) + 1;
            me.match_index[j] = 0
        }
    :: else
    fi
}

inline on_vote_reply() {
    granted = message - FIRST_VOTE_REPLY;
    if
    :: me.role == CANDIDATE && term == me.current_term && granted -> count_vote()
    :: else
    fi
}

/* -- Log replication */

inline client_request() {
    me.log = END_AT(me.log, LENGTH(me.log) + 1, me.current_term)
}

inline append_entries() {
    j = (_pid + 1 + choice / INDEXES) % SERVERS;
    count = choice % INDEXES;
    log_index = me.next_index[j] - 1;
    if
    :: log_index + count <= LENGTH(me.log) ->
        entries = SLICE(me.log, log_index, count);
        body = APPEND_ENTRIES(log_index, TERM_AT(me.log, log_index), entries, me.commit_index);
        send(j)
    :: else
    fi
}

inline append_new_entries() {
    for (k : log_index + 1 .. last) {
        entry = TERM_AT(entries, k - log_index);
        if
        :: TERM_AT(me.log, k) != entry ->
            assert(me.role != LEADER || k > LENGTH(me.log));    /* leader append-only: no other step removes entries */
            me.log = END_AT(me.log, k, entry)
        :: else
        fi
    }
}

inline on_append_entries() {
    message = message - FIRST_APPEND_ENTRIES;
    READ_FIELD(log_index, INDEXES);
    READ_FIELD(log_term, TERMS);
    READ_FIELD(entries, LOGS);
    READ_FIELD(leader_commit, INDEXES);
    if
    :: term == me.current_term && me.role == CANDIDATE -> me.role = FOLLOWER
    :: else
    fi;
    if
    :: term < me.current_term || log_index > LENGTH(me.log) || TERM_AT(me.log, log_index) != log_term ->
        body = APPEND_REPLY(false, 0);
        send(src)
    :: else ->
        last = log_index + LENGTH(entries);
        append_new_entries();
        n = MIN(leader_commit, last);
        commit_through(n);
        body = APPEND_REPLY(true, last);
        send(src)
    fi
}

inline advance_commit_index() {
    for (n : me.commit_index + 1 .. LENGTH(me.log)) {
        count = 0;
        for (j : 0 .. SERVERS - 1) {
            count = count + (j == _pid || me.match_index[j] >= n)
        }
        if
        :: count >= MAJORITY && TERM_AT(me.log, n) == me.current_term -> commit_through(n)
        :: else
        fi
    }
}

inline on_append_reply() {
    message = message - FIRST_APPEND_REPLY;
    READ_FIELD(success, 2);
    READ_FIELD(log_index, INDEXES);
    if
    :: me.role == LEADER && term == me.current_term && success ->
        me.match_index[src] = MAX(me.match_index[src], log_index);
        me.next_index[src] = me.match_index[src] + 1;
        advance_commit_index()
    :: me.role == LEADER && term == me.current_term && !success ->
        me.next_index[src] = MAX(me.next_index[src] - 1, 1)
    :: else
    fi
}

/* -- The steps */

/* Only a received message can change what a server has won or committed, apart from the term of a new election. */
inline record() {
    if
    :: me.role == LEADER ->
        me.won = me.current_term;
        for (k : LENGTH(me.committed) + 1 .. me.commit_index) {
            me.committed = END_AT(me.committed, k, TERM_AT(me.log, k))
        }
    :: me.role != LEADER && me.won < me.current_term -> me.won = 0
    :: else
    fi
}

inline receive() {
    message = choice;
    READ_FIELD(src, SERVERS - 1);
    src = src + (src >= _pid);
    READ_FIELD(term, MAX_TERM);
    term++;
    update_term();
    if
    :: message < FIRST_VOTE_REPLY -> on_request_vote()
    :: FIRST_VOTE_REPLY <= message && message < FIRST_APPEND_ENTRIES -> on_vote_reply()
    :: FIRST_APPEND_ENTRIES <= message && message < FIRST_APPEND_REPLY -> on_append_entries()
    :: else -> on_append_reply()
    fi;
    record()
}

active [SERVERS] proctype server()
{
    do
    :: d_step { RESTARTS -> restart() }
    :: d_step { me.role != LEADER && me.current_term < MAX_TERM -> start_election(); record() }
    :: d_step { me.role == LEADER && LENGTH(me.log) < MAX_LOG -> client_request() }
    :: atomic {
        me.role == LEADER;
        do
        :: choice < (SERVERS - 1) * INDEXES - 1 -> choice++
        :: d_step { append_entries(); choice = 0 }; break
        od
    }
    :: atomic {
        d_step { find_message() };
        do
        :: d_step { choice < MESSAGES -> choice++; find_message() }
        :: d_step { choice < MESSAGES -> receive(); choice = 0 }; break
        :: choice >= MESSAGES -> choice = 0; break
        od
    }
    od
}

/* -- The state invariants of Figure 3 */

#define SHARE_PREFIX(index) (PREFIX(servers[i].log, index) == PREFIX(servers[j].log, index))
#define HAS_COMMITTED(index) (PREFIX(servers[i].log, index) == PREFIX(servers[j].committed, index))

inline election_safety() {
    assert(i == j || servers[i].won == 0 || servers[i].won != servers[j].won)
}

inline log_matching() {
    for (k : 1 .. MIN(LENGTH(servers[i].log), LENGTH(servers[j].log))) {
        assert(TERM_AT(servers[i].log, k) != TERM_AT(servers[j].log, k) || SHARE_PREFIX(k))
    }
}

inline leader_completeness() {
    assert(servers[i].role != LEADER || servers[j].current_term > servers[i].current_term ||
           HAS_COMMITTED(LENGTH(servers[j].committed)))
}

inline state_machine_safety() {
    assert(HAS_COMMITTED(MIN(servers[i].commit_index, LENGTH(servers[j].committed))))
}

active proctype invariants()
{
    do
    :: d_step {
        for (i : 0 .. SERVERS - 1) {
            for (j : 0 .. SERVERS - 1) {
                election_safety();
                log_matching();
                leader_completeness();
                state_machine_safety()
            }
        }
        skip
    }
    od
}
