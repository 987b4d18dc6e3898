package decisions

import (
	"fmt"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
)

// This file explains the placement of resources that follow a check (meta attribute follow-check).

// checkCause returns a cause if the verdict of a check keeps r from running on n.
func (e *explainer) checkCause(r *model.Resource, n *model.Node) *Cause {
	if !e.result.BannedByCheck(r, n) {
		return nil
	}
	verdict, check := n.WorstVerdict(e.result.FollowedChecks(r))
	if verdict == model.VerdictFailed {
		return failedCheck(check, fmt.Sprintf("check '%s' fails", check))
	}
	return &Cause{Kind: CheckUnknown, Subject: check,
		Text: fmt.Sprintf("check '%s' has no verdict, and the resource moves only to a node on which it passes", check)}
}

// staysDespiteCheck returns a cause if r stays on the node here although one of its checks fails there.
func (e *explainer) staysDespiteCheck(r *model.Resource, here *model.Node) []Cause {
	checks := e.result.FollowedChecks(r)
	if len(checks) == 0 {
		return nil
	}
	verdict, check := here.WorstVerdict(checks)
	if verdict != model.VerdictFailed {
		return nil
	}
	cause := failedCheck(check, fmt.Sprintf("check '%s' fails, but the resource stays because the check "+
		"passes on no other node that can run it", check))
	cause.Where = here.Name
	return []Cause{*cause}
}

func failedCheck(check, text string) *Cause {
	return &Cause{Kind: CheckFailed, Subject: check, Text: text,
		Undo: remedy.Advise("repair what %s tests; the node's gpcsd log says why the check failed", check)}
}
