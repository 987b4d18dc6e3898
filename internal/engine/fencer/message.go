package fencer

import (
	"encoding/json"
	"fmt"
	"time"

	"gpcs/internal/cib/cause"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// Kinds of messages between the fencers of a cluster.
const (
	kindJob     = "fence"        // from the DC to the member that runs a device
	kindReply   = "fenced"       // the outcome of a job
	kindCancel  = "forgo"        // cancels a job that has not been executed yet
	kindResult  = "witness"      // proof that a node is off, sent to a DC other than the one that gave the job
	kindRequest = "ask-fence"    // an administrator's request, to the DC
	kindAnswer  = "answer"       // the response to an administrator's request
	kindTests   = "fence-tested" // the results of a member's device tests
	kindReset   = "self-fence"   // tells the receiver to reset itself through its watchdog

	kindAgents      = "fence-agents"   // the agents that the sender is running
	kindTestRequest = "fence-test"     // asks the receiver to test a device
	kindOff         = "powered-off"    // a member is off according to a fence device
	kindReadings    = "power-readings" // what devices report about healthy members
	kindKnownPower  = "known-power"    // the earlier readings, for a node that has joined
)

// jobMessage is a job, or the reply to a job if Reply is set.
type jobMessage struct {
	ID    string       `json:"id"`
	Job   fence.Job    `json:"order"`
	Goal  string       `json:"goal"`            // action of the whole plan, such as "reboot"
	Claim fence.Proven `json:"claim"`           // the proof that results if the job succeeds
	Cause *cause.Cause `json:"cause,omitempty"` // see controller.FencingResult
	// Quorate is true if the job was given with quorum. It is then valid only while the view has quorum.
	Quorate bool `json:"quorate,omitempty"`
	// Member is true if the job was given without quorum, for a target that was a member. It is then valid only while
	// the target is a member.
	Member bool         `json:"member,omitempty"`
	Reply  *fence.Reply `json:"reply,omitempty"`
}

// IsReply reports whether the message carries the outcome of a job.
func (s Send) IsReply() bool { return s.Kind == kindReply }

// message is a message that this node sends to itself.
type message struct {
	kind string
	body any
}

// send emits a Send effect, or queues the message locally if this node is the receiver.
func (c *Core) send(s Send, body any) {
	if s.To == c.cfg.Self {
		c.local = append(c.local, message{s.Kind, body})
		return
	}
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			c.log("failed to encode fencing message: " + err.Error())
			return
		}
		s.Payload = text
	}
	c.out = append(c.out, s)
}

// sendToMembers sends a message to all members, including this node.
func (c *Core) sendToMembers(kind string, body any) {
	for _, m := range c.members() {
		c.send(Send{To: m.ID, Kind: kind}, body)
	}
}

// deliverLocalMessages handles the messages that this node has sent to itself, and those that they cause.
func (c *Core) deliverLocalMessages(now time.Time) {
	for len(c.local) > 0 {
		m := c.local[0]
		c.local = c.local[1:]
		c.handleMessage(now, c.cfg.Self, m.kind, m.body)
	}
}

// Receive handles a message from another node. It ignores kinds that do not belong to the fencer.
func (c *Core) Receive(now time.Time, from uint32, kind string, payload []byte) []Effect {
	var body any
	var err error
	switch kind {
	case kindJob, kindReply, kindCancel:
		body, err = decode[jobMessage](payload)
	case kindResult:
		body, err = decode[controller.FencingResult](payload)
	case kindRequest:
		body, err = decode[controller.FenceRequest](payload)
	case kindAnswer:
		body, err = decode[controller.FenceAnswer](payload)
	case kindTests:
		body, err = decode[[]fence.Test](payload)
	case kindTestRequest:
		body, err = decode[fence.TestRequest](payload)
	case kindOff:
		body, err = decode[offReport](payload)
	case kindAgents:
		body, err = decode[agentsMessage](payload)
	case kindReadings, kindKnownPower:
		body, err = decode[[]fence.PowerReading](payload)
	case kindReset: // has no body
	default:
		return nil
	}
	if err != nil {
		c.log(fmt.Sprintf("failed to decode fencing message from node %d: %v", from, err))
	} else {
		c.handleMessage(now, from, kind, body)
	}
	return c.advance(now)
}

func decode[T any](payload []byte) (T, error) {
	var body T
	err := json.Unmarshal(payload, &body)
	return body, err
}

// handleMessage passes a decoded message to its handler.
func (c *Core) handleMessage(now time.Time, from uint32, kind string, body any) {
	switch body := body.(type) {
	case jobMessage:
		switch {
		case kind == kindCancel:
			c.handleCancel(body.ID)
		case body.Reply != nil:
			c.handleReply(now, body)
		default:
			c.handleJob(now, from, body)
		}
	case controller.FencingResult, controller.FenceRequest:
		c.out = append(c.out, Report{Event: body})
	case controller.FenceAnswer:
		c.handleAnswer(now, body)
	case []fence.Test:
		c.tests.setResults(c.nodeByID(from).Name, body)
	case fence.TestRequest:
		c.handleTestRequest(body)
	case offReport:
		c.handleOffReport(now, body)
	case agentsMessage:
		c.handleAgents(now, from, body)
	case []fence.PowerReading:
		arePassedOn := kind == kindKnownPower
		c.handleReadings(body, arePassedOn)
	case nil: // kindReset is the only message without a body
		c.out = append(c.out, Reset{from})
	}
}

// SendFailed handles a Send effect whose message could not be sent. A job fails at once, so that its plan tries another
// member, and so does a request. Proofs and answers are sent again in the next view. The other kinds are not retried
// here: their senders repeat them, or their receivers do without them.
func (c *Core) SendFailed(now time.Time, s Send, err error) []Effect {
	switch s.Kind {
	case kindJob:
		reply := fence.Reply{NotRun: true, Reason: fmt.Sprintf("the node is unreachable: %v", err)}
		c.handleReply(now, jobMessage{ID: s.job, Reply: &reply})
	case kindReply:
		c.log(fmt.Sprintf("failed to send the result of a fencing order to the DC: %v", err))
	case kindResult:
		c.markProofsUnsent(s.To)
	case kindRequest:
		c.failRequest(s.request, err)
	case kindAnswer:
		c.unsentAnswers = append(c.unsentAnswers, s)
	case kindReset:
		c.log(fmt.Sprintf("failed to send reset request to node %s: %v", c.nodeByID(s.To).Name, err))
	}
	return c.advance(now)
}
