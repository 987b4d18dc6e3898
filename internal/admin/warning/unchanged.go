package warning

import (
	"fmt"
	"strconv"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// AboutUnchanged judges an edit that has found nothing to change in doc, the CIB of the partition view. Absent nodes may have a
// change that the edit was meant to revert. That change would return with them, and no lost change would be saved.
//
// The result is an error if the partition has lost quorum together with a running node. It is a warning if another partition is
// merely possible. ok is false if the absent nodes cannot have a newer configuration.
func AboutUnchanged(doc *cib.Document, view api.View) (r report.Report, ok bool) {
	var absent []string
	var votes, allVotes int
	hasLostNode, areAllDown := false, true
	for _, m := range view.Members {
		if allVotes += m.Votes; m.Online {
			votes += m.Votes
			continue
		}
		state := cib.NodeState(doc, strconv.FormatUint(uint64(m.ID), 10))
		absent = append(absent, m.Name)
		hasLostNode = hasLostNode || state != nil && cib.ExpectedUp(state)
		areAllDown = areAllDown && state != nil && cib.ExpectedDown(state)
	}
	if len(absent) == 0 || view.Quorate && (areAllDown || 2*votes > allVotes) {
		return report.Report{}, false
	}
	const code = "CIB_MAY_BE_OUTDATED"
	text := fmt.Sprintf("The command changed nothing, but this node's configuration may lack changes that were made on %s. ", report.Quote(absent))
	if !view.Quorate && hasLostNode && option.Read(doc, 0).Choice("no-quorum-policy") != "ignore" {
		return report.Stop(code, text+"Run the command on a node with quorum, or again when this node has rejoined"), true
	}
	return report.NewWarning(code, text+"Run the command again when the nodes have rejoined"), true
}
