package tools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cli/console"
)

// Exit statuses for rejected CIB changes. See crm_error(8).
const (
	exitSoftware = 70
	exitOlder    = 103
	exitExists   = 108
)

const dangerousCommandMessage = "The supplied command is considered dangerous. To prevent accidental destruction of the cluster, " +
	"the --force flag is required in order to proceed."

// runWholeCIBCommand runs the commands that apply to the CIB as a whole, such as --erase and --upgrade. ok is false if
// the command line has none of them.
func (t *toolCall) runWholeCIBCommand(ctx context.Context) (status int, ok bool) {
	switch {
	case t.has("empty"):
		doc := crmtools.EmptyCIB(cmp.Or(t.last("empty"), version.NewestSchema))
		fmt.Fprint(t.Stdout, string(doc.Bytes()))
		return exitOK, true
	case t.has("features"):
		fmt.Fprintf(t.Stdout, "Pacemaker %s (Build: gpcs): %s\n", version.Pacemaker, features)
		return exitOK, true
	case t.has("md5-sum"):
		return t.cibDigest(cib.FileDigest), true
	case t.has("md5-sum-versioned"):
		return t.cibDigest(cib.PatchDigest), true
	case t.has("bump"):
		return t.cibEdit(ctx, crmtools.Edit{Action: "bump"}), true
	case (t.has("erase") || t.has("upgrade")) && !t.has("force"):
		return t.errorf(exitUnsafe, dangerousCommandMessage), true
	case t.has("erase"):
		return t.cibEdit(ctx, crmtools.Edit{Action: "erase"}), true
	case t.has("upgrade"):
		return t.cibUpgrade(ctx), true
	}
	return exitOK, false
}

func (t *toolCall) cibUpgrade(ctx context.Context) int {
	edit := *t.Call
	if name := t.cibFile(); name != "" {
		edit.CommandLine = &console.CommandLine{Values: map[string][]string{"-f": {name}}}
	}
	var faults []cib.Violation
	err := edit.EditCIB(ctx, func(doc *cib.Document) report.List {
		if faults = upgrade.Obstacles(doc); faults == nil {
			return upgrade.UpgradeSchema(doc)
		}
		return nil
	})
	switch {
	case err != nil:
		return t.callFailed(err)
	case faults != nil:
		return t.reportSchemaFaults(faults)
	}
	return exitOK
}

func (t *toolCall) cibDigest(digest func(*cib.Element) string) int {
	text, err := t.inputXML()
	if err != nil {
		fmt.Fprintln(t.Stderr, "Please supply XML to process with -X, -x or -p")
		return exitUsage
	}
	e, err := cib.ParseElement([]byte(text))
	if err != nil {
		return t.errorf(exitDataError, "Couldn't parse input from %s: %v", t.inputName(), err)
	}
	fmt.Fprintln(t.Stdout, digest(e))
	return exitOK
}

func (t *toolCall) cibDeleteAll(ctx context.Context) int {
	path, ok := t.value("xpath")
	switch {
	case !t.has("force"):
		return t.errorf(exitUnsafe, dangerousCommandMessage)
	case !ok:
		return t.errorf(exitUsage, "--delete-all needs --xpath")
	}
	return t.cibEdit(ctx, crmtools.Edit{Action: "delete", Path: path, All: true})
}

// cibEdit applies an edit to the part of the CIB that --scope or --xpath selects, and returns the exit status.
func (t *toolCall) cibEdit(ctx context.Context, e crmtools.Edit) int {
	if scope := t.last("scope"); crmtools.IsSection(scope) {
		e.Section = scope
	}
	e.Path, e.CreateMissing = cmp.Or(e.Path, t.last("xpath")), t.has("allow-create")
	doc, err := t.loadCIB(ctx)
	if err != nil {
		return t.callFailed(err)
	}
	ops, err := e.Ops(doc)
	if err != nil {
		return t.callFailed(err)
	}
	if status := cibStatus(e); status != nil && t.cibFile() != "" {
		// A running cluster maintains the status section itself, but in a file the edit replaces it.
		ops = append(ops, cib.Op{Kind: cib.Replace, Path: "/cib/status", XML: string(cib.Print(status))})
	}
	r := txn.Request{Ops: ops}
	if e.Action == "patch" {
		r.Base = crmtools.PatchBase(e.Data)
	}
	return t.cibChange(ctx, doc, r)
}

