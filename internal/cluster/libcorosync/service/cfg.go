package service

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"strings"

	"gpcs/internal/api"
)

// Socket address families (AF_INET and AF_INET6).
const (
	familyIPv4 = 2
	familyIPv6 = 10
)

// cfgSession implements the cfg service. It reports node addresses and link status, kills nodes, and stops cluster
// services on this node.
type cfgSession struct {
	Tracks bool // the client wants to be consulted before cluster services stop

	poll     *Poll
	notified bool // the client has been notified of the pending shutdown request
}

// Notifications returns the shutdown request event if a request is pending and the client has not been notified yet.
func (s *cfgSession) Notifications(*Facts) [][]byte {
	if s.notified || !s.poll.open || !s.poll.clients[s] {
		return nil
	}
	s.notified = true
	m := newResponse(10, 32)
	m.put32(24, boolToUint32(s.poll.informOnly))
	return [][]byte{m}
}

func (s *cfgSession) Respond(request []byte, now *Facts) Reply {
	switch r := message(request); r.u32(0) {
	case 0, 1: // Corosync 1 requests
		return replyWith(errorResponse(r.u32(0), codeNotSupported, responseHeader))
	case 2:
		return kill(r, now)
	case 3:
		return s.tryShutdown(r.u32(16))
	case 4:
		return replyWith(s.replyToShutdown(r.u32(16) == 1))
	case 5:
		return replyWith(addressesOf(r.u32(16), now))
	case 6:
		return replyWith(withNumber(12, now.State.NodeID))
	case 7:
		return Reply{Response: newResponse(14, responseHeader), Command: &api.ClusterCommand{Do: "reload"},
			ErrorResponse: errorResponse(14, codeFailed, responseHeader)}
	case 8: // reopen log files: nothing to do, because gpcsd logs to the journal
		return replyWith(newResponse(15, responseHeader))
	case 9:
		return replyWith(linkStatus(r.u32(16), now))
	case 10:
		return replyWith(s.track(true))
	case 11:
		return replyWith(s.track(false))
	}
	return unknownRequest()
}

// kill handles a request to stop cluster services on a node abruptly, as if the node had crashed.
func kill(r message, now *Facts) Reply {
	id, reason := r.u32(16), r.copyBytes(26, int(binary.LittleEndian.Uint16(r.copyBytes(24, 2))))
	if !slices.Contains(now.Members, id) {
		return replyWith(errorResponse(8, codeNotExist, responseHeader))
	}
	return Reply{Response: newResponse(8, responseHeader), ErrorResponse: errorResponse(8, codeFailed, responseHeader), Deferred: id == now.State.NodeID,
		Command: &api.ClusterCommand{Do: api.KillNode, Node: id, Reason: strings.TrimRight(string(reason), "\x00")}}
}

// Shutdown modes: ask the tracking clients for consent, only inform them, or stop immediately.
const (
	shutdownRequest = iota
	shutdownRegardless
	shutdownImmediate
)

func (s *cfgSession) tryShutdown(mode uint32) Reply {
	command := &api.ClusterCommand{Do: "stop"}
	switch {
	case s.poll.open:
		return replyWith(errorResponse(9, codeExist, responseHeader))
	case mode == shutdownImmediate:
		command.Do = "kill"
	case mode > shutdownImmediate:
		return replyWith(errorResponse(9, codeInvalid, responseHeader))
	default:
		s.poll.begin(s, mode == shutdownRegardless)
	}
	return Reply{Response: newResponse(9, responseHeader), ErrorResponse: errorResponse(9, codeBusy, responseHeader), Command: command, Deferred: true}
}

// replyToShutdown records whether the client agrees to the shutdown request.
func (s *cfgSession) replyToShutdown(yes bool) message {
	if !s.poll.open {
		return errorResponse(13, codeAccess, responseHeader)
	}
	s.poll.refused = s.poll.refused || !yes
	s.poll.clients[s] = false
	return newResponse(13, responseHeader)
}

func (s *cfgSession) track(on bool) message {
	s.Tracks = on
	if on {
		return newResponse(2, responseHeader)
	}
	s.poll.clients[s] = false
	return newResponse(3, responseHeader)
}

func addressesOf(node uint32, now *Facts) message {
	if node == 0 {
		node = now.State.NodeID
	}
	list := slices.DeleteFunc(slices.Clone(now.Addresses[node]), func(a netip.Addr) bool { return !a.IsValid() })
	if len(list) == 0 {
		return errorResponse(11, codeNotExist, 32)
	}
	m := newResponse(11, 32+16*len(list))
	m.put32s(24, familyIPv4, uint32(len(list)))
	if !list[0].Is4() {
		m.put32(24, familyIPv6)
	}
	for i, a := range list {
		copy(m[32+16*i:], a.AsSlice())
	}
	return m
}

// linkMTU is the payload size that Corosync reports for an Ethernet link with the default encryption.
const linkMTU = 1397

// linkStatus returns a response with the status of each link to a node.
func linkStatus(node uint32, now *Facts) message {
	const (
		first     = 40
		entrySize = 520
		maxLinks  = 8
	)
	if !slices.ContainsFunc(now.State.View.Members, func(m api.Member) bool { return m.ID == node }) {
		return errorResponse(16, codeFailed, 32)
	}
	m := newResponse(16, first+maxLinks*entrySize)
	m.put32s(24, 1, node)
	own := now.Addresses[now.State.NodeID]
	show := func(link int, up bool) {
		if link >= maxLinks || link >= len(own) {
			return
		}
		at := first + link*entrySize
		m[at], m[at+1] = 1, byte(boolToUint32(up))
		m.put32(at+4, linkMTU)
		copy(m[at+8:at+8+255], own[link].String())
		if peers := now.Addresses[node]; link < len(peers) {
			copy(m[at+264:at+264+255], peers[link].String())
		}
		if up {
			m[32] = 1
		}
	}
	if node == now.State.NodeID {
		for link := range own {
			show(link, true)
		}
		return m
	}
	for _, l := range now.State.Links {
		if l.Peer == node {
			show(l.Number, l.Up)
		}
	}
	return m
}
