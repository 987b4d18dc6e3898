package sequence

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestGenerate_DependsOnlyOnSeed(t *testing.T) {
	for seed := range uint64(50) {
		short, long := Generate(seed, 15), Generate(seed, 40)
		if len(short.Steps) != SetupSteps+15 {
			t.Fatalf("Generate(%d, 15) has %d steps, want %d", seed, len(short.Steps), SetupSteps+15)
		}
		if !reflect.DeepEqual(short.Steps, long.Steps[:len(short.Steps)]) {
			t.Errorf("Generate(%d, 15) is not a prefix of Generate(%[1]d, 40)", seed)
		}
		if reflect.DeepEqual(short.Steps, Generate(seed+30, 15).Steps) {
			t.Errorf("seeds %d and %d give the same steps", seed, seed+30)
		}
	}
}

func TestGenerate_CoversEveryFeature(t *testing.T) {
	var text strings.Builder
	for seed := range uint64(200) {
		seq := Generate(seed, 15)
		text.WriteString(seq.String() + "\n")
		for _, step := range seq.Steps {
			if step.Node != "" && step.Node == seq.Remote {
				step.Node = "remote"
			}
			text.WriteString(step.String() + "\n")
		}
	}
	for _, want := range []string{
		"2 nodes\n", "3 nodes\n", "2 nodes, fencing", "3 nodes, fencing", "remote node3\n", "remote node4, fencing",
		"<group ", `<clone id="cache-clone"`, `name="promotable"`, "node standby", "node maintenance", "maintenance-mode=true",
		"stonith fence", "stop-node", "start-node", "power-off node1", "power-off remote", "stop-node remote", "partition", "start-outside",
		" crash\n", " monitor\n", " start\n", " stop\n", " promote\n",
	} {
		if count := strings.Count(text.String(), want); count < 2 {
			t.Errorf("200 sequences contain %q %d times, want at least 2", want, count)
		}
	}
}

func TestGenerate_ExtendedFeaturesBeginAtTheirSeed(t *testing.T) {
	describe := func(from, count uint64) string {
		var text strings.Builder
		for seed := from; seed < from+count; seed++ {
			seq := Generate(seed, 15)
			fmt.Fprintln(&text, seq, seq.Steps)
		}
		return text.String()
	}
	basic, extended := describe(0, FirstExtendedSeed), describe(FirstExtendedSeed, 60)
	for _, feature := range []string{
		"guest guest5", "guest pod-0 pod-1", "promoted-max", "container-attribute-target", "quorum device", "stop-qnetd", "start-qnetd",
		"kill-container crash", "kill-container start", "start, power-off", "stop, fail-resource", ", kill-container", "power-cycle",
	} {
		if strings.Contains(basic, feature) || strings.Count(extended, feature) < 2 {
			t.Errorf("%q occurs %d times below seed %d and %d times in the next 60 seeds, want 0 and at least 2",
				feature, strings.Count(basic, feature), FirstExtendedSeed, strings.Count(extended, feature))
		}
	}
}

// A partition without fencing, or a crash while another node is down, has a nondeterministic outcome, so it must not be
// generated.
func TestGenerate_FaultsAreRecoverable(t *testing.T) {
	for seed := range uint64(500) {
		seq, down := Generate(seed, 30), 0
		for i, step := range seq.Steps {
			if step.Kind == Overlap {
				step = *step.Second
			}
			switch step.Kind {
			case Partition, PowerOff:
				if down > 0 || step.Kind == Partition && !seq.Fencing {
					t.Fatalf("%v: step %d is %q with %d nodes down", seq, i, step, down)
				}
				down++
			case StopNode:
				if down++; down == len(seq.Members) {
					t.Fatalf("%v: step %d stops the last node", seq, i)
				}
			case StartNode:
				down = max(0, down-1)
			}
		}
	}
}

func TestGenerate_SetupIsWellFormed(t *testing.T) {
	for seed := range uint64(FirstExtendedSeed + 20) {
		for _, step := range slices.Concat(Generate(seed, 0).Steps, GenerateTimed(seed, 0).Steps) {
			if _, err := cib.ParseElement([]byte(step.Argv[len(step.Argv)-1])); err != nil {
				t.Errorf("seed %d: parse the XML of %q: %v", seed, step, err)
			}
		}
	}
}
