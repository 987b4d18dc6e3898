/*
 * The membership lease (internal/cluster/lease): without fencing, a virtual IP is never
 * on two nodes, whatever the network loses or delays.
 *
 * Timers hold the ticks that remain. The network is not modelled: any heartbeat, grant or
 * INSTALL may happen at any time or never, and any node may propose any view.
 *
 * Each grant carries its duration, which is the sender's tolerance. With -DCHANGES=N, the
 * nodes change their tolerances up to N times, one node at a time.
 *
 * Configurations:  -DNODES=2|3, -DDEVICE (quorum device), -DTIE_BREAKER, -DTWO_NODE, -DCHANGES=N
 * Broken rules:    -DGRANT_TO_ALL, -DDC_GRANTS_ONLY, -DFORGET_GRANTS, -DNO_GUARD,
 *                  -DNO_CONFIRMATION, -DSTART_WITHOUT_LEASE, -DWAIT_OWN_TOLERANCE,
 *                  -DFORGET_LONGEST, -DKEEP_LONG_LEASE
 */
#define SHORT 1
#define LONG 2
#define GUARD 1
#ifndef CHANGES
#define CHANGES 0
#endif
#ifndef MAX_VIEWS
#define MAX_VIEWS 3
#endif
#define ALL ((1 << NODES) - 1)
#define IN(i, set) ((set) >> (i) & 1)
#define COUNT(set) (IN(0, set) + IN(1, set) + IN(2, set))
#define GIVEN(from, to) given[(from) * NODES + (to)]
#define DECREMENT(t) t = (t > 0 -> t - 1 : 0)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define MIN(a, b) ((a) < (b) -> (a) : (b))

#if defined(TWO_NODE)
#define QUORUM(set) ((set) != 0)
#elif defined(TIE_BREAKER)
#define QUORUM(set) IN(0, set)
#else
#define QUORUM(set) (2 * COUNT(set) > NODES)
#endif

byte view[NODES];           /* members of each node's installed view */
byte ballot[NODES];
byte given[NODES * NODES];  /* time left on the grants that a node gave */
byte lease[NODES];
byte tolerance[NODES] = LONG;
byte longest[NODES] = LONG; /* the stored bound of a node's grants, which survives a restart */
byte changes;
byte vote[NODES];           /* time left on the quorum device's vote */
byte deviceBusy;            /* time until the device may vote for another node */
byte address;               /* the nodes that have the virtual IP */
byte releaseIn[NODES];      /* time until a node has removed the IP unless it renews its lease */

byte dcs;                   /* the nodes that are the DC of their installed view */
byte waitFor[NODES];        /* on a DC: time until the excluded nodes have removed the IP */
byte confirmed;             /* the DCs whose view a quorum confirmed after that time */
byte proposer, pending;     /* the newest view's DC, and the members that have not installed it */
byte views;

hidden byte a, b;

/* install makes node i stop granting to non-members, and reports its grants to the DC. */
inline install(i, restarted) {
	view[i] = view[proposer];
	ballot[i] = views;
	confirmed = confirmed & ~(1 << i);
	pending = pending & ~(1 << i);
	dcs = dcs & ~(1 << i) | (pending == 0 -> 1 << proposer : 0);
	for (a : 0 .. NODES - 1) {
		b = GIVEN(i, a);
#if defined(FORGET_GRANTS)
		b = (restarted -> 0 : b);
#elif defined(FORGET_LONGEST)
		b = (restarted -> tolerance[i] : b);
#else
		b = (restarted -> longest[i] : b);
#endif
#ifdef WAIT_OWN_TOLERANCE
		b = MIN(b, tolerance[i]);
#endif
#ifdef DC_GRANTS_ONLY
		b = (i == proposer -> b : 0);
#endif
#ifdef NO_GUARD
		waitFor[proposer] = (IN(a, view[i]) -> waitFor[proposer] : MAX(waitFor[proposer], b));
#else
		waitFor[proposer] = (IN(a, view[i]) -> waitFor[proposer] : MAX(waitFor[proposer], b + GUARD));
#endif
	}
	skip
}

inline extend(i, ticks) {
	lease[i] = MAX(lease[i], MIN(ticks, tolerance[i]));
	releaseIn[i] = (IN(i, address) -> lease[i] + GUARD : 0)
}

/* A node that lowers its tolerance gives up the part of its lease that exceeds it. */
inline changeTolerance(i) {
	changes++;
	tolerance[i] = SHORT + LONG - tolerance[i];
	longest[i] = MAX(longest[i], tolerance[i]);
#ifndef KEEP_LONG_LEASE
	lease[i] = MIN(lease[i], tolerance[i]);
	releaseIn[i] = MIN(releaseIn[i], tolerance[i] + GUARD);
#endif
}

