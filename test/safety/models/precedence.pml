/*
 * A model of internal/cluster/replica/precedence.go, which decides whose CIB wins when nodes form a view.
 *
 * Forming a view is one step, except that only its DC may get to install it. An edit reaches any subset of the
 * view's members. Disk writes are immediate. The search is bounded by MAX_VIEWS, MAX_WRITES and MAX_BOOTS.
 * Without a flag from the last two groups, no assertion may fail.
 *
 * The cluster:
 *   -DTWO_NODE    two nodes with two_node, wait_for_all and fencing
 *   -DQDEVICE     two nodes and a quorum device, which may give its vote to either node
 *   (neither)     three nodes
 * An additional fault:
 *   -DWIPE        nodes may boot with an empty disk
 * A promise that does not hold:
 *   -DANY_DISK    a durable edit survives even if a node with an empty disk is needed for a majority
 * Weaker rules:
 *   -DON_ENTRY    a CIB takes the ballot of every quorate view on entry
 *   -DANY_WRITE   the DC's bookkeeping counts as an edit
 *   -DNO_WAIT     a lone node of two takes the ballot before it has fenced its peer
 *   -DEPOCH_WINS  only a view with a majority gives its ballot; otherwise the higher epoch wins
 *   -DNO_FALLBACK a rebooted node of two keeps the ballot of a view that its peer may not have installed
 */

#if defined(TWO_NODE) || defined(QDEVICE)
#define N 2
#define MAX_VIEWS 5
#define MAX_WRITES 3
#define MAX_BOOTS 1
#else
#define N 3
#define MAX_VIEWS 4
#define MAX_WRITES 2
#define MAX_BOOTS 2
#endif

/* Sets of nodes and sets of edits are bit masks. */
#define ALL ((1 << N) - 1)
#define HAS(set, n) (((set) >> (n)) & 1)
#define MAJORITY(set) (2 * (HAS(set, 0) + HAS(set, 1) + HAS(set, 2)) > N)

typedef CIB {
    byte ballot;  /* lineage: counter * N + the DC's number */
    byte survivor;  /* lineage: 2 for a survivor, 1 for lowestBallot; both are just above that ballot */
    byte agreed;  /* lineage: the epoch that a quorate view agreed on */
    byte fallbackRank;  /* the lineage that a reboot restores, if fallbackAgreed is not 0 */
    byte fallbackAgreed;  /* one more than that lineage's agreed epoch */
    byte epoch;
    byte edits
}

CIB cib[N];
byte counter[N];   /* the highest ballot counter that the node has promised to */
byte view[N];      /* the ballot of the node's open view, or 0 */
byte members[N];
bool opened[N];    /* all members have installed the view of which the node is the DC */
bool quorate[N];
bool seenAll[N];   /* wait_for_all is satisfied */
bool fencedPeer[N];
bool deferred[N];  /* edited while waiting to fence the peer */

byte views, writes, boots;
byte durable;      /* the edits that must never be lost */
bool diverged;     /* an edit was made on a CIB that lacked a durable edit, so one of them has to lose */

byte wiped;        /* the nodes that have not been in a view with a majority since they lost their disks */
byte copies[MAX_WRITES];  /* for each edit, the nodes that have stored it and have not been wiped since */

hidden byte i, j, best, top, holders;

#define BLANK(n) (cib[n].ballot == 0 && cib[n].agreed == 0)
#define RANK(n) (3 * cib[n].ballot + cib[n].survivor)
#define BETTER(a, b) (RANK(a) > RANK(b) || (RANK(a) == RANK(b) && \
    (cib[a].agreed > cib[b].agreed || (cib[a].agreed == cib[b].agreed && cib[a].epoch > cib[b].epoch))))

#if defined(EPOCH_WINS)
#define AWAITS_FENCING(n) (!MAJORITY(members[n]))
#elif defined(TWO_NODE) && !defined(NO_WAIT)
#define AWAITS_FENCING(n) (members[n] != ALL && !fencedPeer[n])
#else
#define AWAITS_FENCING(n) false
#endif

#ifdef EPOCH_WINS
#define DEFERS false
#else
#define DEFERS true
#endif

#ifdef ON_ENTRY
#define RAISES_ON_ENTRY(n) quorate[n]
#else
#define RAISES_ON_ENTRY(n) (quorate[n] && MAJORITY(members[n]) && !BLANK(n))
#endif

#ifdef ANY_WRITE
#define RAISES(isEdit) true
#else
#define RAISES(isEdit) (isEdit)
#endif

