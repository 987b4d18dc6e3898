package daemons

import (
	"io"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/txn"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/test/internal/simhost"
)

// edit runs command lines. A line that starts with "agent" holds the arguments with which an agent calls crm_attribute.
func (s *scenario) edit(name string, lines ...string) {
	for _, line := range lines {
		args, isAgent := strings.CutPrefix(line, "agent ")
		if !isAgent {
			s.must(name, line)
			continue
		}
		n, code := s.node(name), make(chan int, 1)
		n.Go(func(p *simhost.Process) {
			env := console.Env{Stdout: io.Discard, Stderr: io.Discard, Root: n.Root(), Machine: p,
				HistoryLine: line, Invocation: txn.AgentInvocationPrefix + "1"}
			status, _ := cli.RunTool(p.Context(), env, "crm_attribute", strings.Fields(args))
			code <- status
		})
		if status := <-code; status != 0 {
			s.fatalf("%s on %s exited with %d", line, name, status)
		}
	}
}

// Both nodes of a pair have quorum while they are apart, and the CIB of node2 wins.
func TestCIB_RestoresEditsThatAgentsHaveDisplaced(t *testing.T) {
	const (
		edit  = "pcs property set cluster-delay=77s"
		agent = "agent -N node2 -n data -v latest"
	)
	type lines = []string
	for name, test := range map[string]struct {
		node1, node2 lines
		kept, lost   lines // text in the resulting configuration
	}{
		"both sides":          {lines{edit}, lines{agent}, lines{"77s"}, nil},
		"same attribute set":  {lines{"pcs node attribute node2 rack=left"}, lines{agent}, lines{"left"}, nil},
		"stale agent state":   {lines{edit, "agent -N node1 -n data -v stale", "pcs resource defaults update priority=66"}, lines{agent}, lines{"77s", `"66"`}, lines{"stale"}},
		"two administrators":  {lines{edit}, lines{"pcs property set batch-limit=3", agent}, nil, lines{"77s"}},
		"same attribute":      {lines{edit, "pcs node attribute node2 data=stale"}, lines{agent}, nil, lines{"77s", "stale"}},
		"agent state by hand": {lines{"pcs node attribute node1 data=stale"}, lines{agent}, nil, lines{"stale"}},
		"score by hand":       {lines{"pcs node attribute node1 master-db=1001"}, lines{agent}, nil, lines{"master-db"}},
		"override":            {lines{"pcs node standby node1 --for 1h"}, lines{agent}, nil, lines{"standby"}},
	} {
		t.Run(name, func(t *testing.T) {
			runScenario(t, layout{members: 2}, func(s *scenario) {
				s.must("node1", "pcs property set cluster-recheck-interval=7min")
				s.setIsolated("node1", true)
				s.awaitPartition(true, "node1")
				s.awaitPartition(true, "node2")
				s.edit("node1", test.node1...)
				s.edit("node2", test.node2...)
				s.setIsolated("node1", false)
				s.awaitPartition(true, "node1", "node2")
				time.Sleep(5 * time.Second)
				const query = "cibadmin --query --scope configuration"
				s.expectOutput("node2", query, append(test.kept, "latest")...)
				s.expectOmits("node2", query, test.lost...)
				if test.lost == nil {
					s.expectOmits("node1", "pcs status", "lost-changes")
					return
				}
				s.expectOutput("node1", "pcs cluster lost-changes show", test.lost...)
				s.expectOmits("node1", "pcs cluster lost-changes show", test.kept...)
			})
		})
	}
}
