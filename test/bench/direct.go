package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/test/internal/failover"
)

// This file runs agents without a cluster, as the baseline for the benchmarks in starts.go.

const (
	dummyAgent = "/usr/lib/ocf/resource.d/pacemaker/Dummy"
	// directCommand is the command-line argument that makes this program run agents on a node.
	directCommand = "call-agents"
	// selfOnNode is the path of this program on the nodes, which cannot see the host's /tmp.
	selfOnNode = "/usr/local/bin/gpcs-bench"
	// sampleID is the ID of the resource for which recordCalls saves the agent's environment variables.
	sampleID = "sample"
)

// actionLimit is the number of agents that run concurrently on a node, with and without a cluster. It is the default of
// node-action-limit.
var actionLimit = 2 * runtime.NumCPU()

// agentCall is one kind of call of the Dummy agent for the resource sampleID.
type agentCall struct {
	Action string
	Env    []string
	Status int // expected exit status
}

// dummyCalls holds the calls that bring up a resource, in their order.
type dummyCalls struct{ probe, start, monitor agentCall }

// recordCalls starts one resource with an agent that saves its environment, and removes the resource again.
func recordCalls(c *failover.Cluster) (calls dummyCalls, err error) {
	const install = `mkdir -p /usr/lib/ocf/resource.d/bench && cd /usr/lib/ocf/resource.d/bench && cat >Dummy <<'END' && chmod +x Dummy
#!/bin/sh
cat /proc/$$/environ >/run/environ-$1-$OCF_RESKEY_CRM_meta_interval
exec ` + dummyAgent + ` "$@"
END`
	for _, node := range c.Nodes() {
		if _, err := c.Sh(node, install); err != nil {
			return calls, err
		}
	}
	if _, err := c.Sh("node1", "pcs resource create "+sampleID+" ocf:bench:Dummy --no-default-ops op monitor interval=10min --disabled && "+
		"pcs constraint location "+sampleID+" prefers node1 && pcs resource enable "+sampleID+" --wait"); err != nil {
		return calls, err
	}
	calls = dummyCalls{agentCall{Action: "monitor", Status: 7}, agentCall{Action: "start"}, agentCall{Action: "monitor"}}
	for name, call := range map[string]*agentCall{"monitor-0": &calls.probe, "start-0": &calls.start, "monitor-600000": &calls.monitor} {
		environ, err := c.Sh("node1", "cat /run/environ-"+name)
		if err != nil {
			return calls, err
		}
		environ = strings.Replace(environ, "OCF_RESOURCE_PROVIDER=bench", "OCF_RESOURCE_PROVIDER=pacemaker", 1)
		call.Env = strings.Split(strings.TrimSuffix(environ, "\x00"), "\x00")
	}
	if _, err := c.Sh("node1", "pcs resource delete "+sampleID); err != nil {
		return calls, err
	}
	return calls, c.AwaitIdle("node1", waitTimeout)
}

// directJob tells a node to run a list of agent calls for each of Count resources.
type directJob struct {
	Calls []agentCall
	Count int
}

// callDirectly runs the agent calls for count resources on each node, bypassing the cluster, and returns the elapsed
// time.
func callDirectly(c *failover.Cluster, nodes []string, count int, calls ...agentCall) (time.Duration, error) {
	for _, node := range nodes {
		if err := installSelf(c, node); err != nil {
			return 0, err
		}
	}
	job, err := json.Marshal(directJob{calls, count})
	if err != nil {
		return 0, err
	}
	var group errgroup.Group
	begin := time.Now()
	for _, node := range nodes {
		group.Go(func() error {
			cmd := c.Command(node, selfOnNode, directCommand)
			var output bytes.Buffer
			cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(job), &output, &output
			if err := c.Run(node, cmd); err != nil {
				return fmt.Errorf("run agents on %s: %w: %s", node, err, output.String())
			}
			return nil
		})
	}
	err = group.Wait()
	return time.Since(begin), err
}

// installSelf copies this program to a node.
func installSelf(c *failover.Cluster, node string) error {
	self, err := os.Open("/proc/self/exe")
	if err != nil {
		return err
	}
	defer self.Close()
	cmd := c.Command(node, "install", "/dev/stdin", selfOnNode)
	cmd.Stdin = self
	return c.Run(node, cmd)
}

// callAgents runs on a node. It executes the directJob on standard input, with actionLimit agents at a time.
func callAgents() error {
	var job directJob
	if err := json.NewDecoder(os.Stdin).Decode(&job); err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(actionLimit)
	for n := range job.Count {
		group.Go(func() error {
			for _, call := range job.Calls {
				cmd := exec.Command(dummyAgent, call.Action)
				// If an environment variable is set twice, exec uses the last value.
				cmd.Env, cmd.Dir = append(call.Env[:len(call.Env):len(call.Env)], fmt.Sprint("OCF_RESOURCE_INSTANCE=direct-", n)), "/"
				cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
				if err := cmd.Run(); cmd.ProcessState.ExitCode() != call.Status {
					return fmt.Errorf("%s of resource %d: %v, want exit status %d", call.Action, n, err, call.Status)
				}
			}
			return nil
		})
	}
	return group.Wait()
}
