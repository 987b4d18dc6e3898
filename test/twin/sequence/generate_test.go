package sequence

import (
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

// A partition without fencing, or a crash while another node is down, has a nondeterministic outcome, so it must not be
// generated.
func TestGenerate_FaultsAreRecoverable(t *testing.T) {
	for seed := range uint64(500) {
		seq, down := Generate(seed, 30), 0
		for i, step := range seq.Steps {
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
	for seed := range uint64(100) {
		for _, step := range slices.Concat(Generate(seed, 0).Steps, GenerateTimed(seed, 0).Steps) {
			if _, err := cib.ParseElement([]byte(step.Argv[len(step.Argv)-1])); err != nil {
				t.Errorf("seed %d: parse the XML of %q: %v", seed, step, err)
			}
		}
	}
}
