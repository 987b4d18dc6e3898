package wire

import (
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// Attributes of the registration reply that describe the remote node.
const (
	Uptime     = "uptime"           // uptime of the remote daemon in seconds; since Pacemaker 2.1.6
	StartState = "node_start_state" // "online" or "standby": the state in which the node asks to join
	// RemoteProgress identifies the daemon instance and its last call ID. Only gpcs sends it. Package cib/ophistory
	// defines the format.
	RemoteProgress = "gpcs_past"
	// RemoteActive lists the resources that may be active. Only gpcs sends it. Package cib/ophistory defines the format.
	RemoteActive = "gpcs_active"
	// RepeatFailures in a GetRecurring request asks "gpcsd remote" to repeat the failures of those operations after its reply.
	RepeatFailures = "gpcs_repeat_failures"
)

// NewRequest returns a client's request. Requests on a connection are numbered from 1. data is the payload, and may be
// nil.
func NewRequest(number int64, op string, data *cib.Element, attrs ...string) *cib.Element {
	e := cib.NewElement("lrmd_command", append([]string{"t", "lrmd", Op, op, Number, strconv.FormatInt(number, 10), Kind, "request"}, attrs...)...)
	if data != nil {
		e.AddChild(cib.NewElement("lrmd_calldata"))
		e.ChildElements()[0].AddChild(data)
	}
	return e
}

// Hello returns the first request on a connection, which registers the client as the cluster's IPC provider.
func Hello(number int64) *cib.Element {
	return NewRequest(number, Register, nil, "lrmd_clientname", "gpcs", Version, Protocol, "lrmd_is_ipc_provider", "true")
}

// ResourceElement encodes a resource in the form that ReadResource reads.
func ResourceElement(rsc graph.Resource) *cib.Element {
	e := cib.NewElement("lrmd_rsc", ResourceID, rsc.ID)
	for _, a := range [][2]string{{Class, rsc.Class}, {Provider, rsc.Provider}, {Type, rsc.Type}} {
		if a[1] != "" {
			e.CreateAttr(a[0], a[1])
		}
	}
	return e
}

// OpElement encodes an operation in the form that ReadOp reads.
func OpElement(op ophistory.Op) *cib.Element {
	ms := func(n int64) string { return strconv.FormatInt(n, 10) }
	e := cib.NewElement("lrmd_rsc", ResourceID, op.Rsc.ID, Action, op.Operation, "lrmd_rsc_userdata_str", op.TransitionKey,
		Interval, ms(op.IntervalMS), Timeout, ms(op.TimeoutMS), "lrmd_rsc_start_delay", ms(op.StartDelayMS))
	e.AddChild(Attrs(op.Attrs))
	return e
}

// ToRemote returns a copy of a Proxy message as a request from the cluster to the remote node.
func ToRemote(number int64, p *cib.Element) *cib.Element {
	m := p.Copy()
	for _, a := range [][2]string{{Op, Forward}, {Number, strconv.FormatInt(number, 10)}, {Kind, "request"}} {
		m.CreateAttr(a[0], a[1])
	}
	return m
}

// ReadResult decodes a notification created by Result. The operation's resource has only its ID, and no agent.
func ReadResult(e *cib.Element) ophistory.Result {
	return ophistory.Result{Op: ReadOp(e, graph.Resource{ID: Attr(e, ResourceID)}), CallID: int(Int(e, CallID)),
		Outcome: ophistory.Outcome{RC: int(Int(e, "lrmd_exec_rc")), Status: cib.ExecStatus(Int(e, "lrmd_exec_op_status")),
			Reason: Attr(e, "lrmd_rsc_exit_reason"), Stderr: Attr(e, "lrmd_rsc_output")},
		ExecMS: Int(e, "lrmd_exec_time"), QueueMS: Int(e, "lrmd_queue_time"), RunAt: Int(e, "lrmd_run_time"), RCChange: Int(e, "lrmd_rcchange_time"),
		IsRepeated: Attr(e, repeatedAttr) != "" && (Attr(e, Action) == ophistory.Notify || Int(e, Interval) > 0)}
}
