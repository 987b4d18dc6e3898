package cluster

import (
	"slices"
	"testing"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/replica"
)

type sentMessages []string

func (s *sentMessages) Send(_ membership.Peer, payload []byte)      { *s = append(*s, string(payload)) }
func (s *sentMessages) SendLast(to membership.Peer, payload []byte) { s.Send(to, payload) }

func TestSender_DropsOnlySupersededAcks(t *testing.T) {
	message := func(m replica.Message) node.Send {
		return node.Send{To: membership.Peer{ID: 1}, Message: node.Message{Replica: &m}}
	}
	ack1, ack2 := message(replica.Message{Kind: replica.Ack, Seq: 1}), message(replica.Message{Kind: replica.Ack, Seq: 2})
	nextView := message(replica.Message{Kind: replica.Ack, Ballot: membership.Ballot{Counter: 2}})
	reserved, forward := message(replica.Message{Kind: replica.Ack, Reserved: true}), message(replica.Message{Kind: replica.Forward})
	for name, tc := range map[string]struct{ in, want []node.Send }{
		"consecutive":     {[]node.Send{ack1, ack2}, []node.Send{ack2}},
		"message between": {[]node.Send{ack1, forward, ack2}, []node.Send{ack1, forward, ack2}},
		"another view":    {[]node.Send{ack1, nextView}, []node.Send{ack1, nextView}},
		"reservation":     {[]node.Send{reserved, ack1}, []node.Send{reserved, ack1}},
	} {
		var got, want sentMessages
		s := sender{network: &got}
		for _, e := range tc.in {
			s.send(e)
		}
		s.flush()
		s.flush()
		for _, e := range tc.want {
			want.Send(e.To, new(encoder).encode(e.Message))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: sent %q, want %q", name, got, want)
		}
	}
}
