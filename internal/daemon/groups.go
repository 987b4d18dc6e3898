package daemon

import (
	"context"
	"encoding/json"
	"time"

	"gpcs/internal/cluster"
	"gpcs/internal/cluster/group"
	"gpcs/internal/cluster/member"
	"gpcs/internal/corosync/service"
)

// Process groups (cpg) are served with the other libraries: cluster/group has their order, this
// file gives it views, the other nodes' messages and the programs' wishes.

// groupAgain is how often messages between the nodes that may be lost are sent again.
const groupAgain = 100 * time.Millisecond

// groupMail is a message of another node's core.
type groupMail struct {
	from    uint32
	payload []byte
}

// enter takes an open view to the groups. They wait while a member cannot take part.
func (l *libraries) enter(s cluster.State) {
	if l.core == nil && l.saved == nil {
		l.core = group.New(s.Self)
	} else if l.core == nil {
		l.core = group.Resume(s.Self, *l.saved)
		l.endLost()
	}
	if l.grouped = s.View.Level >= member.GroupLevel; l.grouped {
		l.perform(l.core.Enter(s.View))
	}
	l.hold()
}

// read takes the messages that came from other nodes.
func (l *libraries) read() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, mail := range l.mail.Take() {
		var m group.Message
		if err := json.Unmarshal(mail.payload, &m); err != nil {
			l.i.log.Error("a message about process groups cannot be read", "node", mail.from, "err", err)
		} else if l.core != nil {
			l.perform(l.core.Receive(mail.from, m))
		}
	}
}

// again sends what may be lost; it says whether it is needed once more.
func (l *libraries) again(tick bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.core == nil || !l.grouped {
		return false
	}
	if tick {
		l.perform(l.core.Tick())
	}
	return l.core.Busy()
}

// perform does what the core wants: messages for other nodes, news for programs.
func (l *libraries) perform(effects []group.Effect) {
	for _, e := range effects {
		if s, ok := e.(group.Send); ok {
			_ = l.i.tell(l.i.ctx, s.To, kindGroup, s.Message) // what is lost is sent again
			continue
		}
		for p := range l.sessions {
			if p.group != nil {
				p.conn.Tell(p.group.Tell(e, l.known())...)
			}
		}
	}
	l.hold()
	if l.core.Busy() {
		select {
		case l.stirred <- struct{}{}:
		default:
		}
	}
	if l.ending != nil && !l.core.Waits() {
		close(l.ending)
		l.ending = nil
	}
}

// hold lets programs send, or has them wait: nothing can be ordered while a view begins.
func (l *libraries) hold() {
	held := !l.grouped || !l.core.Open()
	for p := range l.sessions {
		if p.group != nil && p.held != held {
			p.held = held
			p.conn.Hold(held)
		}
	}
}

// act has a program do something in its group.
func (l *libraries) act(a *service.Act) {
	if a != nil && l.core != nil {
		l.perform(l.core.Do(a.Why, a.PID, a.Group, a.Data))
	}
}

// inherit goes on with what the last run of cluster services left.
func (l *libraries) inherit() {
	k := l.kept
	if l.kept = nil; k == nil {
		k = &kept{}
	}
	l.mu.Lock()
	l.saved = k.Groups
	server := l.server
	l.mu.Unlock()
	if server == nil {
		k.drop()
		return
	}
	server.Adopt(k.Programs)
}

// bequeath leaves the programs to the next run. After leave there are none.
func (l *libraries) bequeath() {
	l.mu.Lock()
	server := l.server
	l.mu.Unlock()
	if server == nil {
		return
	}
	programs := server.Detach()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.core != nil {
		saved := l.core.Save()
		l.saved = &saved
	}
	l.kept = &kept{programs, l.saved}
}

// endLost has the groups know of processes whose connections did not outlast the change.
func (l *libraries) endLost() {
	for _, name := range l.core.Groups() {
		for _, m := range l.core.Members(name) {
			if m.Node == l.i.self && !l.connected(name, m.PID) {
				l.core.Do(group.Ended, m.PID, name, nil)
			}
		}
	}
}

func (l *libraries) connected(name string, pid uint32) bool {
	for p := range l.sessions {
		if p.group != nil && p.group.Group == name && p.group.PID == pid {
			return true
		}
	}
	return false
}

// leave ends the connections of all programs while this node is a member still: the others hear
// that they ended, not that a node was lost which might need fencing.
func (l *libraries) leave(ctx context.Context) {
	l.mu.Lock()
	server, said := l.server, make(chan struct{})
	l.mu.Unlock()
	if server == nil {
		return
	}
	server.Close()
	l.mu.Lock()
	if l.core == nil || !l.grouped || !l.core.Waits() {
		l.mu.Unlock()
		return
	}
	l.ending = said
	l.mu.Unlock()
	select {
	case <-said:
	case <-ctx.Done():
	}
}
