package service

import (
	"encoding/hex"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/api"
	"gpcs/internal/conf"
)

const corosyncConf = `
totem {
    version: 2
    cluster_name: demo
    transport: knet
    token: 1000
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: node2
        nodeid: 2
    }
}
quorum {
    provider: corosync_votequorum
    two_node: 1
}
`

// facts returns the Facts of node 1 in a view with the given ring number and members.
func facts(t testing.TB, ring uint64, members ...uint32) *Facts {
	t.Helper()
	file, err := conf.ParseCorosync([]byte(corosyncConf))
	if err != nil {
		t.Fatal(err)
	}
	s := api.State{NodeID: 1, Addresses: []string{"10.0.0.1"}, View: api.View{Counter: ring, Quorate: true},
		Quorum: api.Quorum{Expected: 2, HighestExpected: 2, Total: len(members), Needed: 1, Flags: []string{"2Node", "Quorate", "WaitForAll"}}}
	for id := uint32(1); id <= 2; id++ {
		online := false
		for _, m := range members {
			online = online || m == id
		}
		s.View.Members = append(s.View.Members, api.Member{ID: id, Name: "node" + number(id), Votes: 1, Online: online, Address: "10.0.0." + number(id)})
	}
	s.Links = []api.Link{{Peer: 2, Up: len(members) > 1, Address: "10.0.0.2", RTTus: 200}}
	return NewFacts(s, file, func(host string) netip.Addr { a, _ := netip.ParseAddr(host); return a })
}

// notation splits the test notation for messages into tokens. A token is hexadecimal bytes, 0*N for N zero bytes, ..*N
// for N bytes that are not compared, or text in quotes.
var notation = regexp.MustCompile(`"[^"]*"|\S+`)

func decode(t testing.TB, text string) (data []byte, matters []bool) {
	t.Helper()
	for _, word := range notation.FindAllString(text, -1) {
		part, counts := []byte(nil), true
		if value, times, repeated := strings.Cut(word, "*"); word[0] == '"' {
			part = []byte(strings.Trim(word, `"`))
		} else if repeated {
			n, err := strconv.Atoi(times)
			if err != nil {
				t.Fatal(err)
			}
			part, counts = make([]byte, n), value != ".."
		} else {
			var err error
			if part, err = hex.DecodeString(word); err != nil {
				t.Fatalf("%s: %v", word, err)
			}
		}
		for range part {
			matters = append(matters, counts)
		}
		data = append(data, part...)
	}
	return data, matters
}

func wantBytes(t testing.TB, what string, got []byte, want string) {
	t.Helper()
	data, matters := decode(t, want)
	if len(got) != len(data) {
		t.Errorf("%s: %d bytes, want %d", what, len(got), len(data))
		return
	}
	for i := range data {
		if matters[i] && got[i] != data[i] {
			t.Errorf("%s: byte %d is %02x, want %02x\n%s", what, i, got[i], data[i], hex.Dump(got))
			return
		}
	}
}

