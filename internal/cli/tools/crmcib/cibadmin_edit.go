package crmcib

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/report"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

const dangerousCommandMessage = "The supplied command is considered dangerous. To prevent accidental destruction of the cluster, " +
	"the --force flag is required in order to proceed."

// runWholeCIBCommand runs the commands that apply to the CIB as a whole, such as --erase and --upgrade. ok is false if
// the command line has none of them.
func runWholeCIBCommand(ctx context.Context, t *tool.Invocation) (status int, ok bool) {
	switch {
	case t.HasOption("empty"):
		doc := crmtools.EmptyCIB(cmp.Or(t.LastValue("empty"), version.NewestSchema))
		fmt.Fprint(t.Stdout, string(doc.Bytes()))
		return tool.ExitOK, true
	case t.HasOption("features"):
		fmt.Fprintf(t.Stdout, "Pacemaker %s (Build: gpcs): %s\n", version.Pacemaker, tool.Features)
		return tool.ExitOK, true
	case t.HasOption("md5-sum"):
		return cibDigest(t, cib.FileDigest), true
	case t.HasOption("md5-sum-versioned"):
		return cibDigest(t, cib.PatchDigest), true
	case t.HasOption("bump"):
		return cibEdit(ctx, t, crmtools.Edit{Action: "bump"}), true
	case (t.HasOption("erase") || t.HasOption("upgrade")) && !t.HasOption("force"):
		return t.Errorf(tool.ExitUnsafe, dangerousCommandMessage), true
	case t.HasOption("erase"):
		return cibEdit(ctx, t, crmtools.Edit{Action: "erase"}), true
	case t.HasOption("upgrade"):
		return cibUpgrade(ctx, t), true
	}
	return tool.ExitOK, false
}

func cibUpgrade(ctx context.Context, t *tool.Invocation) int {
	edit := *t.Call
	if name := t.CIBFile(); name != "" {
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
		return callFailed(t, err)
	case faults != nil:
		return reportSchemaFaults(t, faults)
	}
	return tool.ExitOK
}

func cibDigest(t *tool.Invocation, digest func(*cib.Element) string) int {
	text, err := inputXML(t)
	if err != nil {
		fmt.Fprintln(t.Stderr, "Please supply XML to process with -X, -x or -p")
		return tool.ExitUsage
	}
	e, err := cib.ParseElement([]byte(text))
	if err != nil {
		return t.Errorf(tool.ExitDataError, "Couldn't parse input from %s: %v", t.InputName(), err)
	}
	fmt.Fprintln(t.Stdout, digest(e))
	return tool.ExitOK
}

func cibDeleteAll(ctx context.Context, t *tool.Invocation) int {
	path, ok := t.Option("xpath")
	switch {
	case !t.HasOption("force"):
		return t.Errorf(tool.ExitUnsafe, dangerousCommandMessage)
	case !ok:
		return t.Errorf(tool.ExitUsage, "--delete-all needs --xpath")
	}
	return cibEdit(ctx, t, crmtools.Edit{Action: "delete", Path: path, All: true})
}

// cibEdit applies an edit to the part of the CIB that --scope or --xpath selects, and returns the exit status.
func cibEdit(ctx context.Context, t *tool.Invocation, e crmtools.Edit) int {
	if scope := t.LastValue("scope"); crmtools.IsSection(scope) {
		e.Section = scope
	}
	e.Path, e.CreateMissing = cmp.Or(e.Path, t.LastValue("xpath")), t.HasOption("allow-create")
	doc, err := t.LoadCIB(ctx)
	if err != nil {
		return callFailed(t, err)
	}
	if arg := e.MissedSelector(doc, t.Operands); arg != "" {
		return t.Errorf(tool.ExitUsage, "the argument '%s' selects nothing, so the command would discard more than that part. "+
			"Nothing was changed. Select the part with --scope, or with --xpath and a quoted expression", arg)
	}
	ops, err := e.Ops(doc)
	if err != nil {
		return callFailed(t, err)
	}
	if status := cibStatus(e); status != nil && t.CIBFile() != "" {
		// A running cluster maintains the status section itself, but in a file the edit replaces it.
		ops = append(ops, cib.Op{Kind: cib.Replace, Path: "/cib/status", XML: string(cib.Print(status))})
	}
	r := txn.Request{Ops: ops}
	if e.Action == "patch" {
		r.Base = crmtools.PatchBase(e.Data)
		if dbrecord.PatchesOnlyRecords(e.Data) {
			fmt.Fprintln(t.Stderr, "Warning: the patch is skipped, because it changes only records of the PostgreSQL agent")
		}
	}
	return cibChange(ctx, t, doc, r)
}

// cibStatus returns the new status section for an edit that erases or replaces a whole CIB file, or nil if the edit
// does not replace the status section.
func cibStatus(e crmtools.Edit) *cib.Element {
	switch {
	case e.Action == "erase":
		return cib.NewElement("status")
	case e.Action == "replace" && e.Path == "" && e.Data.Tag == "cib" && (e.Section == "" || e.Section == "status"):
		return e.Data.SelectElement("status")
	}
	return nil
}

// cibDelete deletes the first element that matches --xpath or the input XML.
func cibDelete(ctx context.Context, t *tool.Invocation) int {
	if t.HasOption("xpath") {
		return cibEdit(ctx, t, crmtools.Edit{Action: "delete"})
	}
	return editWithInput("delete")(ctx, t)
}

