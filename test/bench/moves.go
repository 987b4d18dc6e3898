package main

import (
	"fmt"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// moveMethod is a planned way to move resources off a node.
type moveMethod struct {
	name string
	do   string // runs on another node; %[1]s is the resource, %[2]s the source and %[3]s the target
	undo string
}

var moveMethods = []moveMethod{
	{"pcs resource move", "pcs resource move %[1]s %[3]s", ""},
	{"pcs node standby", "pcs node standby %[2]s", "pcs node unstandby %[2]s"},
	{"pcs cluster stop", "pcs cluster stop %[2]s --force", "pcs cluster start %[2]s"},
}

// moves measures the downtime of the tutorial's site for each moveMethod and for a killed daemon. It also reports the
// agents' share of the downtime, taken from the operation history.
func moves(c *failover.Cluster) error {
	return moveAll(c, func() (func() []failover.Request, error) { return failover.WatchSite(c.Client, failover.VIP).Stop, nil },
		"virtual_ip", "web_server")
}

// moveAddress is like moves, but with only the virtual IP.
func moveAddress(c *failover.Cluster) error {
	if _, err := c.Sh("node1", "pcs resource delete web_server"); err != nil {
		return err
	}
	return moveAll(c, func() (func() []failover.Request, error) {
		p, err := failover.WatchAddress(c.Client, failover.VIP)
		if err != nil {
			return nil, err
		}
		return p.Stop, nil
	}, "virtual_ip")
}

func moveAll(c *failover.Cluster, watch func() (func() []failover.Request, error), resources ...string) error {
	for _, w := range moveMethods {
		var gaps, agents []time.Duration
		for range rounds {
			gap, agentTime, err := move(c, w, watch, resources)
			if err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
			gaps, agents = append(gaps, gap), append(agents, agentTime)
		}
		summary(w.name+", downtime", gaps)
		summary("  time spent in the agents' stop and start", agents)
	}
	var gaps []time.Duration
	for range rounds {
		gap, err := crash(c, watch)
		if err != nil {
			return fmt.Errorf("daemon killed: %w", err)
		}
		gaps = append(gaps, gap)
	}
	summary("kill -9 of gpcsd, downtime", gaps)
	return nil
}

// move moves the resources off the node that has the virtual IP. It returns the downtime and the part of it that was
// spent in agents.
func move(c *failover.Cluster, w moveMethod, watch func() (func() []failover.Request, error), resources []string) (gap, agentTime time.Duration, err error) {
	from, err := c.Owner()
	if err != nil {
		return 0, 0, err
	}
	nodes := c.Nodes()
	to := nodes[0]
	if to == from {
		to = nodes[1]
	}
	stop, err := watch()
	if err != nil {
		return 0, 0, err
	}
	time.Sleep(10 * failover.RequestInterval) // record some successful requests before the move
	_, err = c.Sh(to, fmt.Sprintf(w.do, resources[0], from, to))
	if err == nil {
		err = c.AwaitIdle(to, waitTimeout)
	}
	time.Sleep(10 * failover.RequestInterval)
	o := failover.FindOutage(stop())
	if err != nil {
		return 0, 0, err
	}
	if !o.Recovered {
		return 0, 0, fmt.Errorf("the virtual IP did not respond after resources were moved off %s", from)
	}
	newOwner, err := c.Owner()
	if err != nil || newOwner == from {
		return 0, 0, fmt.Errorf("%s still has the virtual IP: %w", from, err)
	}
	agentTime, err = agentsTime(c, from, newOwner, resources)
	if err == nil && w.undo != "" {
		_, err = c.Sh(to, fmt.Sprintf(w.undo, resources[0], from, to))
	}
	if err == nil {
		err = c.AwaitSettled(waitTimeout)
	}
	return o.Gap(), agentTime, err
}

// agentsTime returns the total execution time of the resources' last stops on from and last starts on to.
func agentsTime(c *failover.Cluster, from, to string, resources []string) (sum time.Duration, err error) {
	text, err := c.Sh(to, "pcs cluster cib")
	if err != nil {
		return 0, err
	}
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		return 0, err
	}
	for _, rsc := range resources {
		for node, operation := range map[string]string{from: "stop", to: "start"} {
			op := doc.Root().FindElement(fmt.Sprintf("./status/node_state[@uname='%s']//lrm_resource[@id='%s']/lrm_rsc_op[@operation='%s']", node, rsc, operation))
			if op == nil {
				return 0, fmt.Errorf("the operation history has no %s of %s on %s", operation, rsc, node)
			}
			took, err := strconv.Atoi(op.SelectAttrValue("exec-time", ""))
			if err != nil {
				return 0, fmt.Errorf("%s of %s on %s: %w", operation, rsc, node, err)
			}
			sum += time.Duration(took) * time.Millisecond
		}
	}
	return sum, nil
}

// crash kills the daemon on the node that has the virtual IP and returns the downtime. The node itself keeps running.
func crash(c *failover.Cluster, watch func() (func() []failover.Request, error)) (time.Duration, error) {
	node, err := c.Owner()
	if err != nil {
		return 0, err
	}
	stop, err := watch()
	if err != nil {
		return 0, err
	}
	time.Sleep(2 * time.Second) // more frequent crashes would be treated as a crash loop
	_, err = c.Sh(node, "kill -9 $(pgrep -xo gpcsd)")
	if err == nil {
		err = wait.Poll(waitTimeout, failover.RequestInterval, func() error { _, err := c.State(node); return err })
	}
	if err == nil {
		err = c.AwaitSettled(waitTimeout)
	}
	time.Sleep(10 * failover.RequestInterval)
	o := failover.FindOutage(stop())
	if err == nil && !o.Recovered {
		err = fmt.Errorf("the virtual IP did not respond after gpcsd on %s was killed", node)
	}
	return o.Gap(), err
}
