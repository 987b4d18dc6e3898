package daemon

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/member"
	"gpcs/internal/cluster/view"
	"gpcs/internal/conf"
	"gpcs/internal/corosync/ipc"
	"gpcs/internal/corosync/service"
)

// A program that links corosync's libraries is answered by the last view that was open, and what
// it asks for is done by the daemon.
func TestLibrariesTellTheView(t *testing.T) {
	file, err := conf.ParseCorosync([]byte("totem {\n  cluster_name: demo\n}\n"))
	if err != nil {
		t.Fatal(err)
	}
	var ordered []string
	i := &instance{ctx: t.Context(), log: slog.New(slog.DiscardHandler)}
	l := newLibraries(i, file, func(_ context.Context, c api.ClusterCommand) error {
		ordered = append(ordered, c.Do)
		return errors.New("it cannot be done")
	})
	state := func(counter uint64, open bool) cluster.State {
		return cluster.State{Status: member.Status{Self: view.Peer{ID: 1}, View: &view.View{Ballot: view.Ballot{Counter: counter}}, Open: open},
			Members: []cluster.Member{{ID: 1, Name: "node1", Online: true}}}
	}
	early := &program{l: l, conn: &ipc.Conn{}, session: service.Open("quorum")}
	l.sessions[early] = true
	if l.configure(file); l.facts != nil {
		t.Error("a program is told of a cluster that this daemon has not seen yet")
	}
	early.Close()
	l.changed(state(1, false))
	select {
	case <-l.ready:
		t.Fatal("programs are answered before there is a view")
	default:
	}
	l.changed(state(2, true))
	<-l.ready
	l.changed(state(3, false))
	ask := func(service string, request ...byte) []byte {
		p := l.open(service, &ipc.Conn{})
		defer p.Close()
		return p.Answer(append(request, make([]byte, 300)...))
	}
	if own := ask("cfg", 6); len(own) != 32 || own[24] != 1 {
		t.Errorf("the own node id: %v", own)
	}
	if ring := l.facts.Ring.Number; ring != 2 {
		t.Errorf("while a view is made the ring is %d, want 2", ring)
	}
	name := "totem.cluster_name"
	request := append([]byte{0: 2, 16: byte(len(name)), 23: 0}, name...)
	request = append(request, make([]byte, 280-len(request))...)
	if value := ask("cmap", binary.LittleEndian.AppendUint64(request, 8)...); !bytes.Contains(value, []byte("demo\x00")) {
		t.Errorf("%s: %q", name, value)
	}
	if answer := ask("cfg", 7); len(ordered) != 1 || ordered[0] != "reload" || answer[16] == 1 {
		t.Errorf("a reload that cannot be done: %v was ordered, the answer is %v", ordered, answer)
	}
}