func cibCreate(ctx context.Context, t *tool.Invocation, e *cib.Element) int {
	if id := cib.ID(e); id != "" {
		if doc, err := t.LoadCIB(ctx); err == nil && doc.Configuration().FindElement(fmt.Sprintf(".//%s[@id='%s']", e.Tag, id)) != nil {
			fmt.Fprint(t.Stdout, string(cib.Print(crmtools.Exists(e))))
			return callFailed(t, cib.ErrExists)
		}
	}
	return cibEdit(ctx, t, crmtools.Edit{Action: "create", Data: e})
}

// editWithInput returns a function that runs a cibadmin operation, such as "modify", with the input XML.
func editWithInput(do string) tool.Main {
	return func(ctx context.Context, t *tool.Invocation) int {
		e, code := inputElement(t)
		switch {
		case e == nil:
			return code
		case do == "create":
			return cibCreate(ctx, t, e)
		}
		return cibEdit(ctx, t, crmtools.Edit{Action: do, Data: e})
	}
}

// inputElement parses the input XML. If the input is missing or invalid, it returns nil and the exit status.
func inputElement(t *tool.Invocation) (*cib.Element, int) {
	text, err := inputXML(t)
	switch {
	case errors.Is(err, errNoXML) && t.HasOption("xpath") && t.HasOption("delete"):
		return nil, tool.ExitOK
	case errors.Is(err, errNoXML):
		either := ""
		if t.HasOption("delete") {
			either = "either --xpath or "
		}
		return nil, t.Errorf(tool.ExitUsage, "The supplied command requires %sinput via --xml-file, --xml-text, or --xml-pipe", either)
	case err != nil:
		return nil, t.Errorf(tool.ExitDataError, "%v", err)
	}
	e, err := cib.ParseElement([]byte(text))
	if err != nil {
		return nil, t.Errorf(tool.ExitDataError, "Couldn't parse input from %s: %v", t.InputName(), err)
	}
	warnOfScope(t)
	return e, tool.ExitOK
}

// warnOfScope reports whether the value of --scope is invalid, and prints a warning if so.
func warnOfScope(t *tool.Invocation) (unknown bool) {
	scope, given := t.Option("scope")
	if !given || scope == "all" || crmtools.IsSection(scope) {
		return false
	}
	fmt.Fprintf(t.Stderr, "Invalid value '%s' for '--scope'. Operation will apply to the entire CIB\n", scope)
	return true
}

var errNoXML = errors.New("no XML given: use --xml-text, --xml-file or --xml-pipe")

// inputXML returns the input from --xml-text, --xml-file or --xml-pipe.
func inputXML(t *tool.Invocation) (string, error) {
	if text, ok := t.Option("xml-text"); ok {
		return text, nil
	}
	if name, ok := t.Option("xml-file"); ok {
		data, err := t.ReadInput(name)
		return string(data), err
	}
	if !t.HasOption("xml-pipe") {
		return "", errNoXML
	}
	data, err := t.ReadInput("-")
	return string(data), err
}

func cibChange(ctx context.Context, t *tool.Invocation, doc *cib.Document, r txn.Request) int {
	if t.CIBFile() == "" {
		if _, err := t.RunningState(ctx); err != nil {
			return t.ReportCIBError(err)
		}
	}
	if code, ok := checkChange(t, doc, r); !ok {
		return code
	}
	if err := t.Submit(ctx, r); err != nil {
		return callFailed(t, err)
	}
	return tool.ExitOK
}

// checkChange applies a request to a copy of the CIB. If the request does not apply or the result violates the schema,
// it prints the error and returns the exit status and false.
func checkChange(t *tool.Invocation, doc *cib.Document, r txn.Request) (status int, ok bool) {
	next, err := txn.Apply(doc, r, "")
	switch {
	case errors.Is(err, cib.ErrConflict) && doc.Version().Compare(r.Base.Version) < 0:
		return refuseCall(t, tool.ExitError, "Application of update diff failed, requesting full refresh"), false
	case errors.Is(err, cib.ErrPatch), errors.Is(err, cib.ErrNotFound), errors.Is(err, cib.ErrExists), errors.Is(err, cib.ErrConflict):
		return callFailed(t, err), false
	case err != nil:
		return tool.ExitOK, true // the error is reported when the request is submitted to the current CIB
	}
	if faults := crmtools.Nonconforming(doc, next); len(faults) > 0 {
		return reportSchemaFaults(t, faults), false
	}
	return tool.ExitOK, true
}

// reportSchemaFaults prints that the CIB violates its schema, and returns the exit status. With --verbose, it also
// prints each violation.
func reportSchemaFaults(t *tool.Invocation, faults []cib.Violation) int {
	for _, f := range faults {
		if t.HasOption("verbose") {
			fmt.Fprintln(t.Stderr, f)
		}
	}
	return refuseCall(t, tool.ExitConfig, "Update does not conform to the configured schema")
}

// callFailed prints the error of a CIB call and returns the exit status.
func callFailed(t *tool.Invocation, err error) int {
	if errors.Is(err, tool.ErrStopped) {
		return t.ReportCIBError(err)
	}
	status, text := tool.DescribeCIBError(err)
	return refuseCall(t, status, text)
}

// refuseCall prints why the CIB manager rejected a call, and returns status.
func refuseCall(t *tool.Invocation, status int, reason string) int {
	return t.Errorf(status, "CIB API call failed: %s", reason)
}
