package ipcserver

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/libcorosync/ipc"
	"gpcs/internal/cluster/libcorosync/service"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/conf"
)

// fakeCluster provides only the current link status.
type fakeCluster struct {
	Cluster
	links []link.Status
}

func (c *fakeCluster) State() cluster.State { return cluster.State{Links: c.links} }

func TestServer_ReportsLastOpenViewAndExecutesCommands(t *testing.T) {
	file, err := conf.ParseCorosync([]byte("totem {\n  cluster_name: demo\n}\n"))
	if err != nil {
		t.Fatal(err)
	}
	var executed []string
	execute := func(_ context.Context, c api.ClusterCommand) error {
		executed = append(executed, c.Do)
		return errors.New("command failed")
	}
	live := &fakeCluster{}
	s := New(t.Context(), Options{Log: slog.New(slog.DiscardHandler), Config: file, Execute: execute, Cluster: live})
	state := func(counter uint64, open bool) cluster.State {
		return cluster.State{Status: node.Status{Self: membership.Peer{ID: 1},
			View: &membership.View{Ballot: membership.Ballot{Counter: counter}, DC: 1,
				Members: []membership.Peer{{ID: 1}}}, Open: open},
			Members: []cluster.Member{{ID: 1, Name: "node1", Online: true}}}
	}
	early := &session{server: s, conn: &ipc.Conn{}, service: service.Open("quorum")}
	s.sessions[early] = true
	if s.Configure(file); s.facts != nil {
		t.Error("Configure notified a client before the first view")
	}
	early.Close()
	s.updateState(state(1, false))
	select {
	case <-s.ready:
		t.Fatal("the server is ready before the first open view")
	default:
	}
	s.updateState(state(2, true))
	<-s.ready
	s.updateState(state(3, false))
	ask := func(service string, request ...byte) []byte {
		p := s.openSession(service, &ipc.Conn{})
		defer p.Close()
		return p.Respond(append(request, make([]byte, 300)...))
	}
	if own := ask("cfg", 6); len(own) != 32 || own[24] != 1 {
		t.Errorf("local node ID response = %v, want 32 bytes with ID 1", own)
	}
	if ring := s.facts.Ring.Number; ring != 2 {
		t.Errorf("ring ID while a view is forming = %d, want 2", ring)
	}
	for _, up := range []bool{true, false} {
		live.links = []link.Status{{Peer: 2, Up: up}}
		ask("cfg", 6)
		if got := s.facts.State.Links; len(got) != 1 || got[0].Up != up {
			t.Errorf("links after a change without a new view = %+v, want one link with Up = %v", got, up)
		}
	}
	name := "totem.cluster_name"
	request := append([]byte{0: 2, 16: byte(len(name)), 23: 0}, name...)
	request = append(request, make([]byte, 280-len(request))...)
	if value := ask("cmap", binary.LittleEndian.AppendUint64(request, 8)...); !bytes.Contains(value, []byte("demo\x00")) {
		t.Errorf("cmap %s = %q, want demo", name, value)
	}
	if answer := ask("cfg", 7); len(executed) != 1 || executed[0] != "reload" || answer[16] == 1 {
		t.Errorf("failing reload: executed %v with response %v, want [reload] and an error response", executed, answer)
	}
}

// Enabling fencing changes the default token timeout without a new view.
func TestServer_ReportsChangedTimeoutsWithinView(t *testing.T) {
	file, err := conf.ParseCorosync([]byte("totem {\n  cluster_name: demo\n}\n"))
	if err != nil {
		t.Fatal(err)
	}
	s := New(t.Context(), Options{Log: slog.New(slog.DiscardHandler), Config: file, Cluster: &fakeCluster{}})
	view := &membership.View{Ballot: membership.Ballot{Counter: 1}, DC: 1, Members: []membership.Peer{{ID: 1}}}
	for _, token := range []time.Duration{time.Second, 3 * time.Second} {
		s.updateState(cluster.State{Status: node.Status{Self: membership.Peer{ID: 1}, View: view, Open: true}, Timing: conf.Timing{Token: token}})
		want := service.Key{Name: "runtime.config.totem.token", Type: "u32", Value: strconv.FormatInt(token.Milliseconds(), 10)}
		if keys := s.factsLocked().Keys; !slices.Contains(keys, want) {
			t.Errorf("keys = %v, want %v among them", keys, want)
		}
	}
}
