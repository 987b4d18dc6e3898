package daemons

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
)

// recoveryBound is the time within which the cluster must reach the intended state.
const recoveryBound = 4 * time.Minute

// intent is the state that the administrator's acknowledged commands ask for.
type intent struct {
	modes                      map[string]string // by resource; the default is firstMode
	disabled, standby, stopped map[string]bool
	banned                     string // the node on which db must not be promoted, or ""
	inMaintenance              bool
	// isDetached is true from a stop of a router's cluster services in maintenance until its end. No member is then connected to
	// the remote node, so the status cannot show their state.
	isDetached bool
}

func newIntent() intent {
	return intent{modes: map[string]string{}, disabled: map[string]bool{}, standby: map[string]bool{}, stopped: map[string]bool{}}
}

// checkExclusiveLocked checks that no two nodes with access to the storage write to the same data.
func (c *cluster) checkExclusiveLocked() {
	holders := map[string]string{}
	for _, n := range c.nodes {
		for rsc, i := range n.instances {
			if !i.isExclusive || n.isCutOff {
				continue
			}
			if holders[rsc] != "" {
				c.violateLocked("active twice: %s on %s and %s", rsc, holders[rsc], n.Name)
			}
			holders[rsc] = n.Name
		}
	}
}

// checkActivationLocked checks that a node on which a start or a promotion begins may run resources.
func (c *cluster) checkActivationLocked(n *node, rsc string) {
	if c.want.stopped[n.Name] {
		c.violateLocked("%s is activated on %s, whose cluster services are stopped", rsc, n.Name)
	}
	if silence := time.Since(n.isolatedAt); c.members > 2 && !n.isolatedAt.IsZero() && silence > c.tolerance() {
		c.violateLocked("%s is activated on %s, which has been isolated for %v", rsc, n.Name, silence)
	}
}

// deviationLocked describes one way in which the agents' state differs from the intent, or returns "".
func (c *cluster) deviationLocked() string {
	if c.want.inMaintenance {
		return ""
	}
	active := map[string]string{}
	for _, n := range c.nodes {
		isAvailable := n.IsOn() && !c.want.standby[n.Name] && !c.want.stopped[n.Name]
		if isAvailable && n.Name != guestNode && (n.instances["db"] == nil || n.isCutOff) {
			return fmt.Sprintf("db does not run on %s, or has no storage", n.Name)
		}
		for rsc, i := range n.instances {
			if want := cmp.Or(c.want.modes[rsc], firstMode); i.mode != want {
				return fmt.Sprintf("%s runs on %s with mode=%s instead of %s", rsc, n.Name, i.mode, want)
			}
			if !isAvailable {
				return fmt.Sprintf("%s still runs on %s", rsc, n.Name)
			}
			if i.isExclusive {
				active[rsc] = n.Name
			}
		}
	}
	for _, rsc := range []string{"db", "fs", "web", "solo"} {
		if isActive := active[rsc] != ""; isActive == c.want.disabled[rsc] {
			return fmt.Sprintf("%s is active on %q, and disabled = %t", rsc, active[rsc], c.want.disabled[rsc])
		}
	}
	if active["db"] == c.want.banned || active["fs"] != active["db"] || c.guest && (active["vm"] == "") != c.want.disabled["vm"] {
		return fmt.Sprintf("the placement is %v, and db is banned from %q", active, c.want.banned)
	}
	return ""
}

// settle waits until the intended state has held for longer than the interval of a monitor. It returns false after any
// violation.
func (c *cluster) settle() bool {
	for start := time.Now(); ; time.Sleep(500 * time.Millisecond) {
		c.mu.Lock()
		deviation := c.deviationLocked()
		isQuiet := c.running == 0 && min(time.Since(c.lastChange), time.Since(start)) > monitorInterval+time.Second
		if time.Since(start) > recoveryBound {
			c.violateLocked("no recovery: %s", cmp.Or(deviation, "agents keep running"))
		}
		failed := len(c.violations) > 0
		c.mu.Unlock()
		if failed || isQuiet && deviation == "" {
			return !failed
		}
	}
}

// liveMember returns a member whose cluster services should be running. Different values of choice select different ones.
func (c *cluster) liveMember(choice int) *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.members {
		if n := c.nodes[(choice+i)%c.members]; n.IsOn() && !c.want.stopped[n.Name] {
			return n
		}
	}
	return c.nodes[0]
}

// checkStatus compares the status with the agents' state, and returns the parts of it that a restart must not change.
func (c *cluster) checkStatus() (summary []string) {
	n := c.liveMember(0)
	if output, ok := c.pcs(n, "status wait 120"); !ok {
		c.violate("the cluster does not become idle: %s", output)
	}
	text, _ := c.pcs(n, "status xml")
	status, err := cib.ParseElement([]byte(text))
	if err != nil {
		c.violate("no status on %s: %s", n.Name, text)
		return nil
	}
	shown, actual := c.withoutUnknown(shownInstances(status.SelectElement("resources"))), c.withoutUnknown(c.actualInstances())
	if slices.Sort(shown); !slices.Equal(shown, actual) {
		c.violate("wrong status: it shows %q, but the agents run %q", shown, actual)
	}
	summary = shown
	walk(status, func(e *cib.Element) {
		value := func(name string) string { return e.SelectAttrValue(name, "") }
		switch {
		case e.Tag == "node" && value("online") != "":
			summary = append(summary, fmt.Sprintf("%s online=%s standby=%s", value("name"), value("online"), value("standby")))
		case e.Tag == "failure":
			summary = append(summary, fmt.Sprintf("failure of %s on %s", value("op_key"), value("node")))
		case e.Tag == "resource_history" && value("fail-count") != "":
			summary = append(summary, fmt.Sprintf("fail count of %s is %s", value("id"), value("fail-count")))
		}
	})
	slices.Sort(summary)
	return c.withoutUnknown(summary)
}

// withoutUnknown removes the lines about remote nodes while intent.isDetached is true.
func (c *cluster) withoutUnknown(lines []string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(lines, func(line string) bool {
		return c.want.isDetached && (strings.Contains(line, remoteNode) || strings.Contains(line, guestNode))
	})
}

func walk(e *cib.Element, visit func(*cib.Element)) {
	visit(e)
	for _, child := range e.ChildElements() {
		walk(child, visit)
	}
}

func shownInstances(resources *cib.Element) (shown []string) {
	walk(resources, func(e *cib.Element) {
		if e.Tag == "resource" && strings.HasPrefix(e.SelectAttrValue("resource_agent", ""), "ocf:sim:") {
			for _, on := range e.SelectElements("node") {
				shown = append(shown, cib.ID(e)+" "+e.SelectAttrValue("role", "")+" on "+cib.Name(on))
			}
		}
	})
	return shown
}

func (c *cluster) actualInstances() (actual []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.nodes {
		for rsc, i := range n.instances {
			role := "Started"
			if rsc == "db" {
				role = map[bool]string{true: "Promoted", false: "Unpromoted"}[i.isExclusive]
			}
			actual = append(actual, rsc+" "+role+" on "+n.Name)
		}
	}
	slices.Sort(actual)
	return actual
}
