package postgresql

import (
	"errors"
	"slices"
	"testing"
	"time"
)

func TestSurvey_ExaminesEachDatabaseInTurn(t *testing.T) {
	s, databases, start := Survey{}, []string{"a", "b"}, time.Unix(1_790_000_000, 0)
	for _, step := range []struct {
		after       time.Duration
		stamp, want string
		lacks       []string
	}{
		{0, "1", "a", nil}, {time.Second, "1", "b", nil}, {2 * time.Second, "2", "", nil},
		{time.Minute, "1", "", nil}, // nothing was replayed
		{time.Minute, "2", "a", []string{"x"}}, {time.Minute, "2", "", nil}, {time.Minute + minSpacing, "2", "b", nil},
		{time.Minute + 2*minSpacing, "2", "a", nil},
		{time.Minute + minSpacing + afterNothing, "2", "b", nil},
		{0, "2", "a", nil}, // the clock was set back
	} {
		now := start.Add(step.after)
		got, isDue := s.Next(databases, step.stamp, now)
		if got != step.want {
			t.Fatalf("Next() = %q at %+v", got, step)
		}
		if isDue {
			s.Record(got, step.lacks, nil, step.stamp, now)
		}
	}
}

func TestSurvey_SpacesManyNewDatabases(t *testing.T) {
	s, databases, now := Survey{}, []string{"a", "b", "c", "d", "e"}, time.Unix(1_790_000_000, 0)
	s.Record("a", nil, nil, "", now)
	if got, isDue := s.Next(databases, "", now.Add(minSpacing/2)); isDue {
		t.Errorf("Next() = %q right after an examination, want none", got)
	}
}

func TestSurvey_KeepsResultAndNamesRepeatedFailure(t *testing.T) {
	s := Survey{}
	s.Record("a", []string{"x"}, nil, "", time.Time{})
	for range maxFailures {
		if got := s.Unexamined(); got != "" {
			t.Errorf("Unexamined() = %q too early", got)
		}
		s.Record("a", nil, errors.New("timeout"), "", time.Time{})
	}
	if s.Unexamined() != "a" || s.Lacks() != "x=a" {
		t.Errorf("Unexamined() = %q and Lacks() = %q, want a and x=a", s.Unexamined(), s.Lacks())
	}
}

func TestDifferences_OmitWhatThePrimaryLacksToo(t *testing.T) {
	standby, primary := Survey{}, Survey{}
	standby.Record("shop", []string{"a leftover is missing", "citext is missing"}, nil, "", time.Time{})
	c := Cluster{Record: Record{Primary: "a"}, Nodes: []Node{{Name: "a"}, {Name: "b", Status: Status{Lacks: standby.Lacks()}}}}
	lacked, databases := c.StandbyNeeds()
	if got := primary.Provides(lacked, ""); got != "" || !slices.Equal(databases, []string{"shop"}) {
		t.Errorf("Provides() = %q before an examination of %q, want nothing before that of shop", got, databases)
	}
	primary.Record("shop", []string{"a leftover is missing"}, nil, string(lacked), time.Time{})
	c.Nodes[0].Status = ParseStatus(Status{Provides: primary.Provides(lacked, "")}.String())
	if got, want := c.Differences("b"), []string{"for the database shop, citext is missing"}; !slices.Equal(got, want) {
		t.Errorf("Differences() = %q, want %q", got, want)
	}
	if earlier := c.Nodes[0].Status.Provides; primary.Provides(lacked+"&new=shop", earlier) != earlier {
		t.Error("a new entry has changed the others before an examination")
	}
}
