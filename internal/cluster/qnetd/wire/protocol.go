package wire

import "fmt"

// Type is the type of a message.
type Type uint16

// Message types. Each client request is followed by its reply, except StartTLS, which has none. VoteInfo is sent by the
// server, and the client replies.
const (
	Preinit Type = iota
	PreinitReply
	StartTLS
	Init
	InitReply
	ServerError
	SetOption
	SetOptionReply
	EchoRequest
	EchoReply
	NodeList
	NodeListReply
	AskForVote
	AskForVoteReply
	VoteInfo
	VoteInfoReply
	HeuristicsChange
	HeuristicsChangeReply
	lastType = HeuristicsChangeReply
)

// Key identifies an option of a message.
type Key uint16

// Option keys, with the type of their values.
const (
	Seq                 Key = iota // uint32
	ClusterName                    // bytes
	TLSSupported                   // uint8, see TLS
	NeedCertificate                // uint8: 0, 1
	Messages                       // uint16 each
	Options                        // uint16 each
	ErrorCode                      // uint16, see Code
	LargestRequest                 // uint32, bytes
	LargestReply                   // uint32, bytes
	NodeID                         // uint32, not 0
	Algorithms                     // uint16 each
	AlgorithmUsed                  // uint16, see Algorithm
	Heartbeat                      // uint32, ms
	RingID                         // see Ring
	ConfigVersion                  // uint64
	DataCentre                     // uint32
	NodeStateKey                   // uint8
	NodeInfo                       // options: see Node
	ListTypeKey                    // uint8, see ListType
	VoteKey                        // uint8, see Vote
	Quorate                        // uint8: 0, 1
	TieBreakerKey                  // see TieBreaker
	HeuristicsKey                  // uint8, see Heuristics
	KeepActivePartition            // uint8: 0, 1
	lastKey             = KeepActivePartition
)

// Silence is a gpcs extension that holds the client's silence timeout, as a uint32 in milliseconds. The client promises
// to have released the vote when the server has received nothing from it for this long. The server considers the client
// lost after exactly this time, even if the connection ends earlier.
//
// The option appears in Init and SetOption, and the server echoes it in the replies. The Corosync daemons ignore it and
// do not echo it. When the client changes the value, a shorter timeout applies as soon as it is sent, and a longer one
// when the reply arrives. A leaving client releases the vote, announces the shortest possible timeout, and disconnects.
const Silence Key = 0x4701

// ClusterMaxSilence is a gpcs extension in Init, as a uint32 in milliseconds. No client of the cluster announces a
// longer Silence. A restarted server needs this bound, because it does not know the timeouts from its previous run.
const ClusterMaxSilence Key = 0x4702

// LeasePromise is a gpcs extension that can accompany Silence in SetOption, and has no value. The client promises that
// its stored membership lease does not depend on the vote once that timeout has passed, or once it has replied to a
// NACK. That holds even if its daemon is killed. The next Silence without this option retracts the promise.
//
// An Init always retracts it. The Init of an abandoned connection can arrive late, when its promise is no longer true.
const LeasePromise Key = 0x4703

// Exclusive is a gpcs extension in a VoteInfo with an ACK, and has no value. It states that all other nodes have
// released the vote under a LeasePromise, so none of them still has a lease from it.
const Exclusive Key = 0x4704

// VoteLost is a gpcs extension in InitReply, and has no value. It states that the server has given the vote to other
// nodes. A client whose clock has stopped during a pause cannot know that.
const VoteLost Key = 0x4705

// Bounds of Silence in milliseconds. The server rejects other values with InvalidHeartbeat.
const (
	ShortestSilence = 100
	LongestSilence  = 240_000
)

// TLS is the level of TLS support that a client or server announces.
type TLS uint8

// Levels of TLS support.
const (
	TLSUnsupported TLS = iota
	TLSAvailable
	TLSRequired
)

// Algorithm selects how the server decides which partition gets the vote.
type Algorithm uint16

// Decision algorithms. See corosync-qdevice(8).
const (
	Test Algorithm = iota
	FFSplit
	TwoNodeLMS
	LMS
)

func (a Algorithm) String() string {
	if int(a) < len(algorithms) {
		return algorithms[a]
	}
	return fmt.Sprintf("Unknown algorithm %d", uint16(a))
}

var algorithms = [...]string{"Test", "Fifty-Fifty split", "2 Node LMS", "LMS"}

// ListType identifies the kind of a node list.
type ListType uint8

// Kinds of node lists.
const (
	InitialConfig ListType = iota
	ChangedConfig
	Membership
	Quorum
)

// Vote is the server's decision for a client.
type Vote uint8

// Possible decisions. A client casts the device's vote after ACK and withholds it after NACK.
const (
	ACK Vote = iota + 1
	NACK
	AskLater
	WaitForReply
	NoChange
)

func (v Vote) String() string {
	if v >= ACK && v <= NoChange {
		return [...]string{"ACK", "NACK", "Ask later", "Wait for reply", "No change"}[v-1]
	}
	return "None"
}

// Heuristics is the result of a node's heuristics commands.
type Heuristics uint8

// Heuristics results. Undefined is encoded by omitting the option.
const (
	Undefined Heuristics = iota
	Pass
	Fail
)

func (h Heuristics) String() string {
	if int(h) < len(results) {
		return results[h]
	}
	return results[Undefined]
}

var results = [...]string{"Undefined", "Pass", "Fail"}

// Code is the reason why the server rejects a message. It implements error.
type Code uint16

// Error codes of the protocol.
const (
	NoError Code = iota
	MessageNeeded
	OptionNeeded
	TLSNeeded
	UnsupportedMessage
	TooLong
	PreinitNeeded
	OptionMissing
	Unexpected
	CannotDecode
	InternalError
	InitNeeded
	UnsupportedAlgorithm
	InvalidHeartbeat
	NotInThisAlgorithm
	OtherTieBreaker
	OtherAlgorithm
	DuplicateNode
	InvalidConfigList
	InvalidMembershipList
)

func (c Code) Error() string {
	if int(c) < len(codes) {
		return codes[c]
	}
	return fmt.Sprintf("error %d", uint16(c))
}

var codes = [...]string{
	NoError:               "no error",
	MessageNeeded:         "a required message is not supported",
	OptionNeeded:          "a required option is not supported",
	TLSNeeded:             "TLS is required",
	UnsupportedMessage:    "the message is not supported",
	TooLong:               "the message is too long",
	PreinitNeeded:         "preinit message required first",
	OptionMissing:         "an option is missing",
	Unexpected:            "the message was not expected",
	CannotDecode:          "the message cannot be decoded",
	InternalError:         "internal error",
	InitNeeded:            "init message required first",
	UnsupportedAlgorithm:  "the algorithm is not supported",
	InvalidHeartbeat:      "the heartbeat interval is out of bounds",
	NotInThisAlgorithm:    "the algorithm does not support this message",
	OtherTieBreaker:       "other nodes of the cluster use a different tie breaker",
	OtherAlgorithm:        "other nodes of the cluster use a different algorithm",
	DuplicateNode:         "a node with this ID is already connected",
	InvalidConfigList:     "the list of configured nodes is empty or lacks the sender",
	InvalidMembershipList: "the list of members is empty or lacks the sender",
}
