/*
 * The quorum device's vote in a pair (internal/cluster/qdevice and qnetd/vote): two nodes never act
 * on a lease from the vote at once. The winner of an exclusive vote acts immediately, and the winner
 * of any other vote one tolerance later. lease.pml covers the grants between the nodes, and the guard time.
 *
 * The nodes are symmetric, so only one is modelled in full. From the time at which its peer may act
 * until the server sends this node another ACK, this node's lease file must show no lease.
 *
 * Timers hold the ticks that remain. Each message may be delayed, or lost with its connection. The
 * server may choose either node at any time. The daemon may be killed after any step, and changes
 * its silence timeout and its tolerance.
 *
 * Configurations:  -DRESTART (the server restarts or is replaced), -DLATE_INIT (the Init of an
 *                  abandoned connection arrives), -DOLD_NODE (the node may run the previous release)
 * Broken rules:    -DREPLY_AT_ONCE, -DFORGET_DEADLINE, -DPROMISE_BEYOND_LEASE, -DPROMISE_BELOW_TOLERANCE,
 *                  -DPROMISE_AT_DISCONNECT, -DKEEP_PROMISE, -DALWAYS_EXCLUSIVE, -DTRUST_UNSEEN,
 *                  -DPROMISE_IN_INIT, -DREVIVE_VOTE
 */
#define SHORT 1
#define LONG 2
#define LONGEST 4 /* the silence timeout of a node that depends on the vote */
#define DECREMENT(t) t = (t > 0 -> t - 1 : 0)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define MIN(a, b) ((a) < (b) -> (a) : (b))

mtype = { Init, SetOption, ACK, NACK };

/* The node. */
byte stored;            /* the lease file, which outlasts the daemon */
byte inherited;         /* the part of the lease that the daemon cannot withdraw */
byte tolerance = LONG;
bool isOld;             /* the daemon makes no promise, and replies to a NACK at once */
bool isConnected;       /* it has sent Init, and has not closed that connection */
byte silence;           /* the shortest silence timeout that the server may be applying */
byte voteLeft;          /* time until the server may consider the node lost */
bool held;
bool owesReply;

/* The network. The node prepares a request, and sends it in a later step. */
mtype prepared, request, verdict;
byte askedSilence;
bool askedPromise;
byte lateSilence;       /* the content of an abandoned Init, or 0 */
bool latePromise;

/* The server. */
bool isClient;
bool isLinked;          /* the client is the node's current connection */
bool isSeen;
bool hasPromised;
bool awaitsReply;       /* the peer gets an ACK when the node has replied to its NACK */
byte applied;           /* the client's silence timeout */
byte deadline;
byte earlierDeadline;   /* the deadline of the connection that the client has replaced */
bool mayHaveHeld;       /* the saved vote holders include the node, or are unknown */
byte startupWait;

/* The peer. */
bool peerHolds;
byte peerWait;          /* the second tolerance */

/* The heartbeat thread can renew the lease for one tolerance until the request is sent. */
#if defined(PROMISE_BEYOND_LEASE)
#define COVERS(ticks) (ticks >= tolerance)
#elif defined(PROMISE_BELOW_TOLERANCE)
#define COVERS(ticks) (ticks >= stored)
#else
#define COVERS(ticks) (ticks >= tolerance && ticks >= stored)
#endif
#ifdef REPLY_AT_ONCE
#define MAY_REPLY true
#else
#define MAY_REPLY (isOld || stored == 0)
#endif
#ifdef PROMISE_AT_DISCONNECT
#define PROMISES_AT_DISCONNECT (!isOld)
#else
#define PROMISES_AT_DISCONNECT (!isOld && stored == 0)
#endif
#if defined(ALWAYS_EXCLUSIVE)
#define IS_EXCLUSIVE true
#elif defined(TRUST_UNSEEN)
#define IS_EXCLUSIVE (hasPromised || !isSeen)
#else
#define IS_EXCLUSIVE hasPromised
#endif
#define IS_IDLE (prepared == 0 && request == 0)
#define STARTUP_IS_OVER (startupWait == 0 || isSeen || !mayHaveHeld)

inline prepare(ticks) {
	prepared = (isConnected -> SetOption : Init);
	askedSilence = ticks;
#ifdef PROMISE_IN_INIT
	askedPromise = !isOld && COVERS(ticks)
#else
	askedPromise = !isOld && COVERS(ticks) && prepared == SetOption
#endif
}

inline dropRequest() {
	request = 0;
	askedSilence = 0;
	askedPromise = false
}

inline hangUp() {
#ifdef LATE_INIT
	if
	:: request == Init -> lateSilence = askedSilence; latePromise = askedPromise
	:: else
	fi;
#endif
	dropRequest();
	prepared = 0;
	verdict = 0;
	isConnected = false;
	isLinked = false;
	owesReply = false;
	silence = 0
}

