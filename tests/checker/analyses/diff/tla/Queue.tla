------------------------------- MODULE Queue -------------------------------
\* Who wants a lock waits in a queue.
EXTENDS Integers, Sequences
CONSTANTS Client, Nobody
VARIABLES holder, waiting, turns

Init == /\ holder = Nobody
        /\ waiting = <<>>
        /\ turns = [c \in Client |-> 0]

Ask(c) == /\ holder # c
          /\ \A i \in 1..Len(waiting) : waiting[i] # c
          /\ waiting' = Append(waiting, c)
          /\ UNCHANGED <<holder, turns>>

Grant == /\ holder = Nobody /\ waiting # <<>>
         /\ holder' = Head(waiting)
         /\ waiting' = Tail(waiting)
         /\ UNCHANGED turns

Release(c) == /\ holder = c
              /\ holder' = Nobody
              /\ turns' = [turns EXCEPT ![c] = 1 - @]
              /\ UNCHANGED waiting

Next == Grant \/ \E c \in Client : Ask(c) \/ Release(c)
Spec == Init /\ [][Next]_<<holder, waiting, turns>>

Exclusive == holder = Nobody \/ holder \in Client
=============================================================================
