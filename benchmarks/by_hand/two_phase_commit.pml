/* Two-phase commit with 9 resource managers for SPIN: the states of the model `two-phase-commit`, a bit for each manager in a set.
 * One process with one place to be in, and each step is a d_step: there are no states in between. */

short prepared, committed, aborted;   /* the resource managers; who is in none of these is working */
short sent, heard;                    /* whose Prepared is in the network, and has reached the transaction manager */
byte decision;                        /* 0 for none, 1 for commit, 2 for abort: its state, and its message */

#define WORKING(r) (!((prepared | committed | aborted) >> r & 1))
#define MANAGER(r) \
    :: d_step { decision == 0 && (sent >> r & 1) -> heard = heard | 1 << r } \
    :: d_step { WORKING(r) -> prepared = prepared | 1 << r; sent = sent | 1 << r } \
    :: d_step { WORKING(r) -> aborted = aborted | 1 << r } \
    :: d_step { decision == 1 -> prepared = prepared & ~(1 << r); aborted = aborted & ~(1 << r); committed = committed | 1 << r } \
    :: d_step { decision == 2 -> prepared = prepared & ~(1 << r); committed = committed & ~(1 << r); aborted = aborted | 1 << r }

active proctype protocol()
{
end: do
    MANAGER(0) MANAGER(1) MANAGER(2) MANAGER(3) MANAGER(4) MANAGER(5) MANAGER(6) MANAGER(7) MANAGER(8)
    :: d_step { decision == 0 && heard == 511 -> decision = 1 }
    :: d_step { decision == 0 -> decision = 2 }
    :: d_step { committed && aborted -> assert(false) }
    od
}