// The requests are those of Debian's client programs, and the responses are those of Corosync 3.1.7.
func TestSession_ResponsesMatchCorosync(t *testing.T) {
	now := facts(t, 5, 1)
	for _, c := range []struct{ service, request, answer, event string }{
		{"cmap", `09 0*7 18 0*7 0*8`, `0a 0*3 ..*4 18 0*3 ..*4 01 0*3 ..*4`, ""},
		{"cmap", `02 0*7 20010000 0*4 12 0*7 "totem.cluster_name" 0*238 0*8`, `02 0*7 28 0*7 01 0*7 05 0*7 0b 0*7`, ""},
		{"cmap", `02 0*7 20010000 0*4 12 0*7 "totem.cluster_name" 0*238 05 0*7`, `02 0*7 2d 0*7 01 0*7 05 0*7 0b 0*7 "demo" 00`, ""},
		{"cmap", `02 0*7 20010000 0*4 12 0*7 "totem.cluster_name" 0*238 04 0*7`, `02 0*7 28 0*7 07 0*7 0*16`, ""},
		{"cmap", `02 0*7 20010000 0*4 09 0*7 "totem.xyz" 0*247 0*8`, `02 0*7 28 0*7 0c 0*7 0*16`, ""},
		{"cmap", `02 0*7 20010000 0*4 0b 0*7 "totem.token" 0*245 10 0*7`, `02 0*7 38 0*7 01 0*7 04 0*7 06 0*7 e8030000 0*12`, ""},
		{"cmap", `00 0*7 20010000 0*4 0b 0*7 "totem.token" 0*245 04 0*7 06 0*7 e8030000`, `00 0*7 18 0*7 0b 0*7`, ""},
		{"quorum", `03 0*7 10 0*3 ..*4`, `04 0*3 ..*4 20 0*3 ..*4 01 0*7 01 0*3 ..*4`, ""},
		{"quorum", `01 0*7 18 0*7 01 0*3 ..*4`, `01 0*3 ..*4 18 0*3 ..*4 01 0*3 ..*4`,
			`03 0*7 34 0*7 01 0*7 01 0*3 ..*4 05 0*7 01000000 01000000 ..*4`},
		{"cfg", `05 0*7 18 0*7 01 0*7`, `0b 0*7 30 0*7 01 0*7 02000000 01000000 0a000001 0*12`, ""},
		{"cfg", `05 0*7 18 0*7 09 0*7`, `0b 0*7 20 0*7 0c 0*7 0*8`, ""},
		{"cfg", `02 0*7 20010000 0*4 02 0*7 0700 "why not" 0*253`, `08 0*7 18 0*7 0c 0*7`, ""},
		{"cfg", `63 0*7 10 0*7`, `00 0*7 18 0*7 07 0*7`, ""},
	} {
		request, _ := decode(t, c.request)
		reply := Open(c.service).Respond(request, now)
		wantBytes(t, c.service+" "+c.request, reply.Response, c.answer)
		if c.event != "" && len(reply.Events) == 1 {
			wantBytes(t, "the event of "+c.request, reply.Events[0], c.event)
		} else if len(reply.Events) > 0 || c.event != "" {
			t.Errorf("%s %s: %d events", c.service, c.request, len(reply.Events))
		}
	}
}

// sendRequest sends a request whose fields are given by their offsets.
func sendRequest(s Session, now *Facts, id uint32, fields map[int]uint64) Reply {
	m := make(message, 600)
	m.put32(0, id)
	for at, v := range fields {
		m.put64(at, v)
	}
	return s.Respond(m, now)
}

