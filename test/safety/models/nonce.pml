/*
 * The nonce in the record of a database (internal/agent/postgresql): on a pair with a witness, every
 * primary has all acknowledged commits.
 *
 * The model has no clock, lease, quorum or fencing. Both nodes may act at any time, so a node can be
 * paused between any two steps for as long as its peer needs. An action can be killed after any step.
 * A write can reach either disk without being acknowledged. When the nodes meet, either CIB can win.
 *
 * A record is a number that holds its primary, whether that may commit alone, its nonce, the nonce's
 * number of swaps, and its generation. Timelines, forced promotions and asynchronous replication are
 * left to the tests in internal/agent/postgresql/actions.
 *
 * Faults:        -DERASE        The witness loses its nonce. That also covers the first nonce.
 *                -DREVERT       The witness returns to any earlier nonce. This can lose commits.
 *                -DREVERT_PAST  The same, but only to a nonce from which no node could continue.
 * Broken rules:  -DNO_SWAP, -DNO_DC_CHECK, -DACK_ANY_NEW_NONCE, -DNO_COMPARISON, -DKEEP_ATTRIBUTE,
 *                -DCOPY_NONCE, -DREUSE_SAVED_NONCE, -DIGNORE_SWAPS, -DREPAIR_ALONE
 *
 * REVERT fails and REVERT_PAST passes. A reverted witness thus loses commits only if it returns to the
 * nonce of a record that a node still takes for the latest, or to one that this node has saved for that
 * record. That node can then continue alone, without the commits that its peer has acknowledged alone.
 */
#ifndef WRITES
#define WRITES 3 /* attempts to write the record */
#endif

#define RECORD(primary, lone, nonce, generation) ((primary) | (lone) << 1 | (nonce) << 2 | (generation) << 8)
#define PRIMARY(r) ((r) & 1)
#define LONE(r) ((r) >> 1 & 1)
#define NONCE(r) ((r) >> 2 & 63)
#define GENERATION(r) ((r) >> 8)
/* A nonce has a unique serial number above 0. 0 stands for no nonce. */
#define NEW_NONCE(swaps) ((swaps) << 3 | writes + 1)
#define SERIAL(nonce) ((nonce) & 7)
#define SWAPS(nonce) ((nonce) >> 3)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#ifdef IGNORE_SWAPS
#define RANK(r) GENERATION(r)
#else
#define RANK(r) (SWAPS(NONCE(r)) * 16 + GENERATION(r))
#endif
#define LATEST(i) (RANK(copy[i]) > RANK(cib[i]) -> copy[i] : cib[i])
#define FIRST RECORD(0, 0, 1, 0)

/* On the disks */
short cib[2] = FIRST;
short copy[2] = FIRST;  /* the agent's copy of the record */
byte base[2];           /* the nonce of the record from which the node has last tried to swap */
byte claimed[2];        /* the serial numbers of those attempts, as a set */
bool hasAll[2] = true;  /* the node's data has all acknowledged commits */
byte witness = 1;
byte backup;            /* an earlier nonce of the witness */

/* In memory */
byte attribute[2] = 1;  /* the nonce that the node has published */
byte seen[2] = 1;       /* the peer's attribute in the node's CIB, which a partition does not change at once */
bool isPrimary[2];      /* the server accepts writes */
bool isAlone[2];        /* its commits wait for no standby */
bool follows[2];        /* the server confirms its peer's commits */
bool together = true;   /* the nodes have one CIB, and reach each other's servers */

byte writes, faults;

#define IS_CLAIMED(i, r, nonce) \
    ((base[i] == NONCE(r) || claimed[i] >> SERIAL(NONCE(r)) & 1) && claimed[i] >> SERIAL(nonce) & 1)
#define MAY_SWAP(i, r, nonce) ((nonce) == NONCE(r) || IS_CLAIMED(i, r, nonce))

inline publish(value) {
    attribute[me] = value;
    if
    :: together -> seen[peer] = value
    :: else
    fi
}

