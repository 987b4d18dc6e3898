package status

import (
	"errors"
	"flag"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/cib"
	"gpcs/test/compare/parity"
	"gpcs/test/testutil/recordings"
)

var failures = flag.Int("failures", 0, "print the first n cases of the scheduler corpus that differ")

// minCorpusMatches is the number of corpus cases whose output is known to match Pacemaker's. Never lower it.
const minCorpusMatches = 568

// This test formats each cluster of the scheduler corpus and compares the result with the status that Pacemaker's
// crm_simulate prints before the transition.
func TestLists_MatchSchedulerCorpus(t *testing.T) {
	cases, err := parity.Load()
	if errors.Is(err, recordings.ErrMissing) {
		t.Skipf("NOT RUN: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	matches, shown := 0, 0
	for _, c := range cases {
		if len(c.Args) > 0 {
			continue // cases that set their own time are covered by the crm_simulate tests
		}
		want := sectionText(c.Files["summary.txt"], "Current cluster status:")
		got := currentStatus(t, c.Name, c.Files["input.xml"])
		if got == want {
			matches++
			continue
		}
		if shown < *failures {
			shown++
			t.Logf("%s:\n%s", c.Name, cmp.Diff(strings.Split(want, "\n"), strings.Split(got, "\n")))
		}
	}
	t.Logf("%d of %d clusters match Pacemaker's output", matches, len(cases))
	if matches < minCorpusMatches {
		t.Errorf("%d clusters match Pacemaker's output, want at least %d", matches, minCorpusMatches)
	}
}

func currentStatus(t *testing.T, name, input string) string {
	doc, err := cib.Parse([]byte(input))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	view, err := New(doc, time.Unix(1700000000, 0).UTC())
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return strings.TrimRight(view.Lists(Show{Inactive: true}), "\n")
}

// sectionText returns the lines between a title and the next title.
func sectionText(text, title string) string {
	_, rest, _ := strings.Cut(text, title+"\n")
	var lines []string
	for _, line := range strings.Split(rest, "\n") {
		if line != "" && line[0] != ' ' {
			break
		}
		lines = append(lines, line)
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}