inline copyCIB(to, from) {
    cib[to].ballot = cib[from].ballot; cib[to].survivor = cib[from].survivor; cib[to].agreed = cib[from].agreed;
    cib[to].fallbackRank = cib[from].fallbackRank; cib[to].fallbackAgreed = cib[from].fallbackAgreed;
    cib[to].epoch = cib[from].epoch; cib[to].edits = cib[from].edits
}

inline clearFallback(n) { cib[n].fallbackRank = 0; cib[n].fallbackAgreed = 0 }

inline takeBallot(n) {
#if defined(TWO_NODE) && !defined(NO_FALLBACK)
    if
    :: members[n] != ALL -> clearFallback(n)
    :: members[n] == ALL && !cib[n].fallbackAgreed ->
        cib[n].fallbackRank = (RANK(n) -> RANK(n) : 1);
        cib[n].fallbackAgreed = 1 + (BLANK(n) -> cib[n].epoch : cib[n].agreed)
    :: else -> skip
    fi;
#endif
    cib[n].ballot = view[n]; cib[n].survivor = false; cib[n].agreed = cib[n].epoch; deferred[n] = false
}

/* formView makes dc the DC of the nodes in set. Only the nodes in installed enter the view. */
inline formView(dc, set, installed, deviceVote) {
    views++; best = dc; top = 0;
    for (i : 0 .. N - 1) {
        if :: HAS(set, i) && BETTER(i, best) -> best = i :: else -> skip fi;
        if :: HAS(set, i) && counter[i] > top -> top = counter[i] :: else -> skip fi
    }
    for (i : 0 .. N - 1) {
#ifdef WIPE
        /* An empty CIB never replaces a configured one. */
        assert(!HAS(set, i) || cib[i].edits == 0 || cib[best].edits != 0);
#endif
        if :: HAS(set, i) -> counter[i] = top + 1; view[i] = 0 :: else -> skip fi;
        if :: HAS(installed, i) && i != best -> copyCIB(i, best); deferred[i] = false :: else -> skip fi
    }
    for (i : 0 .. N - 1) {
        if
        :: HAS(installed, i) ->
            view[i] = (top + 1) * N + dc; members[i] = set;
#ifdef TWO_NODE
            if :: set == ALL -> seenAll[i] = true; fencedPeer[i] = false :: else -> skip fi;
            quorate[i] = seenAll[i];
#else
            quorate[i] = MAJORITY(set) || deviceVote;
#endif
            if :: RAISES_ON_ENTRY(i) -> takeBallot(i) :: else -> skip fi
        :: else -> skip
        fi
    }
#ifdef WIPE
    /*
     * A view with a majority begins with every durable edit that is still on a disk. That does not hold once a node with an
     * empty disk was needed for a majority, because it has forgotten both its edits and its promises.
     */
#if N == 3 && !defined(ANY_DISK)
    diverged = diverged || MAJORITY(set) && !MAJORITY(set & ~wiped);
#endif
    wiped = (MAJORITY(set) -> wiped & ~installed : wiped);
    for (j : 0 .. MAX_WRITES - 1) {
        assert(!MAJORITY(set) || diverged || !HAS(durable, j) || copies[j] == 0 || HAS(cib[dc].edits, j))
    }
    skip
#else
    /* A view with a majority begins with every durable edit. */
    assert(!MAJORITY(set) || diverged || (cib[dc].edits & durable) == durable)
#endif
}

/* write applies an edit, or bookkeeping, on the DC and on those nodes in reached that are still in its view. */
inline write(dc, reached, isEdit) {
    holders = 0;
#ifdef QDEVICE
    diverged = diverged || (isEdit && quorate[dc] && (cib[dc].edits & durable) != durable);
#endif
    cib[dc].epoch++;
    cib[dc].edits = cib[dc].edits | (isEdit << writes);
    if
    :: !quorate[dc] ->
        if :: RAISES(isEdit) && RANK(dc) == 0 -> cib[dc].agreed = cib[dc].epoch :: else -> skip fi
    :: quorate[dc] && cib[dc].ballot == view[dc] -> cib[dc].agreed = cib[dc].epoch
    :: quorate[dc] && cib[dc].ballot != view[dc] && RAISES(isEdit) ->
        if
        :: AWAITS_FENCING(dc) -> cib[dc].agreed = cib[dc].epoch; deferred[dc] = DEFERS
        :: else -> takeBallot(dc)
        fi
    :: else -> skip
    fi;
    for (i : 0 .. N - 1) {
        if
        :: i == dc || (HAS(reached & members[dc], i) && view[i] == view[dc]) -> copyCIB(i, dc); holders = holders | (1 << i)
        :: else -> skip
        fi
    }
    /* A majority makes an edit durable. So does a lone node with the device's vote or with a fenced peer. */
#ifdef TWO_NODE
    if :: isEdit && (holders == ALL || fencedPeer[dc]) -> durable = durable | (1 << writes) :: else -> skip fi;
#else
    if
    :: isEdit && quorate[dc] && (MAJORITY(holders) || holders == members[dc]) -> durable = durable | (1 << writes)
    :: else -> skip
    fi;
#endif
#ifdef WIPE
    copies[writes] = holders;
#endif
    writes++
}

