package doctor

import "gpcs/internal/status/finding"

// minReportedLoss is the percentage of lost heartbeats from which a link is reported.
const minReportedLoss = 10

// checkPacketLoss finds the links that work, but lose heartbeats on the way to n.
func checkPacketLoss(n Node) (found []finding.Finding) {
	for _, l := range n.Facts.State.Links {
		for _, peer := range n.Facts.State.View.Members {
			if peer.ID == l.Peer && l.Up && l.LossPercent >= minReportedLoss {
				found = append(found, finding.PacketLoss.Warningf("Heartbeats are lost on link %d", l.Number).OnNodes(n.Name).
					WithEvidence("%s has missed %d%% of the recent heartbeats from %s", n.Name, l.LossPercent, peer.Name).
					WithFix("check the cables, the switch ports and the error counters: ip -s link"))
			}
		}
	}
	return found
}
