package sequence

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestGenerateFencing_DependsOnlyOnSeed(t *testing.T) {
	for seed := range uint64(50) {
		if !reflect.DeepEqual(GenerateFencing(seed, 3), GenerateFencing(seed, 3)) {
			t.Errorf("GenerateFencing(%d, 3) gives different results", seed)
		}
		if reflect.DeepEqual(GenerateFencing(seed, 3).Steps, GenerateFencing(seed+20, 3).Steps) {
			t.Errorf("seeds %d and %d give the same steps", seed, seed+20)
		}
	}
}

func TestGenerateFencing_DefaultRunCoversEveryFeature(t *testing.T) {
	var text strings.Builder
	for seed := range uint64(30) {
		seq := GenerateFencing(seed, 3)
		for _, step := range seq.Steps[SetupSteps:] {
			text.WriteString(seq.String() + ": " + step.String() + "\n")
		}
	}
	wants := []string{
		"2 nodes.*bmc:", "3 nodes.*bmc[a-z ]*:", "4 nodes.*bmc:", "2 nodes.*then", "3 nodes.*then",
		"4 nodes.*then spare", "4 nodes.*then pdu", "4 nodes.*pdu-b, then",
		`4 nodes.*bmc fails(;|\n)`, "4 nodes.*bmc fails after", "4 nodes.*bmc hangs", "4 nodes.*pdu-b hangs", "pdu-b fails",
		"4 nodes.*with bmc:.*only from", "4 nodes.*then.*only from", "acts after", "answers .* after off",
		"with bmc:.*rejoins", "with bmc onoff:.*rejoins", "then pdu.*rejoins; bmc (fails|hangs)",
		"bmc[a-z ]* trusted.*power-off", "with bmc:.*pause", "bmc[a-z ]* trusted, then.*pause.*as off",
	}
	for _, kind := range []Kind{PowerOff, Hang, Partition, FailedStop, Request, Pause} {
		wants = append(wants, string(kind)+" node1", string(kind)+" node[234]")
		if kind != Pause {
			wants = append(wants, string(kind)+" node1, rejoins", string(kind)+" node[234], rejoins")
		}
	}
	for _, want := range wants {
		if !regexp.MustCompile(want).MatchString(text.String()) {
			t.Errorf("30 sequences of 3 steps have no match for %q", want)
		}
	}
}

func TestGenerateFencing_StepsCanSucceed(t *testing.T) {
	for seed := range uint64(200) {
		seq := GenerateFencing(seed, 10)
		steps := seq.Steps[SetupSteps:]
		for i, step := range steps {
			fails := func(d Device) bool {
				b := step.Devices[d.ID]
				return b.Defect != "" || b.OnlyFrom == step.Node || b.Before+b.AfterOff+b.AfterOn >= deviceTimeout
			}
			if !slices.ContainsFunc(seq.Levels, func(level []Device) bool { return !slices.ContainsFunc(level, fails) }) {
				t.Errorf("%v: no level works in %q", seq, step)
			}
			if (step.Node == PlannedDC) != (i == len(steps)-1) {
				t.Errorf("%v: step %d is %q, want the DC as the target of exactly the last step", seq, SetupSteps+i, step)
			}
			for _, d := range slices.Concat(seq.Levels...) {
				if step.Devices[d.ID].PausedAsOff && (d.Trusted || step.Kind != Pause) {
					t.Errorf("%v: in %q, no stack can know that %s is wrong", seq, step, d.ID)
				}
			}
		}
	}
}
