package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

const formType = "application/x-www-form-urlencoded"

// NoLimit is a timeout value that lets a request run until its context ends.
const NoLimit time.Duration = -1

// Remote calls one of pcsd's /remote commands and returns the response body. Like pcs, it uses GET if the form is empty
// and POST otherwise.
func (t *Target) Remote(ctx context.Context, command string, form url.Values) (string, error) {
	return t.RemoteWithin(ctx, 0, command, form)
}

// RemoteWithin is like Remote, but with its own timeout. A timeout of 0 selects the client's timeout.
func (t *Target) RemoteWithin(ctx context.Context, timeout time.Duration, command string, form url.Values) (string, error) {
	r := request{method: http.MethodGet, path: "/remote/" + command, timeout: timeout}
	if len(form) > 0 {
		r.method, r.body, r.contentType = http.MethodPost, form.Encode(), formType
	}
	return t.send(ctx, r)
}

// RemoteJSON calls a /remote command and decodes its JSON response.
func (t *Target) RemoteJSON(ctx context.Context, command string, form url.Values, into any) error {
	text, err := t.Remote(ctx, command, form)
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(text), into); err != nil {
		return &Failure{Node: t.Name, Layer: LayerRequest, Reason: "response is not in the expected format", Err: err}
	}
	return nil
}

// ErrPassword is returned when a daemon rejects a user's password.
var ErrPassword = errors.New("username and/or password is incorrect")

// Login requests a token from the daemon. Afterwards, SeenPin returns the pin of the daemon's certificate.
func (t *Target) Login(ctx context.Context, user, password string) (token string, err error) {
	text, err := t.Remote(ctx, "auth", url.Values{"username": {user}, "password": {password}})
	switch {
	case err != nil:
		return "", err
	case text == "":
		return "", ErrPassword
	case len(text) > auth.MaxToken:
		return "", &Failure{Node: t.Name, Layer: LayerTLS, Reason: "the server is neither gpcsd nor pcsd"}
	}
	return text, nil
}

