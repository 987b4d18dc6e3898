package auth

import (
	"slices"
	"time"
)

// All nodes of a cluster share one known-hosts file, so they all use the same token for a given node: its node token.
// To revoke the access of one peer, the node has to rotate that token in three steps. RetireNodeTokens issues the
// successor, the caller sends it to the remaining nodes, and RevokeRetiredTokens completes the rotation.

// tokenHolders lists the nodes that have been in the cluster since the last rotation.
type tokenHolders struct {
	Cluster string   `json:"cluster"`
	Nodes   []string `json:"nodes"`
}

// TrackNodeToken records that the given nodes of a cluster have a copy of token, the token in this node's own
// known-hosts entry. It returns all nodes that were recorded for that cluster since the last rotation. It also saves
// the last-used times of all tokens.
func (t *Tokens) TrackNodeToken(token, cluster string, nodes []string, now time.Time) (holders []string, err error) {
	if token != "" {
		t.markUsed(digestOf(token), now)
	}
	err = t.update(func(s *tokenSet) error {
		if s.Holders.Cluster != cluster {
			s.Holders = tokenHolders{Cluster: cluster}
		}
		holders = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Holders.Nodes, nodes))))
		s.Holders.Nodes = holders
		if s.findLogin(token) >= 0 {
			record := s.Tokens[digestOf(token)]
			record.Node = true
			s.Tokens[digestOf(token)] = record
		}
		return nil
	})
	return holders, err
}

func (s *tokenSet) findLogin(token string) int {
	return slices.IndexFunc(s.logins, func(e loginEntry) bool { return e.Token == token })
}

// Issued reports whether token is a login token that this node has issued, or a node token that this node has retired.
func (t *Tokens) Issued(token string) bool {
	s, err := t.read()
	return err == nil && (s.findLogin(token) >= 0 || !s.Tokens[digestOf(token)].Retired.IsZero())
}

// RetireNodeTokens marks all node tokens as retired. If current is valid, it also issues a successor with the same user
// and account stamp, and returns true. Retired tokens stay valid until RevokeRetiredTokens is called.
func (t *Tokens) RetireNodeTokens(current string, now time.Time) (replaced bool, err error) {
	err = t.update(func(s *tokenSet) error {
		for digest, r := range s.Tokens {
			if r.Node && r.Retired.IsZero() {
				r.Retired = now.UTC()
				s.Tokens[digest] = r
			}
		}
		if i := s.findLogin(current); i >= 0 {
			successor := NewUUID()
			replaced = true
			s.Tokens[digestOf(successor)] = tokenRecord{Node: true, Stamp: s.Tokens[digestOf(current)].Stamp}
			s.logins = append(s.logins, loginEntry{now.UTC().Format(creationDateLayout), successor, s.logins[i].Username})
		}
		return nil
	})
	return replaced, err
}

// CurrentNodeToken returns the successor of token if token is retired, and otherwise token itself.
func (t *Tokens) CurrentNodeToken(token string) (string, error) {
	s, err := t.read()
	if err != nil || s.Tokens[digestOf(token)].Retired.IsZero() {
		return token, err
	}
	for _, e := range slices.Backward(s.logins) {
		if r := s.Tokens[digestOf(e.Token)]; r.Node && r.Retired.IsZero() {
			return e.Token, nil
		}
	}
	return token, nil
}

// RevokeRetiredTokens completes a rotation. nodes lists the nodes that have, or will receive, the new token.
func (t *Tokens) RevokeRetiredTokens(nodes []string) error {
	return t.update(func(s *tokenSet) error {
		s.revoke(func(i TokenInfo) bool { return !s.Tokens[i.digest].Retired.IsZero() })
		s.Holders.Nodes = slices.Sorted(slices.Values(nodes))
		return nil
	})
}
