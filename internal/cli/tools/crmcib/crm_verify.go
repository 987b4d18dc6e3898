package crmcib

import (
	"context"
	"errors"

	"gpcs/internal/admin/verify"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

const crmVerifyOptions = `
live-check|L     Use the CIB of the running cluster.
xml-file|x=FILE  Read the CIB from this file.
xml-pipe|p       Read the CIB from standard input.
xml-text|X=XML   Use this text as the CIB.
save-xml|S=FILE  Also save the CIB to this file.
quiet|q          Print nothing. Report the result only in the exit status.
`

// crmVerify implements crm_verify(8), which checks a CIB for errors.
func crmVerify(ctx context.Context, a *tool.Buffered) int {
	if a.LastOf("xml-file", "xml-text", "xml-pipe", "live-check") == "" {
		return a.End(tool.ExitError, "No input specified. Use -L, -x, -X or -p")
	}
	data, err := verifyInput(ctx, a)
	switch {
	case errors.Is(err, tool.ErrStopped):
		return a.End(tool.ExitDisconnected, "Verification failed: Transport endpoint is not connected")
	case err != nil && a.HasOption("xml-file"):
		return a.End(tool.ExitConfig, "Couldn't parse input: %v", console.ErrorReason(err))
	case err != nil:
		return a.End(tool.ExitDataError, "Couldn't parse input: %v", console.ErrorReason(err))
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return a.End(tool.ExitConfig, "Couldn't parse input: %s: %v", a.InputName(), err)
	}
	if name, ok := a.Option("save-xml"); ok {
		if err := console.Overwrite(name, doc.Bytes()); err != nil {
			return a.End(tool.ExitCantCreate, "Could not save: %v", err)
		}
	}
	verbose := a.HasOption("verbose")
	problems := cib.Validate(data)
	if !a.HasOption("quiet") {
		for _, f := range problems {
			a.AddError("%s", f)
		}
	}
	faults, warnings := verify.CheckCIB(doc, a.Clock().Unix())
	verdict := "Configuration invalid"
	switch {
	case len(faults) > 0:
		faults = append(append(faults, warnings...), verify.InvalidCIBLine)
	case len(problems) > 0:
		faults = []string{verify.InvalidCIBLine}
	case len(warnings) > 0: // as in Pacemaker 3.0, warnings have the same exit status as errors
		faults, verdict = warnings, "Configuration may need attention"
	default:
		return a.End(tool.ExitOK, "")
	}
	if a.XML || verbose && !a.HasOption("quiet") {
		for _, f := range faults {
			a.AddError("%s", f)
		}
	}
	switch {
	case (a.XML || verbose) && !a.HasOption("quiet"):
		a.AddError("%s", verdict)
	case !a.HasOption("quiet"):
		a.AddError("%s (-V may provide more detail)", verdict)
	}
	return a.End(tool.ExitConfig, "")
}

// verifyInput returns the CIB to verify, from the source that the options select.
func verifyInput(ctx context.Context, a *tool.Buffered) ([]byte, error) {
	if name, ok := a.Option("xml-file"); ok {
		return a.ReadInput(name)
	}
	if text, ok := a.Option("xml-text"); ok {
		return []byte(text), nil
	}
	if a.HasOption("xml-pipe") {
		return a.ReadInput("-")
	}
	doc, err := a.LoadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return doc.Bytes(), nil
}
