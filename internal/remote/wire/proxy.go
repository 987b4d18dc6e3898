package wire

import (
	"errors"
	"fmt"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
)

// Proxy is the element that tunnels IPC between the cluster's daemons and the remote host. The other constants are its
// attributes and its child element.
const (
	Proxy        = "lrmd_ipc_proxy"
	ProxyOp      = "lrmd_ipc_op"
	ProxySession = "lrmd_ipc_session"
	ProxyServer  = "lrmd_ipc_server"
	ProxyNumber  = "lrmd_ipc_msg_id"
	ProxyFlags   = "lrmd_ipc_msg_flags"
	ProxyMessage = "lrmd_ipc_msg" // child element that contains the payload
)

// Values of ProxyOp.
const (
	ShutdownReq  = "shutdown_req"
	ShutdownAck  = "shutdown_ack"
	ShutdownNack = "shutdown_nack"
	Connect      = "new" // from the remote host: a client opens a session with ProxyServer
	Request      = "request"
	Response     = "response"
	Event        = "event"
	Destroy      = "destroy" // closes the session
)

// Bits of ProxyFlags.
const (
	Proxied = 256
	Waits   = 512 // the client waits for one Response with the request's number
)

// ToCluster returns a Proxy message from the remote host. Session "0" is the remote daemon itself.
func ToCluster(op, session string, attrs ...string) *cib.Element {
	return cib.NewElement(Proxy, append([]string{ProxyOp, op, ProxySession, session, Number, "0", Kind, "notify"}, attrs...)...)
}

// Payload returns the IPC message inside a Proxy message, or nil.
func Payload(p *cib.Element) *cib.Element {
	if m := p.SelectElement(ProxyMessage); m != nil && len(m.ChildElements()) > 0 {
		return m.ChildElements()[0]
	}
	return nil
}

// Tasks for ControllerRequest.
const (
	NodeInfo  = "node-info" // returns a node element that describes the requesting node
	ListNodes = "list-nodes"
	Ping      = "ping"       // with ToDC, the reply's src is the name of the DC
	Forget    = "lrm_delete" // deletes a resource's history on a node
)

// ToDC is the value of crm_sys_to that addresses the DC's controller instead of the controller on the connected node.
const ToDC = "dc"

// ControllerRequest returns a request for the cluster's controller, which replies with an Event. attrs are additional
// pairs of attribute name and value.
func ControllerRequest(task string, attrs ...string) *cib.Element {
	e := cib.NewElement("message", "t", "crmd", "subt", "request", "crm_task", task, "reference", task, "crm_sys_to", "crmd", "crm_sys_from", "gpcs")
	for i := 0; i < len(attrs); i += 2 {
		e.CreateAttr(attrs[i], attrs[i+1])
	}
	return e
}

// CIBOp is the attribute that names an operation on the CIB.
const CIBOp = "cib_op"

// Bits of cib_callopt.
const (
	ByXPath     = 2 // the section is an XPath expression
	AllMatches  = 4
	MayCreate   = 8
	NoChildren  = 32
	PathsOnly   = 64
	localCopy   = 256
	DryRun      = 512
	callerWaits = 4096
)

// CIBOptions is the attribute that holds the option bits of a CIB request.
const CIBOptions = "cib_callopt"

// Errors of CIB operations that package cib does not define.
var (
	ErrNonconforming = errors.New("the change does not conform to the CIB schema")
	ErrLatestSchema  = errors.New("the CIB already has the latest schema")
	ErrUnsupported   = errors.New("the cluster does not support this operation")
	ErrTooLong       = errors.New("the response exceeds the limit of 20 MiB for remote nodes; query a part of the CIB, or run the query on a member")
	ErrTimeout       = errors.New("the cluster did not apply the change in time")
)

// cibErrors maps errors to their codes on the wire, which are negated Linux or Pacemaker error numbers.
var cibErrors = []struct {
	err error
	rc  int
}{
	{cibacl.ErrDenied, -13}, {cib.ErrNotFound, -6}, {cib.ErrExists, -17}, {cib.ErrOlder, -205}, {cib.ErrConflict, -207}, {cib.ErrPatch, -206},
	{cib.ErrInvalid, Incomplete}, {ErrNonconforming, -203}, {ErrLatestSchema, -211}, {ErrUnsupported, Unsupported}, {ErrTooLong, -90}, {ErrTimeout, -62},
}

// cibCode returns the wire code of err, or 0 for nil. Unknown errors are reported as a timeout.
func cibCode(err error) int {
	if err == nil {
		return 0
	}
	for _, known := range cibErrors {
		if errors.Is(err, known.err) {
			return known.rc
		}
	}
	return cibCode(ErrTimeout)
}

// CIBReply returns the reply to a CIB operation. data is the result, and may be nil.
func CIBReply(request *cib.Element, client string, err error, data *cib.Element) *cib.Element {
	reply := cib.NewElement("cib-reply", "t", "cib", CIBOp, Attr(request, CIBOp), "cib_callid", Attr(request, "cib_callid"),
		"cib_clientid", client, CIBOptions, Attr(request, CIBOptions), "cib_rc", strconv.Itoa(cibCode(err)))
	if data != nil {
		reply.AddChild(cib.NewElement("cib_calldata"))
		reply.ChildElements()[0].AddChild(data)
	}
	return reply
}