/* A booted node skips the ballots that it had reserved. */
inline boot(n) {
    view[n] = 0; members[n] = 0; quorate[n] = false; seenAll[n] = false; fencedPeer[n] = false; deferred[n] = false;
    counter[n] = counter[n] + 2;
    if
    :: cib[n].fallbackAgreed ->
        cib[n].ballot = cib[n].fallbackRank / 3; cib[n].survivor = cib[n].fallbackRank % 3;
        cib[n].agreed = cib[n].fallbackAgreed - 1; clearFallback(n)
    :: else -> skip
    fi
}

#define SELF (1 << _pid)
#define NEXT (1 << ((_pid + 1) % N))
#define PREVIOUS (1 << ((_pid + N - 1) % N))
#define CAN_WRITE (writes < MAX_WRITES && view[_pid] != 0 && view[_pid] % N == _pid && opened[_pid])

inline propose(set, installed, deviceVote) {
    formView(_pid, (set), (installed), deviceVote);
    opened[_pid] = ((set) == (installed))
}

active [N] proctype node() {
end:
    do
    :: d_step { views < MAX_VIEWS -> propose(SELF, SELF, false) }
    :: d_step { views < MAX_VIEWS -> propose(ALL, ALL, false) }
    :: d_step { views < MAX_VIEWS -> propose(ALL, SELF, false) }
    :: d_step { CAN_WRITE -> write(_pid, ALL, 1) }
    :: d_step { CAN_WRITE -> write(_pid, SELF, 1) }
    :: d_step { CAN_WRITE -> write(_pid, ALL, 0) }
#if N == 3
    :: d_step { views < MAX_VIEWS -> propose(SELF | NEXT, SELF | NEXT, false) }
    :: d_step { views < MAX_VIEWS -> propose(SELF | PREVIOUS, SELF | PREVIOUS, false) }
    :: d_step { CAN_WRITE -> write(_pid, NEXT, 1) }
#else
    :: d_step { boots < MAX_BOOTS -> boots++; boot(_pid) }
#endif
#ifdef QDEVICE
    /* The device takes its vote from the other node first. */
    :: d_step { views < MAX_VIEWS -> quorate[1 - _pid] = false; propose(SELF, SELF, true) }
#endif
#ifdef TWO_NODE
    :: d_step { view[_pid] != 0 && quorate[_pid] && members[_pid] == SELF && !fencedPeer[_pid] ->
        boot(1 - _pid); fencedPeer[_pid] = true;
        if :: deferred[_pid] -> takeBallot(_pid) :: else -> skip fi }
    /* The node hears that its peer has rebooted, although no fencing is confirmed. Its edits must now be kept. */
    :: d_step { deferred[_pid] && view[_pid] != 0 && !seenAll[1 - _pid] ->
#ifdef WIPE
        for (j : 0 .. MAX_WRITES - 1) { copies[j] = (HAS(durable, j) -> copies[j] : SELF) }
#endif
        cib[_pid].survivor = 2; clearFallback(_pid); durable = durable | cib[_pid].edits }
    /* The node learns that both nodes have stored the view's ballot. */
    :: d_step { view[_pid] != 0 && cib[0].ballot == view[_pid] && cib[1].ballot == view[_pid] -> clearFallback(_pid) }
#endif
#ifdef WIPE
    :: d_step { boots < MAX_BOOTS -> boots++; boot(_pid); counter[_pid] = 0; wiped = wiped | SELF;
        for (j : 0 .. MAX_WRITES - 1) { copies[j] = copies[j] & ~SELF }
        cib[_pid].ballot = 0; cib[_pid].survivor = false; cib[_pid].agreed = 0; cib[_pid].epoch = 0; cib[_pid].edits = 0 }
#endif
    od
}
