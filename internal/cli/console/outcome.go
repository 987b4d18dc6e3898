package console

import (
	"errors"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// editHistory records what the requests of one command have done to the live CIB, so that an error message can state
// accurately whether anything was changed.
type editHistory struct {
	before    *cib.Document  // the CIB on which the first request was based
	unchanged *report.Report // the result of warning.AboutUnchanged for the last edit that changed nothing, or nil
	applied   bool           // a request succeeded
	uncertain bool           // a request failed, but may have been applied
	temporary bool           // the requests so far will be rolled back
}

// record updates h with the result of a request to change the CIB.
func (h *editHistory) record(err error) {
	h.applied = h.applied || err == nil
	h.uncertain = h.uncertain || (err != nil && !wasRefused(err))
}

// summary returns a sentence, appended to error messages, that says whether the command has changed the CIB.
func (h *editHistory) summary() string {
	switch {
	case h.uncertain:
		return "Check with 'pcs config' whether the change is in force before you run the command again."
	case h.applied && h.temporary:
		return "The earlier steps of this command are being rolled back."
	case h.applied:
		return "The earlier steps of this command remain in force."
	}
	return "Nothing was changed."
}

// wasRefused reports whether an error proves that a request was not applied and never will be.
func wasRefused(err error) bool {
	var f *client.Failure
	if !errors.As(err, &f) || errors.Is(err, txn.ErrMayBeApplied) {
		return false
	}
	return !f.Sent() || f.Code == api.CodeNotRunning ||
		(f.Status >= http.StatusBadRequest && f.Status < http.StatusInternalServerError && f.Code != api.CodeTimeout)
}
