package psktls

import (
	"slices"

	"golang.org/x/crypto/cryptobyte"
)

// identity is the only PSK identity that Pacemaker uses.
const identity = "lrmd"

// Handshake message types.
const (
	messageClientHello         = 1
	messageServerHello         = 2
	messageNewSessionTicket    = 4
	messageEncryptedExtensions = 8
	messageFinished            = 20
	messageKeyUpdate           = 24
	messageHash                = 254
)

// Extension types.
const (
	extensionSupportedGroups   = 10
	extensionPreSharedKey      = 41
	extensionSupportedVersions = 43
	extensionCookie            = 44
	extensionPSKModes          = 45
	extensionKeyShare          = 51
)

const (
	version12    = 0x0303
	version13    = 0x0304
	pskWithDHE   = 1 // psk_dhe_ke
	maxSessionID = 32
)

type builder = cryptobyte.Builder

// keyShare is an ephemeral public key. In a HelloRetryRequest it has only the group.
type keyShare struct {
	group  uint16
	public []byte
}

func (k keyShare) marshal(b *builder) {
	b.AddUint16(k.group)
	addBytes16(b, k.public)
}

func (k *keyShare) parse(s *cryptobyte.String) bool {
	return s.ReadUint16(&k.group) && s.ReadUint16LengthPrefixed((*cryptobyte.String)(&k.public)) && len(k.public) > 0
}

// marshalMessage returns a handshake message, including its header.
func marshalMessage(kind byte, body func(*builder)) []byte {
	var b builder
	b.AddUint8(kind)
	b.AddUint24LengthPrefixed(body)
	return b.BytesOrPanic() // fields from the peer are shorter than maxMessage, so every length fits
}

func addBytes8(b *builder, data []byte) {
	b.AddUint8LengthPrefixed(func(b *builder) { b.AddBytes(data) })
}

func addBytes16(b *builder, data []byte) {
	b.AddUint16LengthPrefixed(func(b *builder) { b.AddBytes(data) })
}

func addExtension(b *builder, kind uint16, body func(*builder)) {
	b.AddUint16(kind)
	b.AddUint16LengthPrefixed(body)
}

// helloStart holds the fields at the start of both hello messages.
type helloStart struct {
	raw       []byte // the whole message
	random    []byte
	sessionID []byte
}

// parse parses the common fields of a hello message that readMessage returned, and returns the remaining bytes.
func (h *helloStart) parse(message []byte, kind byte) (rest cryptobyte.String, err error) {
	if message[0] != kind {
		return nil, abort(alertUnexpectedMessage, "unexpected TLS handshake message of type %d", message[0])
	}
	h.raw, rest = message, message[4:]
	if !rest.Skip(2) || !rest.ReadBytes(&h.random, 32) ||
		!rest.ReadUint8LengthPrefixed((*cryptobyte.String)(&h.sessionID)) || len(h.sessionID) > maxSessionID {
		return nil, malformed("hello message")
	}
	return rest, nil
}

// extension is an extension whose body has not been parsed.
type extension struct {
	kind uint16
	body cryptobyte.String
}

// parseExtensions parses the list of extensions that ends a message. Before TLS 1.3 the list is optional.
func parseExtensions(s cryptobyte.String) ([]extension, error) {
	var list cryptobyte.String
	if !s.Empty() && (!s.ReadUint16LengthPrefixed(&list) || !s.Empty()) {
		return nil, malformed("extension list")
	}
	var extensions []extension
	seen := map[uint16]bool{}
	for !list.Empty() {
		var e extension
		if !list.ReadUint16(&e.kind) || !list.ReadUint16LengthPrefixed(&e.body) || seen[e.kind] {
			return nil, malformed("extension list")
		}
		seen[e.kind] = true
		extensions = append(extensions, e)
	}
	return extensions, nil
}

// checkEncryptedExtensions checks the server's EncryptedExtensions message. Of the extensions that
// the client sends, only supported_groups may be answered there, and it is informational.
func checkEncryptedExtensions(message []byte) error {
	if message[0] != messageEncryptedExtensions {
		return abort(alertUnexpectedMessage, "unexpected TLS handshake message of type %d", message[0])
	}
	extensions, err := parseExtensions(message[4:])
	if slices.ContainsFunc(extensions, func(e extension) bool { return e.kind != extensionSupportedGroups }) {
		return abort(alertUnsupportedExtension, "the server sent a TLS extension that was not offered")
	}
	return err
}

func malformed(what string) error { return abort(alertDecodeError, "malformed TLS %s", what) }
