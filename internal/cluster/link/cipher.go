package link

import (
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"

	"golang.org/x/crypto/chacha20poly1305"

	"gpcs/internal/cluster/membership"
)

// Datagrams are normally sealed with ChaCha20-Poly1305. Datagrams from and to hosts in FIPS mode use AES-256-GCM, which
// FIPS approves. The first byte of a datagram identifies its cipher.
const (
	datagramVersion  = 1
	datagramApproved = 2
)

// ciphers seals and opens the datagrams of one incarnation of a node.
type ciphers struct {
	standard cipher.AEAD // nil if Go disallows it (GODEBUG=fips140=only)
	approved cipher.AEAD
}

var errNotApproved = errors.New("cipher is not allowed in FIPS mode")

func (c *ciphers) of(h header) (cipher.AEAD, error) {
	switch {
	case h.approved:
		return c.approved, nil
	case c.standard == nil:
		return nil, errNotApproved
	}
	return c.standard, nil
}

// ciphersFor returns the ciphers for the datagrams of one incarnation of a node. Each incarnation has its own keys, so
// its sequence numbers can restart without reusing a nonce.
func (k keyring) ciphersFor(p membership.Peer) *ciphers {
	standard, err := chacha20poly1305.New(k.derive("datagram " + p.String()))
	if err != nil {
		standard = nil
	}
	block, err := aes.NewCipher(k.derive("approved datagram " + p.String()))
	if err != nil { // only for an invalid key size
		panic(fmt.Sprintf("create AES cipher: %v", err))
	}
	approved, err := cipher.NewGCM(block)
	if err != nil { // only for an invalid block size
		panic(fmt.Sprintf("create GCM cipher: %v", err))
	}
	return &ciphers{standard, approved}
}

// cipherSupport records which ciphers a peer understands, according to its heartbeats.
type cipherSupport uint8

const (
	ciphersUnknown cipherSupport = iota
	standardOnly                 // an older release, which has only ChaCha20-Poly1305
	bothCiphers                  // the peer has both ciphers and uses ChaCha20-Poly1305
	approvedOnly                 // the peer is in FIPS mode, or is responding to a node in FIPS mode
)

// bothCiphersMarker is the last byte of a heartbeat from a release that has both ciphers. Older releases read the end
// of a heartbeat in 8-byte units and ignore the extra byte.
const bothCiphersMarker = 1

// cipherSupportOf returns the ciphers that the sender of a heartbeat supports.
func cipherSupportOf(h header, heartbeat []byte) cipherSupport {
	switch {
	case h.approved:
		return approvedOnly
	case len(heartbeat) > 49 && (len(heartbeat)-49)%8 == 1:
		return bothCiphers
	}
	return standardOnly
}

// useApproved reports whether datagrams to the peer use the FIPS-approved cipher. fips is true if this host is in FIPS
// mode. An older release never gets that cipher, because it could not open the datagrams and would lose this node.
func (t cipherSupport) useApproved(fips bool) bool {
	return t == approvedOnly || fips && t != standardOnly
}