// cibStatus returns the new status section for an edit that erases or replaces a whole CIB file, or nil if the edit
// does not replace the status section.
func cibStatus(e crmtools.Edit) *cib.Element {
	switch {
	case e.Action == "erase":
		return cib.NewElement("status")
	case e.Action == "replace" && e.Path == "" && e.Data.Tag == "cib":
		return e.Data.SelectElement("status")
	}
	return nil
}

// cibDelete deletes the first element that matches --xpath or the input XML.
func (t *toolCall) cibDelete(ctx context.Context) int {
	if t.has("xpath") {
		return t.cibEdit(ctx, crmtools.Edit{Action: "delete"})
	}
	return t.editWithInput("delete")(ctx)
}

func (t *toolCall) cibCreate(ctx context.Context, e *cib.Element) int {
	if id := cib.ID(e); id != "" {
		if doc, err := t.loadCIB(ctx); err == nil && doc.Configuration().FindElement(fmt.Sprintf(".//%s[@id='%s']", e.Tag, id)) != nil {
			fmt.Fprint(t.Stdout, string(cib.Print(crmtools.Exists(e))))
			return t.callFailed(cib.ErrExists)
		}
	}
	return t.cibEdit(ctx, crmtools.Edit{Action: "create", Data: e})
}

// editWithInput returns a function that runs a cibadmin operation, such as "modify", with the input XML.
func (t *toolCall) editWithInput(do string) func(context.Context) int {
	return func(ctx context.Context) int {
		e, code := t.inputElement()
		switch {
		case e == nil:
			return code
		case do == "create":
			return t.cibCreate(ctx, e)
		}
		return t.cibEdit(ctx, crmtools.Edit{Action: do, Data: e})
	}
}

// inputElement parses the input XML. If the input is missing or invalid, it returns nil and the exit status.
func (t *toolCall) inputElement() (*cib.Element, int) {
	text, err := t.inputXML()
	switch {
	case errors.Is(err, errNoXML) && t.has("xpath") && t.has("delete"):
		return nil, exitOK
	case errors.Is(err, errNoXML):
		either := ""
		if t.has("delete") {
			either = "either --xpath or "
		}
		return nil, t.errorf(exitUsage, "The supplied command requires %sinput via --xml-file, --xml-text, or --xml-pipe", either)
	case err != nil:
		return nil, t.errorf(exitDataError, "%v", err)
	}
	e, err := cib.ParseElement([]byte(text))
	if err != nil {
		return nil, t.errorf(exitDataError, "Couldn't parse input from %s: %v", t.inputName(), err)
	}
	t.warnOfScope()
	return e, exitOK
}

// inputName describes the source of the input XML, for error messages.
func (t *toolCall) inputName() string {
	switch {
	case t.has("xml-text"):
		return "input string"
	case t.has("xml-file"):
		return t.last("xml-file")
	}
	return "stdin"
}

// warnOfScope reports whether the value of --scope is invalid, and prints a warning if so.
func (t *toolCall) warnOfScope() (unknown bool) {
	scope, given := t.value("scope")
	if !given || scope == "all" || crmtools.IsSection(scope) {
		return false
	}
	fmt.Fprintf(t.Stderr, "Invalid value '%s' for '--scope'. Operation will apply to the entire CIB\n", scope)
	return true
}

var errNoXML = errors.New("no XML given: use --xml-text, --xml-file or --xml-pipe")

// inputXML returns the input from --xml-text, --xml-file or --xml-pipe.
func (t *toolCall) inputXML() (string, error) {
	if text, ok := t.value("xml-text"); ok {
		return text, nil
	}
	if name, ok := t.value("xml-file"); ok {
		data, err := t.input(name)
		return string(data), err
	}
	if !t.has("xml-pipe") {
		return "", errNoXML
	}
	data, err := t.input("-")
	return string(data), err
}

