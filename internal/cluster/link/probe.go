package link

import (
	"encoding/binary"
	"time"
)

// Heartbeats are small, so they pass a link that silently drops large frames (an MTU black hole). To find such a
// link, the heartbeat thread occasionally sends a probe of the link's MTU, followed by a small query. The reply
// identifies the last probe that arrived. Only a reply counts as evidence, so an outage never
// looks like a black hole.
//
//	probe: kind u8 | round u32 | padding
//	query: kind u8 | round u32 | sender's MTU u16 | sender's verdict u8
//	reply: as a query, with the round of the last probe that arrived
const (
	kindProbe      = 16
	kindProbeQuery = 17
	kindProbeReply = 18

	probeReportSize = 1 + 4 + 2 + 1
	maxProbeMTU     = 9216
	// probeMisses is the number of consecutive MTU probes that must be lost, while their queries arrive, before a link
	// counts as an MTU black hole. Random packet loss rarely causes that pattern.
	probeMisses = 6
	// probePeriod is the base interval between MTU probes. It is scaled by the node count divided by fewNodes.
	probePeriod = 5 * time.Second
)

// prober is the state of the probes on one path. All fields except round are reset when the peer's incarnation
// changes.
type prober struct {
	incarnation uint64
	next        time.Duration // when the next round is due
	round       uint32        // round number of the last probe that was sent
	confirmed   uint32        // round number of the last probe that reached the peer
	received    uint32        // round number of the last probe from the peer
	misses      int           // consecutive replies that did not confirm a new probe
	// peerMTU is 0 until the peer sends a query or reply.
	peerMTU     int
	peerVerdict bool // true if the peer reports that its probes to this node are lost
}

// losesLargeFrames reports whether full-size datagrams are lost in either direction.
func (p *path) losesLargeFrames() bool { return p.probe.misses >= probeMisses || p.probe.peerVerdict }

// probeMTU returns the size of the largest packets that TCP would send on the path.
func (p *path) probeMTU() int {
	if p.probe.peerMTU == 0 {
		return p.mtu
	}
	return min(p.mtu, p.probe.peerMTU)
}

// proberOf returns the prober of a link for the peer's current incarnation.
func (p *peer) proberOf(link int) *prober {
	probe := &p.paths[link].probe
	if probe.incarnation != p.inc {
		*probe = prober{incarnation: p.inc, round: probe.round}
	}
	return probe
}

// sendProbesLocked sends the MTU probes that are due on working links. The heartbeat thread calls it at each beat.
func (m *Mesh) sendProbesLocked(now time.Duration) {
	for _, p := range m.peers {
		for link := range p.links() {
			path, probe := &p.paths[link], p.proberOf(link)
			due := path.pieces.sentLarge.Swap(false) || now >= probe.next
			if !due || path.mtu == 0 || !path.works(now, m.linkTimeout()) {
				continue
			}
			probe.round++
			probe.next = now + m.connectTimeout() // handleProbeLocked reschedules the next round if a reply arrives
			const ipv4AndUDP, ipv6AndUDP, sealTag = 28, 48, 16
			overhead := ipv6AndUDP
			if p.addrs[link].Addr().Is4() {
				overhead = ipv4AndUDP
			}
			body := m.probeBody[:max(path.probeMTU()-overhead-headerSize-sealTag, probeReportSize)]
			body[0] = kindProbe
			binary.BigEndian.PutUint32(body[1:], probe.round)
			m.transmit(p, link, body)
			m.sendProbeReportLocked(p, link, kindProbeQuery, probe.round)
		}
	}
}

func (m *Mesh) sendProbeReportLocked(p *peer, link int, kind byte, round uint32) {
	path, verdict := &p.paths[link], byte(0)
	if path.probe.misses >= probeMisses {
		verdict = 1
	}
	body := binary.BigEndian.AppendUint32(append(m.buffers.body[:0], kind), round)
	m.buffers.body = append(binary.BigEndian.AppendUint16(body, uint16(path.mtu)), verdict)
	m.transmit(p, link, m.buffers.body)
}

// handleProbeLocked processes a probe, a query or a reply in the heartbeat thread.
func (m *Mesh) handleProbeLocked(p *peer, link int, body []byte, now time.Duration) {
	if len(body) < probeReportSize {
		return
	}
	probe, round := p.proberOf(link), binary.BigEndian.Uint32(body[1:])
	defer func() { p.paths[link].pieces.split.Store(probe.misses > 0 || probe.peerVerdict) }()
	if body[0] == kindProbe {
		probe.received = round
		return
	}
	probe.peerMTU, probe.peerVerdict = int(binary.BigEndian.Uint16(body[5:])), body[7] != 0
	if body[0] == kindProbeQuery {
		m.sendProbeReportLocked(p, link, kindProbeReply, probe.received)
		if probe.received != round {
			poke(p.resolveWake) // this node's MTU may have been lowered
		}
		return
	}
	probe.next = now + probePeriod*time.Duration(max(1, len(m.opt.Nodes)/fewNodes))
	if round != probe.confirmed {
		if probe.misses >= probeMisses {
			probe.next = now // query again at once, to tell the peer that large frames get through again
		}
		probe.confirmed, probe.misses = round, 0
		return
	}
	poke(p.resolveWake)
	if probe.misses < probeMisses {
		probe.misses++
		probe.next = now // probe again at once; after probeMisses misses, the query tells the peer that large frames are lost
	}
}
