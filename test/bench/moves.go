package main

import (
	"fmt"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/test/failover"
)

// way is how a node is relieved on purpose of what it runs.
type way struct {
	name string
	do   string // typed on a node that stays; %[1]s is the resource, %[2]s the node, %[3]s where to
	undo string
}

var ways = []way{
	{"pcs resource move", "pcs resource move %[1]s %[3]s", ""},
	{"pcs node standby", "pcs node standby %[2]s", "pcs node unstandby %[2]s"},
	{"pcs cluster stop", "pcs cluster stop %[2]s --force", "pcs cluster start %[2]s"},
}

// moves takes the tutorial's site off its node in each way that leaves the node
// alive. What the agents took themselves stands in the history of the resources.
func moves(c *failover.Cluster) error {
	return moveAll(c, func() (func() []failover.Request, error) { return failover.WatchSite(c.Client, failover.VIP).Stop, nil },
		"virtual_ip", "web_server")
}

// moveAddress does the same with the address alone.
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
	for _, w := range ways {
		var gaps, agents []time.Duration
		for range rounds {
			gap, own, err := move(c, w, watch, resources)
			if err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
			gaps, agents = append(gaps, gap), append(agents, own)
		}
		summary(w.name+", gap", gaps)
		summary("  the agents' own stop and start", agents)
	}
	var gaps []time.Duration
	for range rounds {
		gap, err := crash(c, watch)
		if err != nil {
			return fmt.Errorf("daemon killed: %w", err)
		}
		gaps = append(gaps, gap)
	}
	summary("kill -9 of gpcsd, gap", gaps)
	return nil
}

// move relieves the node that has the address, and returns how long nobody
// answered and what the agents took of that.
func move(c *failover.Cluster, w way, watch func() (func() []failover.Request, error), resources []string) (gap, own time.Duration, err error) {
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
	time.Sleep(10 * failover.Every) // what was before is part of the story
	_, err = c.Sh(to, fmt.Sprintf(w.do, resources[0], from, to))
	if err == nil {
		err = c.AwaitIdle(to, patience)
	}
	time.Sleep(10 * failover.Every)
	o := failover.FindOutage(stop())
	if err != nil {
		return 0, 0, err
	}
	if !o.Back {
		return 0, 0, fmt.Errorf("nobody answers after %s was relieved", from)
	}
	heir, err := c.Owner()
	if err != nil || heir == from {
		return 0, 0, fmt.Errorf("%s still has the address: %w", from, err)
	}
	own, err = agentsTime(c, from, heir, resources)
	if err == nil && w.undo != "" {
		_, err = c.Sh(to, fmt.Sprintf(w.undo, resources[0], from, to))
	}
	if err == nil {
		err = c.AwaitSettled(patience)
	}
	return o.Gap(), own, err
}

// agentsTime is what the last stops on one node and the last starts on another took.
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
				return 0, fmt.Errorf("no %s of %s on %s is in the history", operation, rsc, node)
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

// crash kills the daemon of the node that has the address, which goes on.
func crash(c *failover.Cluster, watch func() (func() []failover.Request, error)) (time.Duration, error) {
	node, err := c.Owner()
	if err != nil {
		return 0, err
	}
	stop, err := watch()
	if err != nil {
		return 0, err
	}
	time.Sleep(2 * time.Second) // crashes in quicker succession count as a crash loop
	_, err = c.Sh(node, "kill -9 $(pgrep -xo gpcsd)")
	if err == nil {
		err = failover.Await(patience, failover.Every, func() error { _, err := c.State(node); return err })
	}
	if err == nil {
		err = c.AwaitSettled(patience)
	}
	time.Sleep(10 * failover.Every)
	o := failover.FindOutage(stop())
	if err == nil && !o.Back {
		err = fmt.Errorf("nobody answers after the daemon of %s was killed", node)
	}
	return o.Gap(), err
}
