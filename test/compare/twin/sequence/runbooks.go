package sequence

import (
	"embed"
	"fmt"
	"slices"
	"strings"
	"time"
)

//go:embed runbooks
var runbookFiles embed.FS

// Runbooks returns the operating procedures in the directory runbooks, whose seeds count from 1. Each cluster has fencing.
// The lines of a file are:
//
//	# TEXT               a comment
//	nodes COUNT          the number of nodes at the start
//	setup ARGUMENT...    a pcs command that is part of the initial configuration
//	@KIND NAME           a step of that kind for the named node or resource, such as "@power-off node1"
//	PROGRAM ARGUMENT...  a command
func Runbooks() ([]Sequence, error) {
	entries, err := runbookFiles.ReadDir("runbooks")
	if err != nil {
		return nil, err
	}
	var list []Sequence
	for i, entry := range entries {
		text, err := runbookFiles.ReadFile("runbooks/" + entry.Name())
		if err != nil {
			return nil, err
		}
		seq, err := parseRunbook(string(text))
		if err != nil {
			return nil, fmt.Errorf("runbook %s: %w", entry.Name(), err)
		}
		seq.Seed, seq.Name = uint64(i+1), strings.TrimSuffix(entry.Name(), ".txt")
		list = append(list, seq)
	}
	return list, nil
}

func parseRunbook(text string) (Sequence, error) {
	g := &generator{Sequence: Sequence{Fencing: true, Token: 4 * time.Second}}
	setup := []string{"pcs cluster cib /tmp/setup.xml"}
	var steps []Step
	var members []string // after the steps so far
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || words[0] == "#":
		case words[0] == "nodes":
			var count int
			if _, err := fmt.Sscanf(line, "nodes %d", &count); err != nil {
				return Sequence{}, fmt.Errorf("%q: %w", line, err)
			}
			for i := range count {
				g.Members = append(g.Members, fmt.Sprint("node", i+1))
			}
			members = g.Members
		case words[0] == "setup":
			setup = append(setup, "pcs -f /tmp/setup.xml "+strings.Join(words[1:], " "))
		case strings.HasPrefix(words[0], "@") && len(words) == 2:
			step := Step{Kind: Kind(words[0][1:]), Node: words[1]}
			switch step.Kind {
			case FailResource:
				step = Step{Kind: FailResource, Resource: words[1], Fault: Crash}
			case AddNode:
				g.Spares, members = append(g.Spares, step.Node), append(slices.Clone(members), step.Node)
				step.Members, step.Token = members, g.Token
			case RemoveNode:
				members = slices.DeleteFunc(slices.Clone(members), func(name string) bool { return name == step.Node })
				step.Members, step.Token = members, g.Token
			case StopNode, StartNode, PowerOff, Partition, Restart:
			default:
				return Sequence{}, fmt.Errorf("%q: unknown kind of step", line)
			}
			steps = append(steps, step)
		default:
			steps = append(steps, Step{Kind: Command, Argv: words})
		}
	}
	g.addInfrastructure()
	g.add(Step{Kind: Command, Argv: []string{"sh", "-c", strings.Join(append(setup, "pcs cluster cib-push /tmp/setup.xml --config"), " && ")}})
	g.Steps = append(g.Steps, steps...)
	return g.Sequence, nil
}
