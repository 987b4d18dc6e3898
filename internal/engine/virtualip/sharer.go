package virtualip

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/virtualip/tcp"
	"gpcs/internal/engine/virtualip/tcplist"
)

// KindConnections is the kind of the messages for Connections.HandleMessage.
const KindConnections = "connections"

const (
	// connectionsLevel is the feature level from which nodes accept those messages.
	connectionsLevel = 9

	minScanInterval = time.Second
	// intervalPerSocket lengthens the interval on a busy host, so that scans use only a few percent of a processor.
	intervalPerSocket = 50 * time.Microsecond
	// sendBytesPerSecond leaves most of even a slow link to the heartbeats and the CIB.
	sendBytesPerSecond = 1 << 20
	// maxPeerSilence keeps messages from piling up for a node that does not respond.
	maxPeerSilence = 2 * time.Second
)

// sharer sends the connections of this node's virtual IPs to the other members. Only Connections.Run uses it.
type sharer struct {
	opts ConnectionOptions
	// shared has the lists as the members in informed have them.
	shared map[netip.Addr]tcplist.Set
	// informed has the members that have got every message. Any other member needs whole lists.
	informed map[recipient]bool

	// activity has the results of tcp.Activity before the last two scans.
	activity [2]string
	// served has the virtual IPs of the previous scan, by resource.
	served map[string]netip.Addr
	// enabled caches the meta attribute of each resource in doc.
	enabled map[string]bool
	doc     *cib.Document
	// problem is the last problem that was logged, or "" once it has ended.
	problem string
}

// recipient is one uninterrupted membership of a node's daemon, within which no message is lost.
type recipient struct {
	id                 uint32
	incarnation, since uint64
}

func newSharer(opts ConnectionOptions) *sharer {
	return &sharer{opts: opts, shared: map[netip.Addr]tcplist.Set{}}
}

func recipientsIn(s cluster.State) (list []recipient) {
	if s.View == nil || s.View.Level < connectionsLevel {
		return nil
	}
	for _, m := range s.Members {
		if m.Online && m.ID != s.Self.ID {
			list = append(list, recipient{m.ID, m.Incarnation, m.Since})
		}
	}
	return list
}

// addresses returns the virtual IPs whose connections are shared. It skips a new one once, because the first list replaces
// the previous holder's, which Connections.Started may be about to request.
func (s *sharer) addresses() (list []netip.Addr) {
	if doc := s.opts.Cluster.Document(); doc != s.doc {
		s.doc = doc
		s.enabled = map[string]bool{}
	}
	var reader *option.Reader
	before := s.served
	s.served = s.opts.Served()
	for rsc, address := range s.served {
		if _, isKnown := s.enabled[rsc]; !isKnown {
			if reader == nil {
				reader = option.NewReader(s.doc)
			}
			s.enabled[rsc] = reader.EndsConnections(rsc, time.Now().Unix())
		}
		if s.enabled[rsc] && before[rsc] == address {
			list = append(list, address)
		}
	}
	return list
}

// shareChanges scans the connections, sends the changes, and returns the time until the next scan. It sends nothing about
// an address that is no longer here, because the next holder needs the last list.
func (s *sharer) shareChanges(ctx context.Context) (interval time.Duration) {
	recipients, addresses := recipientsIn(s.opts.Cluster.CachedState()), s.addresses()
	if len(recipients) == 0 || len(addresses) == 0 {
		clear(s.shared)
		return minScanInterval
	}
	activity := tcp.Activity()
	if s.isCurrent(activity, addresses, recipients) {
		return minScanInterval
	}
	sockets, total, err := tcp.List(addresses...)
	if err != nil {
		s.report("failed to list the connections of virtual IPs; clients may keep waiting after a failover", "err", err)
		return minScanInterval
	}
	lists := s.listsOf(addresses, sockets)
	var changes [][]byte
	for address, list := range lists {
		if before, isShared := s.shared[address]; isShared {
			changes = append(changes, tcplist.Difference(address, before, list).Messages()...)
		} else {
			changes = append(changes, tcplist.Snapshot(address, list).Messages()...)
		}
	}
	informed := map[recipient]bool{}
	for _, r := range recipients {
		if s.informed[r] {
			informed[r] = s.send(ctx, r.id, changes)
		} else {
			informed[r] = s.send(ctx, r.id, snapshots(lists))
		}
	}
	s.shared, s.informed, s.activity = lists, informed, [2]string{activity, s.activity[0]}
	return max(minScanInterval, time.Duration(total)*intervalPerSocket)
}

// isCurrent reports whether a scan would have nothing to send. The kernel counts a connection just before it lists it, so one
// scan after a change is not enough.
func (s *sharer) isCurrent(activity string, addresses []netip.Addr, recipients []recipient) bool {
	isQuiet := activity != "" && s.activity == [2]string{activity, activity}
	hasNewAddress := slices.ContainsFunc(addresses, func(address netip.Addr) bool { return s.shared[address] == nil })
	hasNewRecipient := slices.ContainsFunc(recipients, func(r recipient) bool { return !s.informed[r] })
	return isQuiet && !hasNewAddress && !hasNewRecipient
}

func snapshots(lists map[netip.Addr]tcplist.Set) (messages [][]byte) {
	for _, address := range slices.SortedFunc(maps.Keys(lists), netip.Addr.Compare) {
		messages = append(messages, tcplist.Snapshot(address, lists[address]).Messages()...)
	}
	return messages
}

// listsOf returns the connections of each address, up to the limit.
func (s *sharer) listsOf(addresses []netip.Addr, sockets []tcp.Socket) map[netip.Addr]tcplist.Set {
	if len(sockets) > tcplist.MaxConnections {
		s.report("too many connections on virtual IPs; some clients may keep waiting after a failover",
			"connections", len(sockets), "limit", tcplist.MaxConnections)
		sockets = sockets[:tcplist.MaxConnections]
	} else {
		s.problem = ""
	}
	lists := map[netip.Addr]tcplist.Set{}
	for _, address := range addresses {
		lists[address] = make(tcplist.Set, len(s.shared[address]))
	}
	for _, socket := range sockets {
		lists[socket.LocalIP()].Add(socket.Connection())
	}
	return lists
}

// report logs a problem once for as long as it lasts.
func (s *sharer) report(problem string, args ...any) {
	if s.problem != problem {
		s.opts.Log.Warn(problem, args...)
	}
	s.problem = problem
}

// forget makes the next scan replace the list of an address, which another holder may have sent meanwhile.
func (s *sharer) forget(address netip.Addr) { delete(s.shared, address) }

// handOver adds the last connections of a stopped address to its list.
func (s *sharer) handOver(ctx context.Context, address netip.Addr, last tcplist.Set) {
	s.sendToAll(ctx, tcplist.Update{Address: address, Added: last.Without(s.shared[address])})
	s.forget(address)
}

func (s *sharer) sendToAll(ctx context.Context, u tcplist.Update) {
	messages := u.Messages()
	for _, r := range recipientsIn(s.opts.Cluster.CachedState()) {
		s.send(ctx, r.id, messages)
	}
}

// send sends messages at a limited rate, and reports whether it has sent all of them.
func (s *sharer) send(ctx context.Context, to uint32, messages [][]byte) bool {
	for _, message := range messages {
		isSilent := time.Since(s.opts.Cluster.LastAcknowledged(to)) > maxPeerSilence
		if isSilent || s.opts.Cluster.Send(ctx, to, KindConnections, message) != nil {
			return false
		}
		ctxtime.Sleep(ctx, time.Duration(len(message))*time.Second/sendBytesPerSecond)
	}
	return true
}
