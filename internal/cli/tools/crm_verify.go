package tools

import (
	"context"
	"errors"

	"gpcs/internal/admin/verify"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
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
func crmVerify(ctx context.Context, a *bufferedCall) int {
	if a.lastOf("xml-file", "xml-text", "xml-pipe", "live-check") == "" {
		return a.end(exitError, "No input specified. Use -L, -x, -X or -p")
	}
	data, err := a.verifyInput(ctx)
	switch {
	case errors.Is(err, errToolStopped):
		return a.end(ExitDisconnected, "Verification failed: Transport endpoint is not connected")
	case err != nil && a.has("xml-file"):
		return a.end(exitConfig, "Couldn't parse input: %v", console.ErrorReason(err))
	case err != nil:
		return a.end(exitDataError, "Couldn't parse input: %v", console.ErrorReason(err))
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return a.end(exitConfig, "Couldn't parse input: %s: %v", a.inputName(), err)
	}
	if name, ok := a.value("save-xml"); ok {
		if err := console.Overwrite(name, doc.Bytes()); err != nil {
			return a.end(exitCantCreate, "Could not save: %v", err)
		}
	}
	verbose := a.has("verbose")
	problems := cib.Validate(data)
	if !a.has("quiet") {
		for _, f := range problems {
			a.addError("%s", f)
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
		return a.end(exitOK, "")
	}
	if a.xml || verbose && !a.has("quiet") {
		for _, f := range faults {
			a.addError("%s", f)
		}
	}
	switch {
	case (a.xml || verbose) && !a.has("quiet"):
		a.addError("%s", verdict)
	case !a.has("quiet"):
		a.addError("%s (-V may provide more detail)", verdict)
	}
	return a.end(exitConfig, "")
}

// verifyInput returns the CIB to verify, from the source that the options select.
func (a *bufferedCall) verifyInput(ctx context.Context) ([]byte, error) {
	if name, ok := a.value("xml-file"); ok {
		return a.input(name)
	}
	if text, ok := a.value("xml-text"); ok {
		return []byte(text), nil
	}
	if a.has("xml-pipe") {
		return a.input("-")
	}
	doc, err := a.loadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return doc.Bytes(), nil
}
