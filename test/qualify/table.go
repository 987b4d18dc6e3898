package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
)

// The files in stateDir, apart from the logs.
const (
	stateFile = "state.json"
	tableFile = "results.md"
)

// result is the verdict on a suite.
type result string

const (
	passed result = "passed"
	failed result = "failed"
	notRun result = "not run" // also if only a part was skipped
)

// row is the latest state of a suite.
type row struct {
	Commit string `json:"commit"`
	Result result `json:"result"`
	// Queued is true from the start of a run that selects the suite until the suite has a result.
	Queued bool `json:"queued,omitempty"`
	// Finished is true if the command has run to its end. It is false if a prerequisite was missing.
	Finished bool          `json:"finished,omitempty"`
	Duration time.Duration `json:"duration_ns,omitempty"`
	Note     string        `json:"note,omitempty"`
}

// load returns the saved rows by the name of their suite.
func (r runner) load() (map[string]row, error) {
	rows := map[string]row{}
	text, err := os.ReadFile(r.path(stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return rows, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &rows)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w. Remove the file to start again", r.path(stateFile), err)
	}
	return rows, nil
}

// save writes the state and the table.
func (r runner) save(rows map[string]row) error {
	text, err := json.MarshalIndent(rows, "", "  ")
	if err != nil {
		return err
	}
	return errors.Join(atomicfile.Write(r.path(stateFile), text, 0o644), atomicfile.Write(r.path(tableFile), []byte(r.table(rows)), 0o644))
}

// table returns a Markdown table with one row for each suite.
func (r runner) table(rows map[string]row) string {
	var text strings.Builder
	text.WriteString("| Suite | Commit | Result | Duration | Note |\n| --- | --- | --- | --- | --- |\n")
	for _, s := range r.suites {
		row, duration := rows[s.name], ""
		if row.Finished {
			duration = row.Duration.Round(time.Second).String()
		}
		fmt.Fprintf(&text, "| %s | %s | %s | %s | %s |\n",
			s.name, row.Commit, cmp.Or(row.Result, notRun), duration, strings.ReplaceAll(row.Note, "|", `\|`))
	}
	return text.String()
}