/* write replaces the record "stored" with "next", and sets isAcked. needsBoth is the DC's rule. */
inline write(needsBoth) {
    if
    :: cib[me] != stored
    :: cib[me] == stored && together -> cib[0] = next; cib[1] = next; isAcked = true
    :: cib[me] == stored && together -> together = false; cib[peer] = next
    /* The peer's disk fails, and a later action copies the unacknowledged record. */
    :: cib[me] == stored && together -> together = false; cib[me] = next; copy[me] = next
    :: cib[me] == stored && !together -> cib[me] = next; isAcked = !needsBoth
    fi
}

/* act lets the server follow an acknowledged record. The action can be killed before that. */
inline act() {
    if
    :: isAcked ->
        assert(hasAll[me]);
        copy[me] = next; isPrimary[me] = true; isAlone[me] = LONE(next)
    :: true
    fi
}

inline forget() {
    stored = 0; next = 0; found = 0; isAcked = false
}

#ifdef NO_DC_CHECK
#define SHARED_NEEDS_BOTH false
#else
#define SHARED_NEEDS_BOTH true
#endif
#if defined(NO_DC_CHECK) || defined(ACK_ANY_NEW_NONCE)
#define RENEWAL_NEEDS_BOTH false
#else
#define RENEWAL_NEEDS_BOTH true
#endif
/* The DC evaluates this condition together with a write that has no swap. */
#ifdef NO_COMPARISON
#define HAS_COMPARED (seen[me] != 0 || together)
#else
#define HAS_COMPARED (seen[me] == NONCE(stored))
#endif

proctype agent(bit me) {
    bit peer = 1 - me;
    short stored, next;
    byte found;
    bool isAcked;

idle:
    atomic { /* read the CIB, and bring the older of its record and the copy up to date */
        forget();
        copy[me] = LATEST(me);
        if
        :: copy[me] != cib[me] && together -> cib[0] = copy[me]; cib[1] = copy[me]
        :: copy[me] != cib[me] && !together && SWAPS(NONCE(copy[me])) > SWAPS(NONCE(cib[me])) -> cib[me] = copy[me]
        :: else
        fi;
        stored = cib[me];
        /* A read needs the acknowledgement of each member, so it shows a partition. */
        seen[me] = (together -> seen[me] : 0);
        found = (together -> NONCE(stored) : 0);
        publish(found);
        found = 0;
        follows[me] = PRIMARY(copy[me]) == peer;
        if
        :: follows[me] -> isPrimary[me] = false; isAlone[me] = false
        :: else
        fi;
        if
        :: stored = 0; goto idle
        /* A standby seals itself and is promoted, the last primary is promoted again, or the primary
           stops waiting for its standby. */
        :: writes < WRITES && (PRIMARY(copy[me]) == me || !LONE(copy[me])) ->
            writes++; follows[me] = false;
            next = RECORD(me, 1, NONCE(copy[me]), GENERATION(copy[me]) + 1);
            found = NEW_NONCE(0)
        /* The primary makes its commits wait, and records a standby that has caught up. */
        :: writes < WRITES && isPrimary[me] && together && follows[peer] ->
            writes++; isAlone[me] = false; hasAll[peer] = hasAll[me];
            next = RECORD(me, 0, NONCE(copy[me]), GENERATION(copy[me]) + 1);
            found = NEW_NONCE(0)
        :: writes < WRITES && isPrimary[me] && stored == copy[me] ->
            writes++;
            next = RECORD(me, LONE(stored), NEW_NONCE(SWAPS(NONCE(stored))), GENERATION(stored) + 1);
            goto renew
#ifdef REPAIR_ALONE
        :: isPrimary[me] && SWAPS(witness) <= SWAPS(NONCE(copy[me])) ->
#else
        /* No node can have replaced a primary that commits alone, so it repairs a witness that is behind. */
        :: isAlone[me] && LONE(copy[me]) && (witness == 0 || SWAPS(witness) < SWAPS(NONCE(copy[me]))) ->
#endif
            found = witness; next = copy[me]; goto swap_last
        fi
    }
    if
    :: atomic { stored == copy[me] && HAS_COMPARED -> write(SHARED_NEEDS_BOTH); act(); forget(); goto idle }
#ifdef NO_SWAP
    :: atomic { write(false); act(); forget(); goto idle }
#else
    :: atomic { /* withdraw the attribute, read the witness, save a new nonce, and swap */
#ifndef KEEP_ATTRIBUTE
        publish(0);
#endif
        if
        :: !MAY_SWAP(me, copy[me], witness) -> forget(); goto idle
#ifdef REUSE_SAVED_NONCE
        :: IS_CLAIMED(me, copy[me], witness) && witness != NONCE(copy[me]) -> found = witness
#endif
        :: MAY_SWAP(me, copy[me], witness) ->
            found = found | (MAX(SWAPS(witness), SWAPS(NONCE(copy[me]))) + 1) << 3;
            if
            :: base[me] != NONCE(copy[me]) && !(claimed[me] >> SERIAL(NONCE(copy[me])) & 1) ->
                base[me] = NONCE(copy[me]); claimed[me] = 0
            :: else
            fi;
            claimed[me] = claimed[me] | 1 << SERIAL(found);
            witness = found
        fi;
        next = RECORD(me, LONE(next), found, GENERATION(next));
        found = 0
       }
       atomic {
        if
        :: write(false);
            if
            :: isAcked -> base[me] = 0; claimed[me] = 0; act()
            :: true
            fi
        :: true /* the action is killed */
        fi;
        forget(); goto idle
       }
#endif
    fi;

renew: /* read the witness, write a new nonce to both disks, and swap */
    atomic {
        found = witness;
#ifdef COPY_NONCE
        next = RECORD(me, LONE(next), (witness -> witness : NONCE(next)), GENERATION(next))
#endif
    }
    atomic {
        if
        :: HAS_COMPARED -> write(RENEWAL_NEEDS_BOTH)
        :: true
        fi;
        if
        :: isAcked -> copy[me] = next
        :: else -> forget(); goto idle
        fi
    }
swap_last:
    atomic {
        if
        :: witness == found -> witness = NONCE(next)
        :: true
        fi;
        forget(); goto idle
    }
}

