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
