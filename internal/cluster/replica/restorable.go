package replica

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// This file recognizes a CIB that has lost only because agents wrote to the other one. See "Restoring an administrator's
// edits" in ../DESIGN.md.

// PatchOrigin says how the edits of a patch came about. Releases before 0.5 leave it zero, which prevents a restoration.
type PatchOrigin struct {
	// ByAgents is true if all edits store the state of resources: agents made them, or the DC revoked a promotion score.
	ByAgents bool `json:"by_agents,omitempty"`
	// Quorate is true if the edits were made in a quorate view for which isSharedView is false. Such a view keeps the
	// agents' and administrators' edits in separate patches.
	Quorate bool `json:"quorate,omitempty"`
	// After is the request id of the CIB's last edit before the patch, or "" if none is remembered.
	After string `json:"after,omitempty"`
}

// Rival is a winning CIB that only agents have edited since it diverged from the losing one.
type Rival struct {
	Doc     *cib.Document
	Changes Unshared // the agents' edits
}

// recordOrigin updates unsharedOrigin for an edit that is about to be recorded. It completes the current patch first if
// the edit belongs in a new one.
func (c *Core) recordOrigin(by By) {
	byAgent := by.Client == controllerClient || strings.HasPrefix(by.Invocation, txn.AgentInvocationPrefix)
	if c.unsharedBase != nil && c.unsharedOrigin.Quorate && c.unsharedOrigin.ByAgents != byAgent {
		if configDiff(c.unsharedBase, c.doc) == "" { // the edits have cancelled out, but a patch must still cover them
			c.unsharedOrigin.ByAgents = byAgent
		} else {
			c.completePatch()
		}
	}
	if c.unsharedBase != nil {
		c.unsharedOrigin.ByAgents = c.unsharedOrigin.ByAgents && byAgent
		return
	}
	c.unsharedOrigin = PatchOrigin{ByAgents: byAgent, Quorate: c.view.Quorum.Quorate && !c.isSharedView(), After: c.lastEditID()}
}

func (c *Core) lastEditID() string {
	for _, a := range slices.Backward(c.recent) {
		if a.Version.NumUpdates == 0 && !a.Automatic {
			return a.ID
		}
	}
	return ""
}

// rivalOf returns the value for Lost.Rival. missing holds the patches that the winner lacks, and theirs holds the winner's
// unshared patches.
func (c *Core) rivalOf(winner *cib.Document, missing, theirs Unshared) *Rival {
	theirs = slices.DeleteFunc(slices.Clone(theirs), func(p UnsharedPatch) bool {
		return !slices.ContainsFunc(p.IDs, func(id string) bool { return !containsRequest(c.recent, id) })
	})
	byAdministrator := func(p UnsharedPatch) bool { return !p.ByAgents }
	switch {
	case len(theirs) == 0, slices.ContainsFunc(theirs, byAdministrator), !slices.ContainsFunc(missing, byAdministrator):
	case slices.ContainsFunc(missing, func(p UnsharedPatch) bool { return !p.ByAgents && !p.Quorate }):
	case theirs[0].After != missing[0].After: // one CIB has edits for which there is no patch
	default:
		return &Rival{Doc: winner, Changes: theirs}
	}
	return nil
}
