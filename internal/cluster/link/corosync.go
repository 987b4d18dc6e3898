package link

import (
	"bytes"
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"hash"
	"net/netip"
	"slices"
	"time"
)

// This file recognizes the packets of a peer that runs Corosync instead of gpcs. DESIGN.md lists what Corosync sends, and
// the assumptions behind each check.

// Corosync reports that a packet of Corosync has arrived from a peer's address.
type Corosync struct{ ID uint32 }

func (Corosync) event() {}

// corosyncEventInterval limits the rate of Corosync events for one peer.
const corosyncEventInterval = 100 * time.Millisecond

// The parts of the packet formats that identify Corosync.
const (
	knetPing     = 0x81 // second byte of a ping; the sender's ID follows
	knetPingSize = 26
	knetSaltSize = 16

	totemMagic   = 0xC070 // in the sender's byte order
	totemVersion = 3
)

// corosync2Prefix begins every packet of Corosync 2.3 and 2.4, with or without encryption.
var corosync2Prefix = []byte{0xFE, 0xFE, 0, 0}

// knetHashes lists the values of crypto_hash. The first three are allowed in FIPS mode.
var knetHashes = []struct {
	size int
	new  func() hash.Hash
}{{sha256.Size, sha256.New}, {sha512.Size384, sha512.New384}, {sha512.Size, sha512.New}, {sha1.Size, sha1.New}, {md5.Size, md5.New}}

// hasCorosyncHeader reports whether b begins with a readable header of the Corosync on the given node.
func hasCorosyncHeader(b []byte, id uint32) bool {
	if len(b) < 13 {
		return false
	}
	isTotem := func(order binary.ByteOrder) bool {
		return order.Uint16(b) == totemMagic && b[2] == totemVersion && order.Uint32(b[5:]) == id
	}
	isPing := len(b) >= knetPingSize && b[1] == knetPing && uint32(binary.BigEndian.Uint16(b[2:])) == id
	return isPing || isTotem(binary.LittleEndian) || isTotem(binary.BigEndian) || bytes.HasPrefix(b, corosync2Prefix)
}

// sealedPingHash returns the index in knetHashes of the hash with which an encrypted ping has the given size, or -1.
// The ciphertext is padded in CBC mode, and is not in CTR mode.
func sealedPingHash(size int) int {
	for i, h := range knetHashes {
		if text := size - knetSaltSize - h.size; text == 32 || text == knetPingSize {
			return i
		}
	}
	return -1
}

// isSignedPing reports whether b is an encrypted ping that ends with an HMAC under the cluster key.
func isSignedPing(b, authkey []byte, fips bool) bool {
	i := sealedPingHash(len(b))
	if i < 0 || fips && i >= 3 {
		return false
	}
	mac, end := hmac.New(knetHashes[i].new, authkey), len(b)-knetHashes[i].size
	mac.Write(b[:end])
	return hmac.Equal(mac.Sum(nil), b[end:])
}

// corosyncSender returns the peer whose Corosync has sent a datagram to the given local port, or nil. If verify is
// false, it skips the check of the HMAC, and does not allocate.
func (m *Mesh) corosyncSender(b []byte, from netip.AddrPort, port int, verify bool) *peer {
	table := m.tunnel.table.Load()
	p := table.byAddress[plainAddr(from.Addr())]
	switch {
	case p == nil || len(b) < 5 || binary.BigEndian.Uint32(b[1:]) == p.ID: // gpcs names the sender there, whatever its key
		return nil
	case hasCorosyncHeader(b, p.ID), verify && isSignedPing(b, table.authkey, m.opt.FIPS):
	case !p.spokeGpcs.Load() && int(from.Port()) == port && sealedPingHash(len(b)) >= 0: // Corosync may have another key
	default:
		return nil
	}
	now := int64(m.now())
	if last := p.corosyncAt.Load(); last != 0 && now-last < int64(corosyncEventInterval) {
		return nil
	}
	p.corosyncAt.Store(now)
	return p
}

func plainAddr(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// groupFor returns the address to which the udp transport of Corosync sends on a node with the given address.
func groupFor(groups []netip.Addr, own netip.Addr) (netip.Addr, bool) {
	if i := slices.IndexFunc(groups, func(g netip.Addr) bool { return g.Is4() == own.Is4() }); i >= 0 {
		return groups[i], true
	}
	return netip.Addr{}, false
}
