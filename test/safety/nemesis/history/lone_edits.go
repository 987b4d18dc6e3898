package history

import (
	"regexp"
	"strings"
	"time"

	"gpcs/test/safety/oracle"
)

var (
	logTime     = regexp.MustCompile(`^time=(\S+) `)
	loneQuorate = regexp.MustCompile(`members=\[[^ \]]+\] quorate\b`)
)

// LoneEdits returns a LoneEdit event for the first client change in each view in which a node was quorate alone. log is
// the node's gpcsd log, and start is the start of the run. Clients cannot observe such a change if the view ends before
// they get the response.
func LoneEdits(node, log string, start time.Time) (events []oracle.Event) {
	awaitsEdit := false
	for line := range strings.Lines(log) {
		switch {
		case strings.Contains(line, `msg="gpcsd starts"`):
			awaitsEdit = false
		case strings.Contains(line, `msg="view installed"`):
			awaitsEdit = loneQuorate.MatchString(line)
		case awaitsEdit && strings.Contains(line, `msg="CIB changed"`) && !strings.Contains(line, "client=crmd"):
			if m := logTime.FindStringSubmatch(line); m != nil {
				if at, err := time.Parse(time.RFC3339Nano, m[1]); err == nil {
					events, awaitsEdit = append(events, oracle.Event{At: at.Sub(start), Kind: LoneEdit, Node: node}), false
				}
			}
		}
	}
	return events
}
