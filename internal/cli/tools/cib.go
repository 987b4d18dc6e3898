package tools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cli/console"
	"gpcs/internal/conf/ignored"
)

// cibFile returns the file to use instead of the live CIB, or "" if there is none. In order of precedence, it is the
// file on the command line, the active shadow copy, or the file in CIB_file.
func (t *toolCall) cibFile() string {
	if t.xmlFile != "" || t.liveOnly {
		return t.xmlFile
	}
	if name := os.Getenv("CIB_shadow"); name != "" && !t.noShadow {
		return t.shadowFile(name)
	}
	return os.Getenv("CIB_file")
}

// cibName describes the CIB that the tool works on, for a log message.
func (t *toolCall) cibName() string {
	if name := t.cibFile(); name != "" {
		return "the CIB file " + name
	}
	return "the live CIB"
}

// loadCIB returns the CIB that the tool works on: the file from cibFile ("-" is standard input), or else this node's
// copy of the live CIB.
//
// If --user or CIB_user names a user, the result contains only the parts that the user's ACLs allow.
func (t *toolCall) loadCIB(ctx context.Context) (*cib.Document, error) {
	doc, err := t.loadUnfilteredCIB(ctx)
	if err != nil {
		return nil, err
	}
	return cibacl.Readable(doc, option.Restricted(doc, t.actingUser()))
}

// actingUser returns the user whose ACLs apply to the call, or nil if the caller acts as itself.
func (t *toolCall) actingUser() *cibacl.Caller {
	name, ok := t.value("user")
	if !ok {
		if as, err := client.CallerFromEnv(os.Getenv); err == nil && os.Getenv(api.EnvCaller) != "" {
			return &cibacl.Caller{User: as.Name, Groups: as.Groups} // gpcsd has already looked up the groups
		}
		name = os.Getenv(api.EnvUser)
	}
	if name == "" {
		return nil
	}
	as := callerNamed(name)
	return &as
}

// loadUnfilteredCIB is like loadCIB, but does not apply the acting user's ACLs.
func (t *toolCall) loadUnfilteredCIB(ctx context.Context) (*cib.Document, error) {
	t.logf(logSteps, "reading %s", t.cibName())
	switch name := t.cibFile(); name {
	case "":
	case "-":
		data, err := t.input(name)
		if err != nil {
			return nil, err
		}
		return cib.Parse(data)
	default:
		return console.ReadCIBFile(name)
	}
	if _, err := t.runningState(ctx); err != nil {
		return nil, err
	}
	daemon, err := t.Local()
	if err != nil {
		return nil, err
	}
	return daemon.CIB(ctx, true)
}

// errToolStopped is returned if cluster services are not running on this node.
var errToolStopped = errors.New("the cluster is stopped on this node")

// runningState returns the state of this node. The error is errToolStopped if cluster services are not running.
func (t *toolCall) runningState(ctx context.Context) (api.State, error) {
	state, err := t.LocalState(ctx)
	t.logf(logSteps, "queried gpcsd: cluster running=%t, error=%v", state.Running, err)
	if errors.Is(err, console.ErrNoDaemon) || (err == nil && !state.Running) {
		return state, errToolStopped
	}
	return state, err
}

// change applies operations to the file from cibFile, or else to the live CIB.
func (t *toolCall) change(ctx context.Context, ops ...cib.Op) error {
	return t.submit(ctx, txn.Request{Ops: ops})
}

// submit is like change, but takes a whole request, which can also have a base version or a delay. It fills in the
// request's ID and origin.
func (t *toolCall) submit(ctx context.Context, request txn.Request) error {
	if err := t.checkArgText(); err != nil {
		return err
	}
	request.ID, request.Client, request.User, request.Command = console.RandomID(), t.name, console.UserName(), t.HistoryLine
	request.As = t.actingUser()
	if request.Dampen != nil {
		request.Dampen.Wait = cmp.Or(t.last("wait"), "no") != "no"
	}
	for _, op := range request.Ops {
		t.logf(logChanges, "changing %s: %s", t.cibName(), strings.TrimSpace(fmt.Sprint(op.Kind, " ", op.Path)))
	}
	if name := t.cibFile(); name != "" && name != "-" {
		doc, err := console.ReadCIBFile(name)
		if err != nil {
			return err
		}
		// Do not record the client and the user in a file. Those CIB attributes describe changes in the cluster.
		request.Client, request.User, request.As = "", "", option.Restricted(doc, request.As)
		changed, err := txn.Apply(doc, request, "")
		if err != nil {
			return err
		}
		if len(crmtools.Nonconforming(doc, changed)) > 0 {
			return errNonconforming
		}
		t.warnIgnoredOptions(request.Ops)
		return console.WriteFile(name, changed.Bytes())
	}
	daemon, err := t.Local()
	if err != nil {
		return err
	}
	if _, err = daemon.Change(ctx, request); err == nil {
		t.warnIgnoredOptions(request.Ops)
	}
	return err
}

// checkArgText returns an error if an argument contains text that the CIB cannot store unchanged.
func (t *toolCall) checkArgText() error {
	for _, w := range t.given {
		if fault := cib.DescribeInvalidText(w.value); fault != "" {
			return fmt.Errorf("the value of --%s contains %s; nothing was changed", w.name, fault)
		}
	}
	for _, arg := range t.rest {
		if fault := cib.DescribeInvalidText(arg); fault != "" {
			return fmt.Errorf("an argument contains %s; nothing was changed", fault)
		}
	}
	return nil
}

// reportCIBError prints an error from loadCIB or change, and returns the exit status.
func (t *toolCall) reportCIBError(err error) int {
	if errors.Is(err, errToolStopped) {
		fmt.Fprintf(t.Stderr, "%s: Could not connect to the CIB: Transport endpoint is not connected\n", t.name)
		return ExitDisconnected
	}
	return t.errorf(exitError, "%s", console.ErrorReason(err))
}

// input reads a file, or standard input if name is "-", and decompresses the data if necessary.
func (t *toolCall) input(name string) ([]byte, error) {
	read := func() ([]byte, error) { return bounded.ReadFile(name, cib.MaxSize) }
	if name == "-" {
		read = func() ([]byte, error) { return io.ReadAll(io.LimitReader(t.Stdin, cib.MaxSize+1)) }
	}
	data, err := read()
	if err != nil {
		return nil, err
	}
	return console.Decompress(data)
}

// warnIgnoredOptions prints a warning for each option in ops that has no effect in gpcs.
func (t *toolCall) warnIgnoredOptions(ops []cib.Op) {
	for _, op := range ops {
		if op.XML == "" {
			continue
		}
		e, err := cib.ParseElement([]byte(op.XML))
		if err != nil {
			continue // invalid XML is reported elsewhere, and other text has no options
		}
		for _, f := range ignored.Unusual(ignored.InElement(e)) {
			fmt.Fprintf(t.Stderr, "%s: warning: %s\n", t.name, f)
		}
	}
}
