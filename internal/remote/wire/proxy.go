package wire

import (
	"errors"
	"fmt"
	"strconv"

	"gpcs/internal/cib"
)

// Proxy is the element of what passes between the cluster's daemons and the
// remote host; ProxyOp says what it is.
const (
	Proxy        = "lrmd_ipc_proxy"
	ProxyOp      = "lrmd_ipc_op"
	ProxySession = "lrmd_ipc_session"
	ProxyServer  = "lrmd_ipc_server"
	ProxyNumber  = "lrmd_ipc_msg_id"
	ProxyFlags   = "lrmd_ipc_msg_flags"
	ProxyMessage = "lrmd_ipc_msg" // has what is said in it
)

// Values of ProxyOp.
const (
	ShutdownReq  = "shutdown_req"
	ShutdownAck  = "shutdown_ack"
	ShutdownNack = "shutdown_nack"
	Connect      = "new" // of the remote host: a program wants to talk to ProxyServer
	Request      = "request"
	Response     = "response"
	Event        = "event"
	Destroy      = "destroy" // the talk is over
)

// Bits of ProxyFlags.
const (
	Proxied = 256
	Waits   = 512 // for one Response with the request's number
)

// ToCluster is a Proxy that the remote host sends. Session "0" is the host itself.
func ToCluster(op, session string, attrs ...string) *cib.Element {
	return cib.NewElement(Proxy, append([]string{ProxyOp, op, ProxySession, session, Number, "0", Kind, "notify"}, attrs...)...)
}

// Said returns what a Proxy says, or nil.
func Said(p *cib.Element) *cib.Element {
	if m := p.SelectElement(ProxyMessage); m != nil && len(m.ChildElements()) > 0 {
		return m.ChildElements()[0]
	}
	return nil
}

// Questions for AskController.
const (
	NodeInfo  = "node-info" // who asks: one element node
	ListNodes = "list-nodes"
	Ping      = "ping"       // of ToDC: who it is, as src
	Forget    = "lrm_delete" // a resource's history on a node
)

// ToDC is for whom a question for the controller is: the DC's, not that of the node
// which the host is connected to.
const ToDC = "dc"

// AskController asks the cluster's controller, which answers by an Event. attrs are
// further names and values.
func AskController(task string, attrs ...string) *cib.Element {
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

// CIBOptions are the bits of a request.
const CIBOptions = "cib_callopt"

// Errors of operations on the CIB that package cib has not.
var (
	ErrNonconforming = errors.New("the change is against the schema of the CIB")
	ErrLatestSchema  = errors.New("the CIB has the latest schema already")
	ErrUnsupported   = errors.New("the cluster does not know this operation")
	ErrTooLong       = errors.New("the answer has more than 20 MiB, which a remote node cannot be sent; ask a member, or for a part of it")
	ErrLate          = errors.New("the cluster has not made the change in time")
)

// cibErrors are the numbers by which errors are known: Linux's, and Pacemaker's own.
var cibErrors = []struct {
	err error
	rc  int
}{
	{cib.ErrDenied, -13}, {cib.ErrNotFound, -6}, {cib.ErrExists, -17}, {cib.ErrOlder, -205}, {cib.ErrConflict, -207}, {cib.ErrPatch, -206},
	{cib.ErrInvalid, Incomplete}, {ErrNonconforming, -203}, {ErrLatestSchema, -211}, {ErrUnsupported, Unsupported}, {ErrTooLong, -90}, {ErrLate, -62},
}

// cibCode is the number of an error, 0 for none.
func cibCode(err error) int {
	if err == nil {
		return 0
	}
	for _, known := range cibErrors {
		if errors.Is(err, known.err) {
			return known.rc
		}
	}
	return cibCode(ErrLate)
}

// CIBReply answers an operation on the CIB, with what is given back, or nil.
func CIBReply(request *cib.Element, client string, err error, data *cib.Element) *cib.Element {
	reply := cib.NewElement("cib-reply", "t", "cib", CIBOp, Attr(request, CIBOp), "cib_callid", Attr(request, "cib_callid"),
		"cib_clientid", client, CIBOptions, Attr(request, CIBOptions), "cib_rc", strconv.Itoa(cibCode(err)))
	if data != nil {
		reply.AddChild(cib.NewElement("cib_calldata"))
		reply.ChildElements()[0].AddChild(data)
	}
	return reply
}

// CIBData is the element that an operation on the CIB is about, or that an answer
// gives, nil if there is none.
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

// RegisterCIB is what a client says first.
func RegisterCIB(client string) *cib.Element {
	return cib.NewElement("cib_command", "t", "cib", CIBOp, "register", "cib_clientname", client)
}

// Query asks for the whole document.
func Query() *cib.Element { return cibOperation("cib_query", "", callerWaits|localCopy) }

// ChangeCIB changes a section by what is in data, which has its name.
func ChangeCIB(op, section string, data *cib.Element) *cib.Element {
	e := cibOperation(op, section, callerWaits)
	e.AddChild(cib.NewElement("cib_calldata"))
	e.ChildElements()[0].AddChild(data)
	return e
}

// DeleteCIB deletes what an XPath expression names.
func DeleteCIB(path string) *cib.Element {
	return cibOperation("cib_delete", path, callerWaits|ByXPath)
}

// CIBAnswer reads the answer to an operation on the CIB.
func CIBAnswer(reply *cib.Element) (*cib.Element, error) {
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

// Attribute is a node attribute that lasts until the node leaves.
type Attribute struct {
	Node    string // its name
	Remote  bool   // the node is a remote one
	Name    string
	Value   *string // nil = none any more
	DelayMS int64   // it waits for further changes
	Private bool    // it never stands in the CIB
}

// Update has the cluster's attribute daemon set the attribute.
func (a Attribute) Update() *cib.Element {
	bit := map[bool]string{true: "1", false: "0"}
	e := cib.NewElement("message", "t", "attrd", "task", "update", "attr_name", a.Name, "attr_host", a.Node,
		"attr_is_remote", bit[a.Remote], "attr_is_private", bit[a.Private])
	if a.Value != nil {
		e.CreateAttr("attr_value", *a.Value)
	}
	if a.DelayMS > 0 {
		e.CreateAttr("attr_dampening", strconv.FormatInt(a.DelayMS, 10)+"ms")
	}
	return e
}

// AttributeAnswer answers an Update. Pacemaker's programs do not learn from it that the
// change was refused, ours do.
func AttributeAnswer(err error) *cib.Element {
	return WithResult(cib.NewElement("ack", "status", "112", "ipc-protocol-version", "4"), err)
}

// WithResult adds the result of a CIB change to a reply, and returns the reply. CIBAnswer reads the result.
func WithResult(e *cib.Element, err error) *cib.Element {
	if err != nil {
		e.CreateAttr("cib_rc", strconv.Itoa(cibCode(err)))
	}
	return e
}

// QueryAttribute asks the cluster's attribute daemon for an attribute of all nodes.
func QueryAttribute(name string) *cib.Element {
	return cib.NewElement("message", "t", "attrd", "task", "query", "attr_name", name)
}

// ClearFailures has the cluster's attribute daemon forget how often a resource failed
// on a node: in one operation, or in all with "".
func ClearFailures(node, rsc, operation, interval string) *cib.Element {
	e := cib.NewElement("message", "t", "attrd", "task", "clear-failure", "attr_host", node, "attr_resource", rsc)
	if operation != "" {
		e.CreateAttr("attr_clear_operation", operation)
		e.CreateAttr("attr_clear_interval", interval)
	}
	return e
}
