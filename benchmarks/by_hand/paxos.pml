/* Paxos with 3 acceptors, 2 values and 4 ballots for SPIN: the states of the model `paxos`, packed into as few bytes as SPIN can.
 * One process with one place to be in, and each step is a d_step: there are no states in between.
 * The vote for value v in ballot b has the number 2b + v. As in the model, a message may be sent again, which changes nothing. */

byte promised[3];        /* 0 for nothing, else the ballot + 1 */
byte voted[3];           /* 0 for nothing, else the number of the vote + 1 */
byte prepare, accept;    /* messages: a bit for each ballot; for each vote that is asked for */
byte accepted[3];        /* a bit for each vote */
short promise[3];        /* from bit b * b on: a bit for no vote and for each vote below ballot b */

#define SENT(a, b)       ((promise[a] >> (b * b)) & ((2 << (2 * b)) - 1))
#define LATEST(votes)    ((votes) >= 16 -> (votes) >> 4 : ((votes) >= 4 -> (votes) >> 2 : (votes)))
#define ALLOWED(b, v, x, y) \
    (SENT(x, b) && SENT(y, b) && \
     ((SENT(x, b) | SENT(y, b)) == 1 || ((LATEST((SENT(x, b) | SENT(y, b)) >> 1) >> v) & 1)))
#define CHOSEN           ((accepted[0] & accepted[1]) | (accepted[0] & accepted[2]) | (accepted[1] & accepted[2]))

#define PREPARE(b) \
    :: d_step { prepare = prepare | (1 << b) }
#define PROMISE(a, b) \
    :: d_step { ((prepare >> b) & 1) && promised[a] <= b -> \
                promised[a] = b + 1; promise[a] = promise[a] | (1 << (b * b + voted[a])) }
#define PROPOSE(b, v) \
    :: d_step { !((accept >> (2 * b)) & 3) && (ALLOWED(b, v, 0, 1) || ALLOWED(b, v, 0, 2) || ALLOWED(b, v, 1, 2)) -> \
                accept = accept | (1 << (2 * b + v)) }
#define ACCEPT(a, b, v) \
    :: d_step { ((accept >> (2 * b + v)) & 1) && promised[a] <= b + 1 -> \
                promised[a] = b + 1; voted[a] = 2 * b + v + 1; accepted[a] = accepted[a] | (1 << (2 * b + v)) }
#define BALLOT(b) \
    PREPARE(b) PROPOSE(b, 0) PROPOSE(b, 1) \
    PROMISE(0, b) PROMISE(1, b) PROMISE(2, b) \
    ACCEPT(0, b, 0) ACCEPT(1, b, 0) ACCEPT(2, b, 0) \
    ACCEPT(0, b, 1) ACCEPT(1, b, 1) ACCEPT(2, b, 1)

active proctype protocol()
{
end: do
    BALLOT(0) BALLOT(1) BALLOT(2) BALLOT(3)
    :: d_step { (CHOSEN & 85) && (CHOSEN & 170) -> assert(false) }
    od
}
