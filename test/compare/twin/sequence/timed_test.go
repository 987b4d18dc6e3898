package sequence

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTolerance(t *testing.T) {
	for _, c := range []struct {
		token   time.Duration
		members int
		want    time.Duration
	}{
		{0, 2, 6600 * time.Millisecond},
		{0, 3, 8030 * time.Millisecond},
		{0, 4, 9460 * time.Millisecond},
		{2 * time.Second, 2, 4400 * time.Millisecond},
		{5 * time.Second, 3, 12430 * time.Millisecond},
	} {
		if got := tolerance(c.token, c.members); got != c.want {
			t.Errorf("tolerance(%v, %d) = %v, want %v", c.token, c.members, got, c.want)
		}
	}
}

func TestGenerateTimed_DependsOnlyOnSeed(t *testing.T) {
	for seed := range uint64(50) {
		short, long := GenerateTimed(seed, 5), GenerateTimed(seed, 20)
		if !reflect.DeepEqual(short.Steps, long.Steps[:SetupSteps+5]) {
			t.Errorf("GenerateTimed(%d, 5) is not a prefix of GenerateTimed(%[1]d, 20)", seed)
		}
		if reflect.DeepEqual(short.Steps, GenerateTimed(seed+30, 5).Steps) {
			t.Errorf("seeds %d and %d give the same steps", seed, seed+30)
		}
	}
}

func TestGenerateTimed_DefaultRunCoversEveryFeature(t *testing.T) {
	var text strings.Builder
	for seed := range uint64(30) {
		seq := GenerateTimed(seed, 5)
		text.WriteString(seq.String() + "\n")
		for _, step := range seq.Steps[SetupSteps:] {
			text.WriteString(step.String() + "\n")
		}
	}
	for _, want := range []string{
		"2 nodes, fencing, default", "3 nodes, fencing, default", "4 nodes, fencing, default",
		"2 nodes, fencing, token", "3 nodes, fencing, token", "4 nodes, fencing, token",
		"outage node.*20%", "outage node.*80%", "outage all.*20%", "outage all.*80%", "pause node.*20%", "pause node.*80%",
		"pause all", "slow-disk node", "slow-disk all", "reload node.*token 2s", "reload node.*token 10s",
		`add-node node.*\)\n`, "add-node.*fsync", `remove-node node1\n`, "remove-node.*fsync",
		`stop-node node.\n`, "stop-node.*fsync", `start-node node.\n`, "start-node.*fsync",
	} {
		if !regexp.MustCompile(want).MatchString(text.String()) {
			t.Errorf("30 sequences of 5 steps have no match for %q", want)
		}
	}
}

func TestGenerateTimed_StepsAreTolerable(t *testing.T) {
	for seed := range uint64(200) {
		seq := GenerateTimed(seed, 30)
		members, stopped := seq.Members, ""
		for i, step := range seq.Steps[SetupSteps:] {
			valid := step.Node == "" || slices.Contains(members, step.Node) && step.Node != stopped
			switch step.Kind {
			case Outage, Pause:
				valid = valid && step.Duration >= step.Tolerance/5 && step.Duration <= step.Tolerance*4/5
			case StopNode:
				valid, stopped = valid && stopped == "", step.Node
			case StartNode:
				valid, stopped = step.Node == stopped, ""
			case AddNode:
				valid = !valid && stopped == "" && slices.Equal(step.Members, slices.Concat(members, []string{step.Node}))
				members = slices.Sorted(slices.Values(step.Members))
			case RemoveNode:
				valid = valid && stopped == "" && len(step.Members) == len(members)-1 && !slices.Contains(step.Members, step.Node)
				members = step.Members
			}
			if !valid || len(members) < 2 {
				t.Fatalf("%v: step %d is %q with members %q, of which %q is stopped", seq, SetupSteps+i, step, members, stopped)
			}
		}
	}
}