inline restartDaemon(old) {
	hangUp();
	held = false;
	voteLeft = 0;
	inherited = MIN(stored, tolerance);
	isOld = old
}

/* The server receives a silence timeout. */
inline announce(ticks, promise) {
	applied = ticks;
	deadline = ticks;
#ifdef KEEP_PROMISE
	hasPromised = hasPromised || promise
#else
	hasPromised = promise
#endif
}

inline join(ticks, promise) {
#ifndef FORGET_DEADLINE
	earlierDeadline = MAX(earlierDeadline, deadline);
#endif
	isClient = true;
	isSeen = true;
	announce(ticks, promise)
}

inline removeClient() {
	isClient = false;
	isLinked = false;
	awaitsReply = false;
	applied = 0;
	deadline = 0;
	earlierDeadline = 0
}

inline grantToPeer() {
	peerWait = (IS_EXCLUSIVE -> 0 : (peerHolds -> peerWait : LONG));
	peerHolds = true;
	awaitsReply = false;
	mayHaveHeld = false
}

active proctype node() {
end:	do
	/* The heartbeat thread stores the lease. */
	:: d_step { stored = MAX(inherited, (held -> MIN(voteLeft, tolerance) : 0)) }

	:: d_step { IS_IDLE -> prepare(LONGEST) }
	:: d_step { IS_IDLE -> prepare(LONG) }
	:: d_step { IS_IDLE -> prepare(SHORT) }
	/* A shorter timeout applies as soon as it is sent. */
	:: d_step { prepared != 0 ->
		request = prepared;
		prepared = 0;
		isConnected = true;
		silence = (request == Init -> askedSilence : MIN(silence, askedSilence));
		voteLeft = MIN(voteLeft, silence) }
	:: d_step { verdict != 0 -> held = verdict == ACK; owesReply = verdict == NACK; verdict = 0 }
	:: d_step { hangUp() }
	/* A clean disconnect gives up the vote, and announces the shortest timeout. */
	:: d_step { IS_IDLE && isLinked ->
		held = false;
		voteLeft = 0;
		announce(0, PROMISES_AT_DISCONNECT);
		earlierDeadline = 0;
		hangUp() }
	:: d_step { restartDaemon(false) }
#ifdef OLD_NODE
	:: d_step { restartDaemon(true) }
#endif
	:: d_step { prepared == 0 -> tolerance = SHORT + LONG - tolerance; inherited = MIN(inherited, tolerance) }
	od
}

active proctype server() {
end:	do
	:: d_step { request == Init ->
		join(askedSilence, askedPromise);
		isLinked = true;
#ifndef REVIVE_VOTE
		held = held && voteLeft > 0; /* a stalled node has not noticed the end of its vote yet */
#endif
		dropRequest() }
	:: d_step { request == SetOption && isLinked ->
		announce(askedSilence, askedPromise);
		earlierDeadline = 0;
		silence = askedSilence;
		dropRequest() }
	/* A heartbeat arrives. Its reply extends the vote, which counts from the request. */
	:: d_step { isLinked -> deadline = applied }
	:: d_step { isLinked -> deadline = applied; voteLeft = MAX(voteLeft, silence) }
	:: d_step { isClient && deadline == 0 && earlierDeadline == 0 -> removeClient() }

	/* The node wins, alone or with its peer. */
	:: d_step { isClient ->
		peerHolds = false;
		peerWait = 0;
		awaitsReply = false;
		mayHaveHeld = true;
		verdict = (isLinked -> ACK : verdict) }
	/* The peer wins. */
	:: d_step { !isClient && STARTUP_IS_OVER -> grantToPeer() }
	:: d_step { isClient -> awaitsReply = true; verdict = (isLinked -> NACK : verdict) }
	/* The server ignores a reply to an earlier verdict. */
	:: d_step { awaitsReply && isLinked && verdict == 0 && owesReply && MAY_REPLY -> owesReply = false; grantToPeer() }
#ifdef LATE_INIT
	:: d_step { lateSilence > 0 ->
		join(lateSilence, latePromise);
		isLinked = false;
		lateSilence = 0;
		latePromise = false }
#endif
#ifdef RESTART
	:: d_step {
		removeClient();
		isSeen = false;
		hasPromised = false;
		lateSilence = 0; /* no connection outlasts the server */
		latePromise = false;
		startupWait = LONGEST }
	/* The saved holders are lost. */
	:: d_step { startupWait == LONGEST && !isSeen -> mayHaveHeld = true }
#endif
	od
}

active proctype peer() {
end:	do
	:: d_step { peerHolds && peerWait == 0 -> assert(stored == 0) }
	od
}

active proctype clock() {
end:	do
	:: d_step {
		DECREMENT(stored);
		DECREMENT(inherited);
		DECREMENT(voteLeft);
		DECREMENT(deadline);
		DECREMENT(earlierDeadline);
		DECREMENT(startupWait);
		DECREMENT(peerWait) }
	od
}