// call sends a request to the native gpcs API. The value of in is sent as the request body, and the response is decoded
// into out. Either may be nil.
func (t *Target) call(ctx context.Context, method, path string, timeout time.Duration, in, out any) error {
	r := request{method: method, path: path, timeout: timeout}
	if in != nil {
		data, err := json.Marshal(in)
		if err != nil {
			return err
		}
		r.body, r.contentType = string(data), "application/json"
	}
	text, err := t.send(ctx, r)
	if err != nil {
		return decodeAPIError(err)
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal([]byte(text), out); err != nil {
		return fmt.Errorf("decode response from gpcsd on %s: %w", t.Name, err)
	}
	return nil
}

// callRepeatably is like call, for a request that is safe to repeat; see AcrossRestarts.
func (t *Target) callRepeatably(ctx context.Context, method, path string, timeout time.Duration, in, out any) error {
	return AcrossRestarts(ctx, func() error { return t.call(ctx, method, path, timeout, in, out) })
}

// decodeAPIError copies the code and message of the api.Error in a failed request's response body into the Failure.
// Other errors are returned unchanged.
func decodeAPIError(err error) error {
	var f *Failure
	if !errors.As(err, &f) || f.Layer != LayerRequest && f.Layer != LayerPermission {
		return err
	}
	var e api.Error
	if json.Unmarshal([]byte(f.Body), &e) == nil && e.Message != "" {
		f.Code, f.Cause, f.Reason, f.Err = e.Code, e.Cause, e.Message, &e
		if cibErr := api.CIBError(e.Code); cibErr != nil {
			f.Err = cibErr
		}
		if e.MayBeApplied {
			f.Err = errors.Join(f.Err, txn.ErrMayBeApplied)
		}
	}
	return f
}

// CIB returns the target's own copy of the CIB if local is true, and the DC's copy otherwise.
func (t *Target) CIB(ctx context.Context, local bool) (*cib.Document, error) {
	path := api.PathCIB
	if local {
		path += "?local=1"
	}
	var text string
	err := AcrossRestarts(ctx, func() (err error) {
		text, err = t.send(ctx, request{method: http.MethodGet, path: path})
		return err
	})
	if err != nil {
		return nil, decodeAPIError(err)
	}
	return cib.Parse([]byte(text))
}

// RequireWholeConfiguration returns an error if ACLs hide a part of the configuration from the caller.
func (t *Target) RequireWholeConfiguration(ctx context.Context) error {
	_, err := t.send(ctx, request{method: http.MethodGet, path: api.PathCIB + "?local=1&whole=1"})
	return decodeAPIError(err)
}

// Change submits a CIB change. If the change is rejected with a code that api.CIBError knows, the error wraps the
// corresponding error of package cib, such as cib.ErrConflict.
func (t *Target) Change(ctx context.Context, r txn.Request) (api.ChangeResult, error) {
	var result api.ChangeResult
	attempts := 0
	send := func() error {
		attempts++
		return t.call(ctx, http.MethodPost, api.PathChange, 0, r, &result)
	}
	// The cluster applies each ID once. It forgets the IDs of changes to the status if all daemons restart.
	increments := func(op cib.Op) bool { return strings.Contains(op.XML, "++") || strings.Contains(op.XML, "+=") }
	if r.ID == "" || slices.ContainsFunc(r.Ops, increments) {
		err := send()
		return result, err
	}
	err := AcrossRestarts(ctx, send)
	if f := (*Failure)(nil); attempts > 1 && errors.As(err, &f) {
		f.Err = errors.Join(f.Err, txn.ErrMayBeApplied)
		f.Reason += ". The connection to gpcsd was lost during the request, so the change may already have been applied"
	}
	return result, err
}

// CheckChange returns cibacl.ErrDenied if the caller may not make a change. It changes nothing.
func (t *Target) CheckChange(ctx context.Context, r txn.Request) error {
	return t.call(ctx, http.MethodPost, api.PathCheck, 0, r, nil)
}

// Report returns the target's part of a diagnostic report as a tar archive, including its logs for the given period. It
// can take up to reportTimeout.
func (t *Target) Report(ctx context.Context, from, to time.Time) ([]byte, error) {
	text, err := t.send(ctx, request{method: http.MethodGet, timeout: reportTimeout,
		path: fmt.Sprintf("%s?from=%d&to=%d", api.PathReport, from.Unix(), to.Unix())})
	return []byte(text), decodeAPIError(err)
}

// Log is like Report, but requests only the end of the log. A daemon of 0.3.0 returns its whole report.
func (t *Target) Log(ctx context.Context, from, to time.Time) ([]byte, error) {
	text, err := t.send(ctx, request{method: http.MethodGet, timeout: reportTimeout,
		path: fmt.Sprintf("%s?from=%d&to=%d&only=log", api.PathReport, from.Unix(), to.Unix())})
	return []byte(text), err
}

// reportTimeout is how long a node may take to collect its part of a report.
const reportTimeout = 2 * time.Minute

// State returns the target's state and its view of the cluster.
func (t *Target) State(ctx context.Context) (api.State, error) {
	var s api.State
	err := t.callRepeatably(ctx, http.MethodGet, api.PathState, 0, nil, &s)
	return s, err
}

// Do sends the target a command that controls its cluster services, such as start or stop. There is no timeout, because
// a stop lasts until all resources have stopped.
func (t *Target) Do(ctx context.Context, c api.ClusterCommand) error {
	call := t.call
	if c.Do == "start" || c.Do == "stop" || c.Do == "reload" {
		call = t.callRepeatably
	}
	return call(ctx, http.MethodPost, api.PathCluster, NoLimit, c, nil)
}

// RecordCommand adds a command to the history.
func (t *Target) RecordCommand(ctx context.Context, r api.CommandRecord) error {
	return t.call(ctx, http.MethodPost, api.PathRecord, 0, r, nil)
}

// Acknowledge acknowledges incidents, and returns the IDs of those that were not acknowledged before.
func (t *Target) Acknowledge(ctx context.Context, r api.AcknowledgeRequest) (ids []string, err error) {
	err = t.call(ctx, http.MethodPost, api.PathAcknowledge, 0, r, &ids)
	return ids, err
}

// TestAlert makes the node send a test message to each recipient of a built-in alert. The alert's timeout limits the call.
func (t *Target) TestAlert(ctx context.Context, r api.AlertTestRequest) (results []api.AlertTestResult, err error) {
	err = t.call(ctx, http.MethodPost, api.PathAlertTest, NoLimit, r, &results)
	return results, err
}

// FlushHistory waits until all events that the node has seen can be read from its history.
func (t *Target) FlushHistory(ctx context.Context) error {
	return t.call(ctx, http.MethodPost, api.PathFlush, 0, struct{}{}, nil)
}

// Refresh clears the operation history of resources.
func (t *Target) Refresh(ctx context.Context, r api.RefreshRequest) error {
	return t.callRepeatably(ctx, http.MethodPost, api.PathRefresh, 0, r, nil)
}

// Fence fences a node manually, confirms that it is off, or clears the fencing history, depending on r.Do.
func (t *Target) Fence(ctx context.Context, r api.FenceRequest) error {
	return t.call(ctx, http.MethodPost, api.PathFence, NoLimit, r, nil)
}

// responseGrace is the extra time that a daemon has to respond after its own timeout has expired.
const responseGrace = 30 * time.Second

// Idle waits until the cluster has no pending or running actions, and reports whether it became idle in time. The
// timeout is rounded down to whole seconds, with a minimum of one second.
func (t *Target) Idle(ctx context.Context, timeout time.Duration) (bool, error) {
	var resp api.Idle
	var began time.Time
	err := AcrossRestarts(ctx, func() error {
		left := timeout
		if began.IsZero() {
			began = time.Now()
		} else {
			left = max(0, timeout-time.Since(began))
		}
		return t.call(ctx, http.MethodGet, api.PathIdle+"?timeout="+strconv.Itoa(max(1, int(left.Seconds()))), left+responseGrace, nil, &resp)
	})
	return resp.Idle, err
}

// RunPCSResult is the daemon's response to a /run_pcs request.
type RunPCSResult struct {
	Status string `json:"status"` // "ok", "bad_command", "access_denied" or "error"
	Data   struct {
		Stdout string `json:"stdout"`
		Stderr string `json:"stderr"`
		Code   int    `json:"code"`
	} `json:"data"`
}

// RunPCS asks the daemon to run a command line on behalf of a user other than root.
func (t *Target) RunPCS(ctx context.Context, form url.Values) (RunPCSResult, error) {
	var out RunPCSResult
	text, err := t.send(ctx, request{method: http.MethodPost, path: "/run_pcs", body: form.Encode(), contentType: formType, timeout: NoLimit})
	if err == nil {
		err = json.Unmarshal([]byte(text), &out)
	}
	return out, err
}

// ReportTimerRun tells the node that the job of a timer is about to start there, or has ended.
func (t *Target) ReportTimerRun(ctx context.Context, r api.TimerRun) (result api.TimerRunResult, err error) {
	err = t.call(ctx, http.MethodPost, api.PathTimerRun, 0, r, &result)
	return result, err
}
