/*
 * The departure from a pair whose quorum device is down (internal/cluster/quorum/cede.go): the node that leaves cedes
 * its vote, and its peer keeps quorum alone. The two nodes never have quorum, or a lease, without each other.
 *
 * The network is not modelled: any node may form any view at any time, and any message or write may happen late or
 * never. That covers full disks, a full /run, a node that is lost during its departure, and nodes that leave together.
 * The quorum device votes for either node or for none, and knows nothing of ceded votes, like corosync-qnetd. Its vote
 * is exclusive, so a node that gets it waits for nothing but its own grants and its dropped rules.
 *
 * One tick is one tolerance, so each timer is a bit.
 *
 * Configurations:     -DFULL_RUN (writes to /run fail on node 0), -DMAX_VIEWS=N,
 *                     -DOLD_PEER (node 1 runs a release without ceded votes)
 * Broken rules:       -DNO_DISK_WAIT, -DNO_RETURN_DISK_WAIT, -DBYE_WITHOUT_DISK, -DBOOT_FORGETS, -DBOOT_KEEPS_VOTE,
 *                     -DNO_PREDECESSOR, -DSKIP_KNOWN_RULE, -DKEEP_UNSETTLED, -DNO_LEASE_WAIT, -DOLD_PEER_CEDES
 * Broken assumptions: -DREVERTED_DISK, -DUNBLOCK_RUNNING
 * Goal:               -DNEVER_ALONE claims that no node takes over without the device, and must fail
 */
#ifndef MAX_VIEWS
#define MAX_VIEWS 3
#endif

/* A quorum memory is packed into one number. Its rule is NORMAL, or the node that has ceded its vote. */
#define NORMAL 2
#define BIT(n) (1 << (n))
#define MEMORY(round, booted, before, rule) ((round) << 6 | (booted) << 5 | (before) << 2 | (rule))
#define RULE(m) ((m) & 3)
#define BEFORE(m) ((m) >> 2 & 7) /* the set of the rules of its unsettled predecessors */
#define BOOTED(m) ((m) >> 5 & 1)
#define ROUND(m) ((m) >> 6)
#define RULES(m) (BEFORE(m) | BIT(RULE(m)))
#define SETTLED(m) ((m) & ~(7 << 2))
#define AFTER_BOOT(m) ((m) | 1 << 5)
#define FIRST MEMORY(0, 0, 0, NORMAL)
#define NO_FILE (-1)

/* Node i has quorum alone if it has it under the rule and under all predecessors. */
#ifdef BOOT_KEEPS_VOTE
#define HAS_CEDED_VOTE(i, m) (RULES(m) == BIT(1 - (i)))
#else
#define HAS_CEDED_VOTE(i, m) (RULES(m) == BIT(1 - (i)) && !BOOTED(m))
#endif
#define MAY_USE_DEVICE(i, m) ((RULES(m) & BIT(i)) == 0)

#ifdef OLD_PEER
#define IS_OLD(i) ((i) == 1)
#else
#define IS_OLD(i) false
#endif
#if defined(OLD_PEER) && !defined(OLD_PEER_CEDES)
#define ALL_CAN_CEDE false
#else
#define ALL_CAN_CEDE true
#endif

short memory[2] = FIRST;
short disk[2] = FIRST;
#ifdef FULL_RUN
short inRun = FIRST; /* the copy in /run on node 0 */
#endif
bit running[2] = 1;
byte view[2];   /* the ballot of the installed view, or 0 */
bit alone[2];   /* that view lacks the peer */
bit quorate[2];
bit stored[2];  /* the memory of that view is on the disk */

bit granted[2]; /* the node has a lease that does not depend on the device */
bit voted[2];   /* the node has the device's vote, and a lease from it */
bit waits[2];   /* the node assumes that its peer still has a lease */

byte views;
byte pairView;    /* the newest view with both nodes */
bit dc;           /* its DC */
short pairMemory; /* the memory with which it began */
bit pending;      /* the other member may still install it */
bit opened, isSettled;
bit bye[2];       /* the node has left pairView with a Bye that reports the memory as stored */

hidden short merged, next;
hidden byte rule, before;