// callerNamed returns a system user and that user's groups, for ACL checks. An unknown user has no groups.
func callerNamed(name string) cibacl.Caller {
	user, err := auth.LookUp("", name)
	if err != nil {
		return cibacl.Caller{User: name}
	}
	return cibacl.Caller{User: name, Groups: user.Groups}
}

func (t *toolCall) cibChange(ctx context.Context, doc *cib.Document, r txn.Request) int {
	if t.cibFile() == "" {
		if _, err := t.runningState(ctx); err != nil {
			return t.reportCIBError(err)
		}
	}
	if code, ok := t.checkChange(doc, r); !ok {
		return code
	}
	if err := t.submit(ctx, r); err != nil {
		return t.callFailed(err)
	}
	return exitOK
}

// checkChange applies a request to a copy of the CIB. If the request does not apply or the result violates the schema,
// it prints the error and returns the exit status and false.
func (t *toolCall) checkChange(doc *cib.Document, r txn.Request) (status int, ok bool) {
	next, err := txn.Apply(doc, r, "")
	switch {
	case errors.Is(err, cib.ErrConflict) && doc.Version().Compare(r.Base.Version) < 0:
		return t.refuseCall(exitError, "Application of update diff failed, requesting full refresh"), false
	case errors.Is(err, cib.ErrPatch), errors.Is(err, cib.ErrNotFound), errors.Is(err, cib.ErrExists), errors.Is(err, cib.ErrConflict):
		return t.callFailed(err), false
	case err != nil:
		return exitOK, true // the error is reported when the request is submitted to the current CIB
	}
	if faults := crmtools.Nonconforming(doc, next); len(faults) > 0 {
		return t.reportSchemaFaults(faults), false
	}
	return exitOK, true
}

// errNonconforming is returned for a change that would make the CIB violate its schema.
var errNonconforming = errors.New("update does not conform to the configured schema")

// reportSchemaFaults prints that the CIB violates its schema, and returns the exit status. With --verbose, it also
// prints each violation.
func (t *toolCall) reportSchemaFaults(faults []cib.Violation) int {
	for _, f := range faults {
		if t.has("verbose") {
			fmt.Fprintln(t.Stderr, f)
		}
	}
	return t.refuseCall(exitConfig, "Update does not conform to the configured schema")
}

// cibErrorTable maps the errors of CIB changes to Pacemaker's exit statuses and messages, on which scripts depend.
var cibErrorTable = []struct {
	is     error
	status int
	text   string
}{
	{cibacl.ErrDenied, exitDenied, "Permission denied"},
	{cib.ErrPatch, exitError, "Application of update diff failed"},
	{cib.ErrNotFound, exitNoSuch, "No such device or address"},
	{cib.ErrExists, exitExists, "File exists"},
	{cib.ErrOlder, exitOlder, "Update was older than existing configuration"},
	{cib.ErrConflict, exitOlder, "Update was older than existing configuration"}, // the edit was based on an earlier version
	{errNonconforming, exitConfig, "Update does not conform to the configured schema"},
	{context.DeadlineExceeded, exitTimeout, "Timer expired"},
	{errToolStopped, ExitDisconnected, "Transport endpoint is not connected"},
}

// describeCIBError returns the exit status and the message for an error from a CIB change.
func describeCIBError(err error) (status int, text string) {
	for _, r := range cibErrorTable {
		if errors.Is(err, r.is) {
			return r.status, r.text
		}
	}
	return exitError, strings.TrimSuffix(console.ErrorReason(err), "\n")
}

// callFailed prints the error of a CIB call and returns the exit status.
func (t *toolCall) callFailed(err error) int {
	if errors.Is(err, errToolStopped) {
		return t.reportCIBError(err)
	}
	status, text := describeCIBError(err)
	return t.refuseCall(status, text)
}

// refuseCall prints why the CIB manager rejected a call, and returns status.
func (t *toolCall) refuseCall(status int, reason string) int {
	return t.errorf(status, "CIB API call failed: %s", reason)
}