func TestCmap_IteratesKeys(t *testing.T) {
	now, s := facts(t, 5, 1, 2), Open("cmap")
	prefix := make(message, 280)
	prefix.put32(0, 4)
	prefix.putName(16, "runtime.members.2.")
	handle := message(s.Respond(prefix, now).Response).u64(24)
	var got []string
	for {
		m := message(sendRequest(s, now, 5, map[int]uint64{16: handle}).Response)
		if m.u32(16) == codeNoItems {
			break
		}
		got = append(got, fmt.Sprintf("%s %d %d", m.name(24), m[296], m.u64(288)))
	}
	want := []string{"runtime.members.2.config_version 8 8", "runtime.members.2.ip 11 19", "runtime.members.2.status 11 7"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if m := message(sendRequest(s, now, 9, map[int]uint64{16: 1}).Response); m.u32(16) != codeBusy {
		t.Errorf("switching maps with an open iterator: error %d, want %d", m.u32(16), codeBusy)
	}
	sendRequest(s, now, 6, map[int]uint64{16: handle})
	if m := message(sendRequest(s, now, 9, map[int]uint64{16: 1}).Response); m.u32(16) != codeOK {
		t.Errorf("switching maps after closing the iterator: code %d, want codeOK", m.u32(16))
	}
	links := make(message, 288)
	links.put32(0, 2)
	links.putName(16, "stats.knet.node2.link0.connected")
	links.put64(280, 16)
	if m := message(s.Respond(links, now).Response); m.u32(16) != codeOK || m[40] != 1 {
		t.Errorf("connected link: code %d, value %d, want codeOK and 1", m.u32(16), m[40])
	}
}

// A tracker is notified of the keys that change, and of no others.
func TestCmap_TracksKeys(t *testing.T) {
	s := Open("cmap")
	track := make(message, 296)
	track.put32(0, 7)
	track.putName(16, "runtime.members.")
	track.put32(280, keyAdded|keyChanged|keyDeleted|keyPrefix)
	track.put64(288, 77)
	s.Respond(track, facts(t, 5, 1, 2))
	if events := s.Notifications(facts(t, 6, 1, 2)); len(events) > 0 {
		t.Errorf("%d events without a change, want 0", len(events))
	}
	events := s.Notifications(facts(t, 7, 1))
	if len(events) != 1 {
		t.Fatalf("%d events for a node that left, want 1", len(events))
	}
	wantBytes(t, "a value that changed", events[0], `09 0*7 5c010000 0*4 01 0*7 4d 0*7 18 0*7 "runtime.members.2.status" 0*232
		02 0*7 0b 0*7 0b 0*7 05 0*7 07 0*7 "left" 00 "joined" 00`)
}

func TestQuorum_TracksChanges(t *testing.T) {
	s := Open("quorum")
	sendRequest(s, facts(t, 5, 1, 2), 4, map[int]uint64{16: 1})
	if r := sendRequest(s, facts(t, 5, 1, 2), 1, map[int]uint64{16: trackChanges}); len(r.Events) != 2 {
		t.Fatalf("%d events at the beginning, want 2", len(r.Events))
	}
	if m := message(sendRequest(s, facts(t, 5, 1, 2), 1, map[int]uint64{16: trackChanges}).Response); m.u32(16) != codeExist {
		t.Errorf("tracking twice: error %d, want %d", m.u32(16), codeExist)
	}
	if events := s.Notifications(facts(t, 5, 1, 2)); len(events) > 0 {
		t.Errorf("%d events without a change, want 0", len(events))
	}
	events := s.Notifications(facts(t, 9, 1))
	if len(events) != 2 {
		t.Fatalf("%d events for a node that was lost, want 2", len(events))
	}
	wantBytes(t, "node list", events[0], `07 0*7 48 0*7 01 0*7 01 0*7 09 0*7 01 0*7 0*8 01000000 01000000 02000000 0*4`)
	wantBytes(t, "the quorum", events[1], `06 0*7 3c 0*7 01 0*7 01 0*7 01 0*7 09 0*7 01000000 01000000 0*4`)
	sendRequest(s, facts(t, 9, 1), 2, nil)
	if events := s.Notifications(facts(t, 11, 1, 2)); len(events) > 0 {
		t.Errorf("%d events after the tracking ended", len(events))
	}
}

func TestVotequorum_ReportsVotes(t *testing.T) {
	s, now := Open("votequorum"), facts(t, 5, 1)
	wantBytes(t, "offline node", sendRequest(s, now, 0, map[int]uint64{16: 2}).Response,
		`01 0*7 40010000 0*4 01 0*7 02000000 02000000 01000000 02000000 02000000 01000000 01000000 07000000 0*4 0*260`)
	r := sendRequest(s, now, 1, map[int]uint64{16: 3})
	if diff := cmp.Diff(&api.ClusterCommand{Do: "expected-votes", Votes: 3}, r.Command); diff != "" || message(r.ErrorResponse).u32(16) != codeInvalid {
		t.Errorf("setting expected votes: diff %s, error code %d, want no diff and codeInvalid", diff, message(r.ErrorResponse).u32(16))
	}
	sendRequest(s, now, 3, map[int]uint64{16: 9, 24: trackOnly})
	events := s.Notifications(facts(t, 6, 1, 2))
	if len(events) != 2 {
		t.Fatalf("%d events for a node that joined, want 2", len(events))
	}
	wantBytes(t, "the members", events[0], `05 0*7 40 0*7 01 0*7 09 0*7 01 0*7 06 0*7 02 0*7 01000000 02000000`)
	wantBytes(t, "the quorum", events[1], `03 0*7 40 0*7 01 0*7 01 0*7 09 0*7 02 0*7 01000000 01000000 02000000 01000000`)
}

func TestCfg_ReportsLinkStatus(t *testing.T) {
	m := message(sendRequest(Open("cfg"), facts(t, 5, 1, 2), 9, map[int]uint64{16: 2, 24: 1}).Response)
	if len(m) != 4200 || m[32] != 1 || m[40] != 1 || m[41] != 1 || !strings.HasPrefix(string(m[48:]), "10.0.0.1\x00") ||
		!strings.HasPrefix(string(m[304:]), "10.0.0.2\x00") {
		t.Errorf("link status has %d bytes and starts with %q, want 4200 bytes and a connected link with both addresses", len(m), m[:320])
	}
}

// FuzzRequests checks that any request gets a well-formed response and causes no panic.
func FuzzRequests(f *testing.F) {
	for id := range byte(12) {
		f.Add([]byte{id, 0, 0, 0, 0, 0, 0, 0, 16, 0, 0, 0, 0, 0, 0, 0, 1, 0, 255, 255})
	}
	before, after := facts(f, 5, 1, 2), facts(f, 6, 1)
	f.Fuzz(func(t *testing.T, request []byte) {
		for _, name := range Names[:4] {
			s := Open(name)
			s.Respond(request, before)
			if m := message(s.Respond(request, after).Response); len(m) < responseHeader || int(m.u32(8)) != len(m) {
				t.Errorf("%s: response has %d bytes, but its header announces %d", name, len(m), m.u32(8))
			}
			s.Notifications(after)
		}
	})
}
