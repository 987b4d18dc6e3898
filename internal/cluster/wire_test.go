package cluster

import (
	"encoding/json"
	"reflect"
	"testing"

	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
)

func hello(reach ...membership.Peer) node.Message {
	return node.Message{View: &membership.Message{Kind: membership.Hello, Ballot: membership.Ballot{Counter: 3, Node: 1}, Reach: reach, DC: 1,
		Features: membership.Features{Level: 2, Set: "3.16.2"}}}
}

// The fast path of decode returns the same result as encoding/json for any valid input.
func FuzzDecode(f *testing.F) {
	var e encoder
	for _, m := range []node.Message{hello(), hello(membership.Peer{ID: 7, Incarnation: 1}),
		hello(membership.Peer{ID: 7, Incarnation: 1}, membership.Peer{ID: 4294967295,
			Incarnation: 18446744073709551615}), {View: &membership.Message{Kind: membership.Bye}}} {
		f.Add(e.encode(m))
	}
	for _, text := range []string{`{}`, ``, `{"view":{"kind":"hello","reach":[{"id":1,"incarnation":2}],"dc":1}}`,
		`{"view":{"kind":"hello","reach":[{"id":1,"incarnation":2}]}}`, `{"view":{"kind":"hello","reach":[{"id":01,"incarnation":2}],"dc":1}}`,
		`{"view":{"kind":"hello","reach":[{"id": 1,"incarnation":2}],"dc":1}}`, `{"view":{"kind":"hello","reach":[{"id":4294967296,"incarnation":2}],"dc":1}}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var want node.Message
		jsonErr := json.Unmarshal(text, &want)
		got, err := decode(text)
		if jsonErr == nil && (err != nil || !reflect.DeepEqual(got, want)) {
			t.Errorf("%s\ngot  %v, %v\nwant %v", text, got, err, want)
		}
	})
}

func TestDecoder_CachesRepeatedHello(t *testing.T) {
	var e encoder
	d := decoder{}
	text := e.encode(hello(membership.Peer{ID: 2, Incarnation: 5}))
	from := membership.Peer{ID: 1, Incarnation: 1}
	first, err := d.decode(link.Frame{From: from, Payload: text})
	again, err2 := d.decode(link.Frame{From: from, Payload: append([]byte{}, text...)})
	if err != nil || err2 != nil || first != again {
		t.Errorf("decoding a hello twice = %v, %v and %v, %v, want the same pointer", first, err, again, err2)
	}
	other, err := d.decode(link.Frame{From: from, Payload: e.encode(hello(membership.Peer{ID: 2, Incarnation: 6}))})
	if err != nil || other.View.Reach[0].Incarnation != 6 {
		t.Errorf("decoding a changed hello = %v, %v, want incarnation 6", other, err)
	}
}

func BenchmarkDecodeHello(b *testing.B) {
	var reach []membership.Peer
	for id := range uint32(63) {
		reach = append(reach, membership.Peer{ID: id + 1, Incarnation: 1798097013304000000})
	}
	var e encoder
	text := e.encode(hello(reach...))
	for b.Loop() {
		if _, err := decode(text); err != nil {
			b.Fatal(err)
		}
	}
}