#define ME _pid
#define PEER (1 - _pid)
#define IN_PAIR_VIEW(i) (view[i] != 0 && view[i] == pairView)

/* A node that stops applying a rule waits for the leases that its peer may have under that rule. */
inline setMemory(m) {
#ifndef NO_LEASE_WAIT
	waits[ME] = waits[ME] || (RULES(memory[ME]) & ~RULES(m)) != 0;
#endif
	memory[ME] = (IS_OLD(ME) -> MEMORY(ROUND(m), BOOTED(m), 0, NORMAL) : m)
}

inline enter(m, isAlone, isQuorate) {
	setMemory(m);
	view[ME] = views;
	alone[ME] = isAlone;
	quorate[ME] = isQuorate;
	stored[ME] = false
}

/* advance sets next to the memory of a quorate view with the given rule, whose members remember merged. */
inline advance() {
	before = BEFORE(merged);
#if defined(SKIP_KNOWN_RULE)
	before = ((RULES(merged) & BIT(rule)) == 0 -> RULES(merged) : before);
#elif !defined(NO_PREDECESSOR)
	before = (RULE(merged) != rule -> RULES(merged) : before);
#endif
	next = MEMORY(ROUND(merged) + 1, 0, before, rule)
}

inline formAlone(m, hasDevice) {
	views++;
	pending = pending && ME == dc;
	merged = m;
#ifdef KEEP_UNSETTLED
	rule = (RULE(merged) == PEER && !BOOTED(merged) -> PEER : NORMAL);
#else
	rule = (HAS_CEDED_VOTE(ME, merged) -> PEER : NORMAL);
#endif
	advance();
	voted[ME] = voted[ME] || hasDevice;
	enter(next, true, true)
}

/* The newest memory takes precedence, and then one from this boot. Between equals, the DC may pick either. */
#define RANK(i) (2 * ROUND(memory[i]) + 1 - BOOTED(memory[i]))
#define MAY_PAIR(from) (views < MAX_VIEWS && running[0] && running[1] && RANK(from) >= RANK(1 - (from)))

inline formPair(from, newRule) {
	views++;
	merged = memory[from];
	rule = newRule;
	advance();
	pairView = views; dc = ME; pairMemory = next;
	pending = true; opened = false; isSettled = false; bye[0] = false; bye[1] = false;
	enter(next, false, true)
}

inline exitDaemon() {
	view[ME] = 0; alone[ME] = false; quorate[ME] = false; stored[ME] = false;
	pending = pending && ME == dc;
	waits[ME] = true /* a new daemon assumes that its predecessor has just granted a lease */
}

/* stop is a clean stop, which counts as a boot, or a power loss. */
inline stop() {
	exitDaemon();
	running[ME] = false; granted[ME] = false; voted[ME] = false;
#ifdef FULL_RUN
	inRun = (ME == 0 -> NO_FILE : inRun);
#endif
#ifdef BOOT_FORGETS
	memory[ME] = MEMORY(ROUND(disk[ME]), 1, 0, NORMAL)
#else
	memory[ME] = AFTER_BOOT(disk[ME])
#endif
}

#if defined(NO_DISK_WAIT)
#define ON_DISKS (stored[0] && stored[1] || RULE(memory[ME]) != NORMAL)
#elif defined(NO_RETURN_DISK_WAIT)
#define ON_DISKS (stored[0] && stored[1] || RULE(memory[ME]) == NORMAL)
#else
#define ON_DISKS (stored[0] && stored[1])
#endif
#ifdef BYE_WITHOUT_DISK
#define BYE_CEDES IN_PAIR_VIEW(ME)
#else
#define BYE_CEDES (IN_PAIR_VIEW(ME) && stored[ME])
#endif
#ifdef UNBLOCK_RUNNING
#define PEER_IS_OFF true
#else
#define PEER_IS_OFF (!running[PEER])
#endif

#define MAY_FORM (views < MAX_VIEWS && running[ME])
#define KEEPS_QUORUM(i) (quorate[i] && HAS_CEDED_VOTE(i, memory[i]))
#define HAS_QUORUM(i) (KEEPS_QUORUM(i) || quorate[i] && voted[i] && MAY_USE_DEVICE(i, memory[i]))
#define HAS_LEASE(i) (granted[i] || voted[i])