// CIBData returns the payload of a CIB request or reply, or nil if there is none.
func CIBData(m *cib.Element) *cib.Element {
	if d := m.SelectElement("cib_calldata"); d != nil && len(d.ChildElements()) > 0 {
		return d.ChildElements()[0]
	}
	return nil
}

func cibOperation(op, section string, options int) *cib.Element {
	e := cib.NewElement("cib_command", "t", "cib", CIBOp, op, "cib_callid", "2", CIBOptions, strconv.Itoa(options))
	if section != "" {
		e.CreateAttr("cib_section", section)
	}
	return e
}

// RegisterCIB returns the first request of a CIB session.
func RegisterCIB(client string) *cib.Element {
	return cib.NewElement("cib_command", "t", "cib", CIBOp, "register", "cib_clientname", client)
}

// Query returns a request for the whole CIB.
func Query() *cib.Element { return cibOperation("cib_query", "", callerWaits|localCopy) }

// QueryPath returns a request for the elements that an XPath expression selects.
func QueryPath(path string) *cib.Element {
	return cibOperation("cib_query", path, callerWaits|localCopy|ByXPath)
}

// OverrideStep is an attribute of a CIB request that only gpcs reads. Its value is an override.Expiry with a Step, as JSON.
const OverrideStep = "gpcs_override_step"

// ChangeCIB returns a request that applies the operation op with data to a section of the CIB.
func ChangeCIB(op, section string, data *cib.Element) *cib.Element {
	e := cibOperation(op, section, callerWaits)
	e.AddChild(cib.NewElement("cib_calldata"))
	e.ChildElements()[0].AddChild(data)
	return e
}

// DeleteCIB returns a request that deletes the element that an XPath expression selects.
func DeleteCIB(path string) *cib.Element {
	return cibOperation("cib_delete", path, callerWaits|ByXPath)
}

// ParseCIBReply returns the payload or the error in the reply to a CIB operation.
func ParseCIBReply(reply *cib.Element) (*cib.Element, error) {
	if reply == nil {
		return nil, ErrUnsupported
	}
	rc := int(Int(reply, "cib_rc"))
	if rc == 0 {
		return CIBData(reply), nil
	}
	for _, known := range cibErrors {
		if known.rc == rc {
			return nil, known.err
		}
	}
	return nil, fmt.Errorf("the cluster refused the operation %s: error %d", Attr(reply, CIBOp), -rc)
}

// Attribute is an update of a transient node attribute.
type Attribute struct {
	Node    string // node name
	Remote  bool   // the node is a remote node
	Name    string
	Value   *string // nil deletes the attribute
	DelayMS int64   // dampening delay
	Private bool    // the attribute is never written to the CIB
	Wait    bool    // the response waits until the cluster has the value
}

// Update returns the request that makes the cluster's attribute daemon set the attribute.
func (a Attribute) Update() *cib.Element {
	bit := map[bool]string{true: "1", false: "0"}
	e := cib.NewElement("message", "t", "attrd", "task", "update", "attr_name", a.Name, "attr_host", a.Node,
		"attr_is_remote", bit[a.Remote], "attr_is_private", bit[a.Private])
	if a.Value != nil {
		e.CreateAttr("attr_value", *a.Value)
	}
	if a.Wait {
		e.CreateAttr("attr_sync_point", "cluster")
	}
	if a.DelayMS > 0 {
		e.CreateAttr("attr_dampening", strconv.FormatInt(a.DelayMS, 10)+"ms")
	}
	return e
}

// AttributeReply returns the reply to an Update. If the change was rejected, the reply includes the error, which gpcs
// tools read and Pacemaker's tools ignore.
func AttributeReply(err error) *cib.Element {
	return WithResult(cib.NewElement("ack", "status", "112", "ipc-protocol-version", "4"), err)
}

// WithResult adds the result of a CIB change to a reply, and returns the reply. ParseCIBReply reads the result.
func WithResult(e *cib.Element, err error) *cib.Element {
	if err != nil {
		e.CreateAttr("cib_rc", strconv.Itoa(cibCode(err)))
	}
	return e
}

// QueryAttribute returns a request to the cluster's attribute daemon for an attribute's value on all nodes.
func QueryAttribute(name string) *cib.Element {
	return cib.NewElement("message", "t", "attrd", "task", "query", "attr_name", name)
}

// ClearFailures returns a request that makes the cluster's attribute daemon clear a resource's fail count on a node. If
// operation is "", it applies to all operations.
func ClearFailures(node, rsc, operation, interval string) *cib.Element {
	e := cib.NewElement("message", "t", "attrd", "task", "clear-failure", "attr_host", node, "attr_resource", rsc)
	if operation != "" {
		e.CreateAttr("attr_clear_operation", operation)
		e.CreateAttr("attr_clear_interval", interval)
	}
	return e
}
