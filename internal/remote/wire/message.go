package wire

import (
	"strconv"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// Protocol is the version of the executor API that gpcs implements. It is not higher, because Pacemaker would then
// request schema files from gpcs.
const Protocol = "1.1"

// Values of the attribute lrmd_op.
const (
	Register     = "register"
	Info         = "lrmd_rsc_info"
	AddResource  = "lrmd_rsc_register"
	DropResource = "lrmd_rsc_unregister"
	Exec         = "lrmd_rsc_exec"
	Cancel       = "lrmd_rsc_cancel"
	Poke         = "lrmd_rsc_poke"
	GetRecurring = "lrmd_get_recurring"
	AlertExec    = "lrmd_alert_exec"
	Check        = "lrmd_check" // has no reply
	Forward      = "ipc_fwd"    // the message is a Proxy element
	NewClient    = "lrmd_rsc_new_client"
)

// Attributes of messages.
const (
	Op         = "lrmd_op"
	RC         = "lrmd_rc"
	CallID     = "lrmd_callid"
	CallOpt    = "lrmd_callopt"
	Number     = "lrmd_remote_msg_id"
	Kind       = "lrmd_remote_msg_type"
	ResourceID = "lrmd_rsc_id"
	Action     = "lrmd_rsc_action"
	Interval   = "lrmd_rsc_interval"
	Timeout    = "lrmd_timeout"
	Class      = "lrmd_class"
	Provider   = "lrmd_provider"
	Type       = "lrmd_type"
	Version    = "lrmd_protocol_version"
)

// Bits of CallOpt.
const (
	DropRecurring = 1 // cancel a resource's recurring operations when the last client disconnects
	RequesterOnly = 2 // send an operation's results only to the client that requested it
	ChangesOnly   = 4 // send the result of a recurring operation only if it has changed
)

// Values of RC, which are negated Linux error numbers.
const (
	NoResource    = -19  // ENODEV
	Incomplete    = -22  // EINVAL
	OtherProtocol = -71  // EPROTO
	Unsupported   = -95  // EOPNOTSUPP
	Busy          = -115 // EINPROGRESS
)

// Attr returns a message's attribute, or "".
func Attr(e *cib.Element, name string) string {
	if e == nil {
		return ""
	}
	return e.SelectAttrValue(name, "")
}

// Int returns an integer attribute of a message, or 0 if it is missing or invalid.
func Int(e *cib.Element, name string) int64 {
	n, err := strconv.ParseInt(Attr(e, name), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// Data returns the payload of a request, which is the element in its lrmd_calldata, or nil.
func Data(request *cib.Element) *cib.Element {
	if data := request.SelectElement("lrmd_calldata"); data != nil && len(data.ChildElements()) > 0 {
		return data.ChildElements()[0]
	}
	return nil
}

// Reply returns the reply to a request. attrs are additional pairs of attribute name and value.
func Reply(request *cib.Element, rc int, attrs ...string) *cib.Element {
	return cib.NewElement("lrmd_reply", append([]string{RC, strconv.Itoa(rc), Op, Attr(request, Op),
		Number, Attr(request, Number), Kind, "reply"}, attrs...)...)
}

// Notify returns an unsolicited notification for clients.
func Notify(op string, attrs ...string) *cib.Element {
	return cib.NewElement("lrmd_notify", append([]string{Op, op, Number, "0", Kind, "notify"}, attrs...)...)
}

// ReadResource returns the resource that a registration request describes.
func ReadResource(e *cib.Element) graph.Resource {
	return graph.Resource{ID: Attr(e, ResourceID), Class: Attr(e, Class), Provider: Attr(e, Provider), Type: Attr(e, Type)}
}

// ReadOp returns the operation on rsc that e describes.
func ReadOp(e *cib.Element, rsc graph.Resource) ophistory.Op {
	return ophistory.Op{Rsc: rsc, Operation: Attr(e, Action), IntervalMS: max(0, Int(e, Interval)), TimeoutMS: max(0, Int(e, Timeout)),
		StartDelayMS: max(0, Int(e, "lrmd_rsc_start_delay")), TransitionKey: Attr(e, "lrmd_rsc_userdata_str"), Attrs: ReadAttrs(e)}
}

// ReadAttrs returns the parameters in an element. A parameter whose name is not a valid XML attribute name is encoded
// as a param element.
func ReadAttrs(e *cib.Element) (attrs []value.Attr) {
	if e == nil {
		return nil
	}
	list := e.SelectElement("attributes")
	if list == nil {
		return nil
	}
	for _, a := range list.Attr {
		attrs = append(attrs, value.Attr{Name: a.FullKey(), Value: a.Value})
	}
	for _, p := range list.SelectElements("param") {
		attrs = append(attrs, value.Attr{Name: Attr(p, "name"), Value: Attr(p, "value")})
	}
	return attrs
}

var attributeName = lazyregexp.Of(`^[A-Za-z_][\w.-]*$`)

// Attrs encodes parameters in the form that ReadAttrs reads.
func Attrs(attrs []value.Attr) *cib.Element {
	list := cib.NewElement("attributes")
	for _, a := range attrs {
		if !attributeName().MatchString(a.Name) {
			list.AddChild(cib.NewElement("param", "name", a.Name, "value", a.Value))
			continue
		}
		list.CreateAttr(a.Name, a.Value)
	}
	return list
}

// repeatedAttr marks the result of a notification that "gpcsd remote" had already passed to the agent, or a
// result that it sends because of RepeatFailures.
const repeatedAttr = "gpcs_repeated"

// Result returns the notification with the result of an operation. deleted is true if the resource has since been
// unregistered.
func Result(r ophistory.Result, deleted bool) *cib.Element {
	ms := func(n int64) string { return strconv.FormatInt(n, 10) }
	e := Notify(Exec, CallID, strconv.Itoa(r.CallID), ResourceID, r.Op.Rsc.ID, Action, r.Op.Operation, Interval, ms(r.Op.IntervalMS),
		Timeout, ms(r.Op.TimeoutMS), "lrmd_rsc_start_delay", ms(r.Op.StartDelayMS),
		"lrmd_exec_rc", strconv.Itoa(r.RC), "lrmd_exec_op_status", strconv.Itoa(int(r.Status)), "lrmd_rsc_deleted", map[bool]string{false: "0", true: "1"}[deleted],
		"lrmd_run_time", ms(r.RunAt), "lrmd_rcchange_time", ms(r.RCChange), "lrmd_exec_time", ms(r.ExecMS), "lrmd_queue_time", ms(r.QueueMS),
		"lrmd_rsc_userdata_str", r.Op.TransitionKey)
	if out := r.Stderr; out != "" || r.Stdout != "" {
		if out == "" {
			out = r.Stdout
		}
		e.CreateAttr("lrmd_rsc_output", printable(out))
	}
	if r.Reason != "" {
		e.CreateAttr("lrmd_rsc_exit_reason", printable(r.Reason))
	}
	if r.IsRepeated {
		e.CreateAttr(repeatedAttr, "true")
	}
	addFailures(e, r)
	e.AddChild(Attrs(r.Op.Attrs))
	return e
}

// printable removes the characters that XML cannot represent from an agent's output.
func printable(text string) string {
	return strings.Map(func(c rune) rune {
		if cib.DescribeInvalidText(string(c)) != "" {
			return -1
		}
		return c
	}, strings.ToValidUTF8(text, ""))
}