active [2] proctype node() {
end:	do
	/* A view without quorum changes no memory, so only quorate views are modelled. */
	:: d_step { MAY_FORM && HAS_CEDED_VOTE(ME, memory[ME]) -> formAlone(memory[ME], false) }
	:: d_step { MAY_FORM && MAY_USE_DEVICE(ME, memory[ME]) && !voted[PEER] -> formAlone(memory[ME], true) }
	/* pcs quorum unblock */
	:: d_step { MAY_FORM && !MAY_USE_DEVICE(ME, memory[ME]) && !voted[PEER] && PEER_IS_OFF ->
		formAlone(MEMORY(ROUND(memory[ME]), 0, 0, NORMAL), true) }
	/* Safety must not depend on when the DC lets a member cede its vote. */
	:: d_step { MAY_PAIR(0) -> formPair(0, NORMAL) }
	:: d_step { MAY_PAIR(1) -> formPair(1, NORMAL) }
	:: d_step { MAY_PAIR(0) && ALL_CAN_CEDE -> formPair(0, 0) }
	:: d_step { MAY_PAIR(1) && ALL_CAN_CEDE -> formPair(1, 0) }
	:: d_step { MAY_PAIR(0) && ALL_CAN_CEDE -> formPair(0, 1) }
	:: d_step { MAY_PAIR(1) && ALL_CAN_CEDE -> formPair(1, 1) }
	:: d_step { pending && ME != dc ->
		pending = false; opened = true;
		enter(pairMemory, false, true);
		view[ME] = pairView }

	:: d_step { view[ME] != 0 -> disk[ME] = memory[ME]; stored[ME] = true }
#ifdef FULL_RUN
	:: d_step { ME == 0 && view[ME] != 0 -> inRun = memory[ME] }
#endif
	/* The DC settles the memory, and a member learns of that from a hello, or from the Bye of a node that has ceded. */
	:: d_step { alone[ME] && stored[ME] -> setMemory(SETTLED(memory[ME])) }
	:: d_step { ME == dc && opened && IN_PAIR_VIEW(0) && IN_PAIR_VIEW(1) && ON_DISKS ->
		isSettled = true;
		setMemory(SETTLED(memory[ME])) }
	:: d_step { IN_PAIR_VIEW(ME) && (isSettled || bye[PEER] && RULE(memory[ME]) == PEER) ->
		setMemory(SETTLED(memory[ME])) }

	/* The three sources of a lease. */
	:: d_step { IN_PAIR_VIEW(0) && IN_PAIR_VIEW(1) -> granted[ME] = true; waits[PEER] = true }
	:: d_step { KEEPS_QUORUM(ME) -> granted[ME] = true }
	:: d_step { quorate[ME] && MAY_USE_DEVICE(ME, memory[ME]) && !voted[PEER] -> voted[ME] = true }

	:: d_step { running[ME] -> bye[ME] = BYE_CEDES; stop() }
	:: d_step { !running[ME] -> running[ME] = true }
	/* gpcsd restarts, and inherits the lease. */
	:: d_step { view[ME] != 0 ->
		exitDaemon();
#ifdef FULL_RUN
		next = (inRun == NO_FILE -> AFTER_BOOT(disk[0]) : (ROUND(inRun) >= ROUND(disk[0]) -> inRun : disk[0]));
		memory[ME] = (ME == 0 -> next : memory[ME])
#endif
		}
#ifdef REVERTED_DISK
	:: d_step { !running[ME] -> disk[ME] = FIRST; memory[ME] = AFTER_BOOT(FIRST) }
#endif

	:: d_step { HAS_QUORUM(0) && HAS_QUORUM(1) -> assert(false) }
	/* The DC takes over the resources of its absent peer. */
	:: d_step { alone[ME] && !waits[ME] && HAS_QUORUM(ME) && HAS_LEASE(ME) ->
#ifdef NEVER_ALONE
		assert(voted[ME]);
#endif
		assert(!HAS_LEASE(PEER)) }
	od
}

active proctype clock() {
end:	do
	:: d_step {
		granted[0] = false; voted[0] = false; waits[0] = !running[0];
		granted[1] = false; voted[1] = false; waits[1] = !running[1] }
	od
}