#define ME _pid
#define PEER1 ((ME + 1) % NODES)
#define PEER2 ((ME + 2) % NODES)
#ifdef GRANT_TO_ALL
#define GRANTS_TO(p) (p != ME)
#else
#define GRANTS_TO(p) (p != ME && IN(p, view[ME]))
#endif
#define COUNTS(p) (IN(p, view[ME]) && ballot[p] <= ballot[ME])
#define GRANT_FROM(p, ticks) (COUNTS(p) && GIVEN(p, ME) >= ticks -> 1 << p : 0)
#define GRANTED(ticks) (QUORUM(1 << ME | GRANT_FROM(PEER1, ticks) | GRANT_FROM(PEER2, ticks)) || vote[ME] >= ticks)
#ifdef NO_CONFIRMATION
#define FOLLOWED true
#else
#define FOLLOWER(p) (ballot[p] == ballot[ME] -> 1 << p : 0)
#define FOLLOWED (QUORUM(1 << ME | FOLLOWER(PEER1) | FOLLOWER(PEER2)) || vote[ME] > 0)
#endif
#ifdef START_WITHOUT_LEASE
#define MAY_START (QUORUM(view[ME]) || vote[ME] > 0)
#else
#define MAY_START ((QUORUM(view[ME]) || vote[ME] > 0) && lease[ME] > 0)
#endif

/* With three nodes, the nodes are symmetric, so only node 0 needs to propose the first view. */
#define MAY_PROPOSE (views < MAX_VIEWS && (views > 0 || ME == 0 || NODES == 2))

inline propose(members) {
	views++;
	waitFor[proposer] = (IN(proposer, dcs) -> waitFor[proposer] : 0);
	proposer = ME;
	pending = members;
	view[ME] = members;
	waitFor[ME] = 0;
	install(ME, false)
}

active [NODES] proctype node() {
end:	do
	:: d_step { GRANTS_TO(PEER1) -> GIVEN(ME, PEER1) = MAX(GIVEN(ME, PEER1), tolerance[ME]) }
	:: d_step { GRANTS_TO(PEER2) -> GIVEN(ME, PEER2) = MAX(GIVEN(ME, PEER2), tolerance[ME]) }
#if CHANGES > 0
	:: d_step { changes < CHANGES -> changeTolerance(ME) }
	/* A peer's heartbeat announces its tolerance, which releases any longer grant. */
	:: d_step { GIVEN(ME, PEER1) > tolerance[PEER1] -> GIVEN(ME, PEER1) = tolerance[PEER1] }
	:: d_step { GIVEN(ME, PEER2) > tolerance[PEER2] -> GIVEN(ME, PEER2) = tolerance[PEER2] }
	/* The stored bound is lowered when the longer grants have ended. */
	:: d_step { GIVEN(ME, PEER1) <= tolerance[ME] && GIVEN(ME, PEER2) <= tolerance[ME] -> longest[ME] = tolerance[ME] }
#endif
	/* A grant arrives with at most the time that its sender has left on it. */
	:: d_step { GRANTED(SHORT) -> extend(ME, SHORT) }
	:: d_step { GRANTED(LONG) -> extend(ME, LONG) }
	:: d_step { MAY_PROPOSE -> propose(ALL) }
	:: d_step { MAY_PROPOSE -> propose(ALL & ~(1 << PEER1)) }
#if NODES == 3
	:: d_step { MAY_PROPOSE -> propose(ALL & ~(1 << PEER2)) }
#endif
	:: d_step { IN(ME, pending) -> install(ME, false) }
	:: d_step { IN(ME, pending) -> install(ME, true) }
#ifdef DEVICE
	/* The device votes for one partition, and for another only after that vote and the guard time. */
	:: d_step { (deviceBusy == 0 || vote[ME] > 0) && view[ME] == 1 << ME -> vote[ME] = LONG; deviceBusy = LONG + GUARD }
#endif
	:: d_step { IN(ME, dcs) && waitFor[ME] == 0 && FOLLOWED -> confirmed = confirmed | 1 << ME }
	/* The DC starts the IP if no member has it. */
	:: d_step { IN(ME, confirmed) && (address & view[ME]) == 0 && MAY_START ->
		assert(address == 0);
		address = 1 << ME;
		releaseIn[ME] = lease[ME] + GUARD }
	od
}

active proctype clock() {
end:	do
	:: d_step {
		DECREMENT(deviceBusy);
		for (a : 0 .. NODES - 1) {
			DECREMENT(lease[a]);
			DECREMENT(vote[a]);
			DECREMENT(waitFor[a]);
			DECREMENT(releaseIn[a]);
			address = (releaseIn[a] == 0 -> address & ~(1 << a) : address);
			for (b : 0 .. NODES - 1) { DECREMENT(GIVEN(a, b)) }
		}
		skip }
	od
}