/* A node could continue from a nonce if its latest record has it, or if it has saved it. */
#define IS_HELD(i, nonce) (MAY_SWAP(i, LATEST(i), nonce) || MAY_SWAP(i, copy[i], nonce))

inline commit(i) {
    assert(hasAll[i]);
    hasAll[1 - i] = hasAll[1 - i] && !isAlone[i]
}

init {
    atomic { isPrimary[0] = true; follows[1] = true; run agent(0); run agent(1) }
    do
    :: atomic { isPrimary[0] && (isAlone[0] || together && follows[1]) -> commit(0) }
    :: atomic { isPrimary[1] && (isAlone[1] || together && follows[0]) -> commit(1) }
    :: atomic { together -> together = false }
    :: atomic { /* the nodes meet, and either CIB wins */
        !together ->
        if
        :: cib[0] = cib[1]
        :: cib[1] = cib[0]
        fi;
        seen[0] = attribute[1]; seen[1] = attribute[0]; together = true
       }
    /* A node loses power. */
    :: atomic { !together -> isPrimary[0] = false; isAlone[0] = false; follows[0] = false; attribute[0] = 0 }
    :: atomic { !together -> isPrimary[1] = false; isAlone[1] = false; follows[1] = false; attribute[1] = 0 }
#ifdef ERASE
    :: atomic { faults == 0 -> faults++; witness = 0 }
#endif
#if defined(REVERT) || defined(REVERT_PAST)
    :: atomic { faults == 0 && backup == 0 -> backup = witness }
#endif
#ifdef REVERT
    :: atomic { faults == 0 && backup -> faults++; witness = backup; backup = 0 }
#endif
#ifdef REVERT_PAST
    :: atomic { faults == 0 && backup && !IS_HELD(0, backup) && !IS_HELD(1, backup) -> faults++; witness = backup; backup = 0 }
#endif
    od
}
