package archives

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/archive"
)

func TestExplain_NamesCause(t *testing.T) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			e, err := archive.Explain(t.Context(), archiveOf(t, s), time.Now())
			if err != nil {
				t.Fatal(err)
			}
			text, isRight := strings.Join(e.Lines(), "\n"), regexp.MustCompile(s.cause).MatchString
			for _, i := range e.Incidents {
				if !isRight(i.Cause) {
					t.Errorf("an incident has the cause %q, want %s", i.Cause, s.cause)
				}
			}
			if len(e.Incidents) == 0 && !slices.ContainsFunc(e.Events, func(event archive.Event) bool { return isRight(event.Cause) }) {
				t.Errorf("no incident or event has the cause %s", s.cause)
			}
			for _, fact := range s.facts {
				if !regexp.MustCompile(fact).MatchString(text) {
					t.Errorf("the explanation lacks %s", fact)
				}
			}
			if t.Failed() {
				t.Log("\n" + text)
			}
		})
	}
}
