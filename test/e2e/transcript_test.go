package e2e

import (
	"bufio"
	"encoding/json"
	"os"
	"regexp"
	"sort"
	"strings"
	"testing"

	"gpcs/test/testutil/recordings"
)

// recordedCommand is one command in a transcript of the real stack.
type recordedCommand struct {
	Node   string   `json:"node"`
	Argv   []string `json:"argv"`
	Stdout string   `json:"stdout"`
	Stderr string   `json:"stderr"`
	RC     int      `json:"rc"`
	TTY    bool     `json:"tty"`
}

func (r recordedCommand) line() string { return strings.Join(r.Argv, " ") }

// readTranscript reads a transcript, or skips the test if it is missing.
func readTranscript(t *testing.T, name string) []recordedCommand {
	t.Helper()
	path, err := recordings.Find("corpus/transcripts/" + name)
	if err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var all []recordedCommand
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var r recordedCommand
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			t.Fatal(err)
		}
		if len(r.Argv) > 0 {
			all = append(all, r)
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	return all
}

// varying matches the output that differs between any two runs: times, versions and ring IDs. It also matches the
// sections that only gpcs adds to "status --full", and the parts of the header that Pacemaker has changed since the
// transcript was recorded.
var varying = []struct {
	pattern *regexp.Regexp
	with    string
}{
	{regexp.MustCompile(`(?m)^ ?Status of pacemakerd: .*\n`), ""},
	{regexp.MustCompile(` \(Pacemaker is running\)`), ""},
	{regexp.MustCompile(`Last updated: .*`), "Last updated: T"},
	{regexp.MustCompile(`Last change: .*`), "Last change: T"},
	{regexp.MustCompile(`Date: .*`), "Date: T"},
	{regexp.MustCompile(`version [0-9][^)]*\)`), "version V)"},
	{regexp.MustCompile(`feature set [0-9.]+`), "feature set V"},
	{regexp.MustCompile(`Ring ID: .*`), "Ring ID: R"},
	{regexp.MustCompile(`(?m)^(Timeouts|Links|gpcs Version):\n(  .*\n)+\n`), ""},
	{regexp.MustCompile(`[ \t]+\n`), "\n"},
}

// transientStatus matches the status lines that depend on timing. The transcript was recorded 20 s before the real
// stack had found its members.
var transientStatus = []struct {
	pattern *regexp.Regexp
	with    string
}{
	{regexp.MustCompile(`Stack: .*`), "Stack: S"},
	{regexp.MustCompile(`Current DC: .*`), "Current DC: D"},
	{regexp.MustCompile(`(Online|OFFLINE): \[.*`), "nodes"},
	{regexp.MustCompile(`(?m)(Stopped|Stopping|Starting|Started)( node\d)?$`), "state"},
}

func maskVarying(text string) string {
	text += "\n"
	for _, v := range varying {
		text = v.pattern.ReplaceAllString(text, v.with)
	}
	return strings.TrimRight(text, "\n")
}

func maskTransient(text string) string {
	for _, v := range transientStatus {
		text = v.pattern.ReplaceAllString(text, v.with)
	}
	return text
}

// sortedLines sorts the lines of output that several nodes produce in no fixed order.
func sortedLines(text string) string {
	lines := strings.Split(text, "\n")
	sort.Strings(lines)
	return strings.Join(lines, "\n")
}
