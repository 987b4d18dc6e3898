package runner

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// Most OCF agents report errors with ocf_log, which writes to syslog and not to standard error. The runner reads those
// lines back from the journal. Redirecting them would require a change to the agent's environment, and ocf_log would
// return an error to an agent that cannot write to the new destination, for example after it has switched users.

const (
	// journalDelay is how long journald may take to store a line.
	journalDelay = 300 * time.Millisecond
	// journalTimeout limits one run of journalctl.
	journalTimeout = 5 * time.Second
	// journalEntries is the number of recent journal entries that are searched for an action's messages.
	journalEntries = 100
)

// failedRun is the most recent unsuccessful run of one operation.
type failedRun struct {
	req          Request
	attrs        []value.Attr // req.Attrs with the cibsecret values
	began, ended time.Time
	logs         []logPosition
}

// rememberFailure records an unsuccessful run for JournalText. It does no I/O.
func (r *Runner) rememberFailure(req Request, attrs []value.Attr, began time.Time, out ophistory.Outcome) {
	healthy := out.Status == cib.ExecDone && (out.RC == ophistory.RCOK || out.RC == ophistory.RCPromoted ||
		out.RC == ophistory.RCNotRunning && req.isProbe())
	if healthy || out.Status == cib.ExecCancelled || req.Rsc.RemoteConnection() { // a connection runs no agent
		return
	}
	if req.Adopt { // an earlier daemon began the action
		began = began.Add(-req.Timeout)
	}
	r.failedRuns.Store(ophistory.OpKey(req.Rsc.ID, req.Action, req.IntervalMS), failedRun{req, attrs, began, time.Now(), r.logPositions(req)})
}

// LogFileText returns the new lines in the log files of a failed local operation, with the resource's secrets masked. Call it before
// JournalText. It may block for seconds.
func (r *Runner) LogFileText(res ophistory.Result) string {
	stored, found := r.failedRuns.Load(res.Op.Key())
	if !found || stored.(failedRun).ended.Unix() < res.RunAt {
		return ""
	}
	run := stored.(failedRun)
	return r.maskSecrets(run.req, run.attrs, ophistory.Outcome{Stderr: r.newLogLines(run)}).Stderr
}

// JournalText returns what the agent or systemd unit of a failed local operation wrote to the journal, with the
// resource's secrets masked. It returns "" on a node without journalctl. It may block for seconds, so call it only
// after the result has been reported.
func (r *Runner) JournalText(ctx context.Context, res ophistory.Result) (string, error) {
	stored, found := r.failedRuns.LoadAndDelete(res.Op.Key())
	if !found {
		return "", nil
	}
	run := stored.(failedRun)
	program := r.systemProgram("journalctl")
	matches, from, to := run.journalQuery()
	if program == "" || matches == nil || run.ended.Unix() < res.RunAt {
		return "", nil
	}
	if !ctxtime.Sleep(ctx, time.Until(run.ended.Add(journalDelay))) {
		return "", ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	cmd := launch.Command(program, append([]string{"--quiet", "--no-pager", "--boot", "--output=json",
		"--output-fields=MESSAGE,_SOURCE_REALTIME_TIMESTAMP", "--lines=" + strconv.Itoa(journalEntries)}, matches...)...)
	data, err := cmd.Output(ctx)
	if err != nil {
		return "", fmt.Errorf("run journalctl: %w", err)
	}
	text := journalMessages(data, from, to)
	return r.maskSecrets(run.req, run.attrs, ophistory.Outcome{Stderr: text}).Stderr, nil
}

// journalQuery returns the journalctl arguments and the period that select the entries of the run. matches is nil if
// the resource class does not use the journal.
func (f failedRun) journalQuery() (matches []string, from, to time.Time) {
	switch rsc := f.req.Rsc; rsc.Class {
	case "ocf":
		// Any user can log under any tag, so match only the entries of the user that runs the agents.
		return []string{"SYSLOG_IDENTIFIER=" + rsc.Type + "(" + rsc.ID + ")", "_UID=" + strconv.Itoa(os.Getuid())}, f.began, f.ended
	case "systemd", "service":
		// If a monitor finds a unit stopped, the unit may have failed at any time since the previous monitor.
		interval := time.Duration(f.req.IntervalMS) * time.Millisecond
		return []string{"--unit=" + unitname.Full(rsc.Type)}, f.began.Add(-interval - time.Second), f.ended.Add(journalDelay)
	}
	return nil, from, to
}

// journalMessages returns the messages in the JSON output of journalctl that were logged in a period, one per line.
func journalMessages(data []byte, from, to time.Time) string {
	var text strings.Builder
	for line := range bytes.Lines(data) {
		var entry struct {
			Message    json.RawMessage `json:"MESSAGE"`
			SentUS     int64           `json:"_SOURCE_REALTIME_TIMESTAMP,string"`
			ReceivedUS int64           `json:"__REALTIME_TIMESTAMP,string"`
		}
		if json.Unmarshal(line, &entry) != nil {
			continue
		}
		if at := cmp.Or(entry.SentUS, entry.ReceivedUS); at < from.UnixMicro() || at > to.UnixMicro() {
			continue
		}
		// journalctl encodes a message with unprintable characters as an array of bytes, and an oversized one as null.
		var message string
		var raw []byte
		if json.Unmarshal(entry.Message, &message) != nil && json.Unmarshal(entry.Message, &raw) == nil {
			message = string(raw)
		}
		text.WriteString(message + "\n")
	}
	return text.String()
}

// systemProgram returns the path of a program in the agents' search path, or "" if it is not installed.
func (r *Runner) systemProgram(name string) string {
	for _, dir := range filepath.SplitList(paths.AgentPath) {
		if path := r.opts.Root.Join(filepath.Join(dir, name)); executable(path) {
			return path
		}
	}
	return ""
}
