package daemons

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"gpcs/internal/history"
	"gpcs/test/internal/causes"
)

// dependents lists the resources that stop with a resource of the layout.
var dependents = map[string][]string{"db": {"fs", "web"}, "fs": {"web"}, "vm": {guestNode, "solo"}}

// injectLocked notes a fault that begins now.
func (c *cluster) injectLocked(f causes.Fault) {
	f.Begun = time.Now()
	c.faults = append(c.faults, f)
}

// noteRecovery notes that the faults so far explain no later event.
func (c *cluster) noteRecovery() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, f := range c.faults {
		if f.Recovered.IsZero() {
			c.faults[i].Recovered = time.Now()
		}
	}
}

// mayStop reports whether a command of randomEpisode can stop or move a resource.
func mayStop(command, rsc string) bool {
	words := strings.Fields(command)
	verb := slices.IndexFunc(words, func(w string) bool {
		return slices.Contains([]string{"update", "disable", "enable", "restart", "ban", "clear", "run"}, w)
	})
	if verb < 0 || verb+1 == len(words) { // the command is about a node or the whole cluster
		return !strings.Contains(command, "cluster reload") && !strings.Contains(command, "maintenance-mode=true")
	}
	subject := strings.TrimSuffix(words[verb+1], "-clone")
	return rsc == subject || slices.Contains(dependents[subject], rsc)
}

// judgeCauses compares the causes in the cluster's history with the injected faults.
func (c *cluster) judgeCauses() causes.Tally {
	text, _ := c.pcs(c.liveMember(0), "history --output-format=json")
	var h history.History
	if err := json.Unmarshal([]byte(text), &h); err != nil {
		c.violate("no history: %s", text)
	}
	tally := causes.Truth{Faults: c.faults, Connections: []string{remoteNode, guestNode}, Dependents: dependents, MayStop: mayStop}.Judge(&h)
	if len(tally.Wrong) > 0 {
		events, _ := c.pcs(c.liveMember(0), "history --full")
		c.note("* pcs history --full\n%s\n%s", events, text)
	}
	for _, text := range tally.Wrong {
		c.violate("%s", text)
	}
	return tally
}
