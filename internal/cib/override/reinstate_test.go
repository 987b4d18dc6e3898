package override

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestReinstate_KeepsTheDeadline(t *testing.T) {
	timed, end := root(standbyOn, after(standby, 60)), root(remove("//nvpair[@id='n1-standby']"))
	for name, c := range map[string]struct {
		begin   []cib.Op
		elapsed time.Duration
		want    time.Duration // 0 if the standby must not expire
		isEnded bool
	}{
		"time is left":    {timed.Ops, 20 * time.Second, 40 * time.Second, false},
		"almost over":     {timed.Ops, 59 * time.Second, MinDuration, false},
		"deadline passed": {timed.Ops, time.Minute, 0, true},
		"permanent":       {[]cib.Op{standbyOn}, time.Hour, 0, false},
	} {
		earlier, _ := run(t, root(c.begin...))
		current, err := run(t, root(c.begin...), end)
		if err != nil {
			t.Fatal(err)
		}
		edited, _ := run(t, root(c.begin...), end, root(standbyOn))
		now := start.Add(c.elapsed)
		ended := Reinstate(current, edited, earlier, now)
		next, err := Apply(current, root(slices.Concat(patch(current, edited), edited.AttachedOps())...), now)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var left time.Duration
		for _, r := range Records(next) {
			left = r.Left(now)
		}
		isInEffect := (&configuration{doc: next}).values(standby).impose()
		if left != c.want || (ended != nil) != c.isEnded || isInEffect == c.isEnded {
			t.Errorf("%s: left = %v, ended = %v, in effect = %t, want %v and ended = %t", name, left, ended, isInEffect, c.want, c.isEnded)
		}
	}
}

func TestReinstate_LeavesOverrideThatIsInEffect(t *testing.T) {
	earlier, _ := run(t, root(standbyOn, after(standby, 60)))
	current, _ := run(t, root(standbyOn))
	edited := current.Copy()
	if ended := Reinstate(current, edited, earlier, start.Add(time.Hour)); ended != nil || edited.AttachedOps() != nil {
		t.Errorf("Reinstate = %v with the operations %v, want no change", ended, edited.AttachedOps())
	}
}

func TestReinstate_DropsOverrideOfCommand(t *testing.T) {
	earlier, _ := run(t, root(disableOn, step(Claim, 7)))
	current, _ := run(t)
	edited, _ := run(t, root(disableOn))
	if ended := Reinstate(current, edited, earlier, start); len(ended) != 1 || len(Permanent(edited, ended)) > 0 {
		t.Errorf("Reinstate = %v, want that db is not disabled in:\n%s", ended, edited.Bytes())
	}
}
