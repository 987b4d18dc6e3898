package ipmi

import (
	"bytes"
	"crypto/aes"
	"encoding/binary"

	"github.com/bougou/go-ipmi/pkg/crypto"
	"github.com/bougou/go-ipmi/pkg/protocol"
	"github.com/bougou/go-ipmi/pkg/types"
)

// session converts between IPMI messages and the packets of a session (13.6).
type session interface {
	// wrap returns the packet for a message. Each call uses a new session sequence number.
	wrap(message []byte) ([]byte, error)
	// unwrap returns the message in a packet. It returns false if the packet is malformed or not part of the session.
	unwrap(packet []byte) ([]byte, bool)
}

// rmcpHeader starts every packet. The session header follows, and begins with the authentication type.
const rmcpHeader = "\x06\x00\xff\x07"

// session15 is an IPMI 1.5 session. The zero value frames the messages outside a session.
type session15 struct {
	authType types.AuthType
	password string
	id       uint32
	// nextSeq is the sequence number of the next packet. It is 0 until the session is active, and then never 0.
	nextSeq uint32
}

func (s *session15) wrap(message []byte) ([]byte, error) {
	packet := append([]byte(rmcpHeader), byte(s.authType))
	packet = binary.LittleEndian.AppendUint32(packet, s.nextSeq)
	packet = binary.LittleEndian.AppendUint32(packet, s.id)
	packet = append(packet, crypto.AuthCodeMultiSession(s.authType, []byte(s.password), s.id, s.nextSeq, message)...)
	if s.nextSeq != 0 {
		s.nextSeq = max(s.nextSeq+1, 1) // skips 0 when it wraps around
	}
	packet = append(packet, byte(len(message)))
	return append(packet, message...), nil
}

func (s *session15) unwrap(packet []byte) ([]byte, bool) {
	const authCodeSize = 16
	lengthAt := len(rmcpHeader) + 1 + 4 + 4 // after the authentication type, the sequence number and the session ID
	if len(packet) <= lengthAt {
		return nil, false
	}
	switch types.AuthType(packet[len(rmcpHeader)]) {
	case types.AuthTypeNone:
	case types.AuthTypeRMCPPlus: // some BMCs use this format for the response that precedes the login
		id, _, kind, _, message, ok := protocol.ParseRMCPPlusHeader(packet)
		precedesLogin := id == 0 && s.id == 0
		return message, ok && precedesLogin && types.PayloadType(kind) == types.PayloadTypeIPMI
	default:
		lengthAt += authCodeSize
	}
	if len(packet) <= lengthAt {
		return nil, false
	}
	length := int(packet[lengthAt])
	rest := packet[lengthAt+1:]
	if len(rest) < length {
		return nil, false
	}
	return rest[:length], true
}

// Flags in the payload type of an IPMI 2.0 packet.
const (
	flagEncrypted     = 0x80
	flagAuthenticated = 0x40
)

// session20 is an IPMI 2.0 session.
type session20 struct {
	suite      types.CipherSuiteID
	auth       types.AuthAlg
	integrity  types.IntegrityAlg
	encryption types.CryptAlg
	password   string
	k1, k2     []byte // keys for integrity and encryption
	// Packets to the BMC carry bmcID, and packets from the BMC carry consoleID.
	bmcID, consoleID uint32
	lastSeq          uint32
}

// newSession20 returns a session without IDs and keys. It returns false if the suite is unknown or uses xRC4, which
// ipmitool does not support either.
func newSession20(suite types.CipherSuiteID, password string) (*session20, bool) {
	auth, integrity, encryption, ok := types.GetCipherSuiteAlgorithms(suite)
	supportsEncryption := encryption == types.CryptAlg_None || encryption == types.CryptAlg_AES_CBC_128
	if !ok || !supportsEncryption {
		return nil, false
	}
	return &session20{suite: suite, auth: auth, integrity: integrity, encryption: encryption, password: password}, true
}

func (s *session20) wrap(message []byte) (packet []byte, err error) {
	var flags uint8
	if s.encryption != types.CryptAlg_None {
		flags |= flagEncrypted
		message, err = crypto.EncryptAESPayload(message, s.k2, crypto.RandomBytes(aes.BlockSize))
		if err != nil {
			return nil, err
		}
	}
	if s.integrity != types.IntegrityAlg_None {
		flags |= flagAuthenticated
	}
	s.lastSeq++
	packet = protocol.BuildRMCPPlusPacket(uint8(types.PayloadTypeIPMI), flags, s.bmcID, s.lastSeq, message)
	if s.integrity == types.IntegrityAlg_None {
		return packet, nil
	}
	const nextHeader = 0x07
	padding := -(len(packet) + 2) & 3 // with the pad length and nextHeader, to a multiple of 4 bytes
	packet = append(packet, bytes.Repeat([]byte{0xff}, padding)...)
	packet = append(packet, byte(padding), nextHeader)
	code, err := s.authCode(packet)
	return append(packet, code...), err
}

// authCode returns the integrity code for a packet that does not have one yet.
func (s *session20) authCode(packet []byte) ([]byte, error) {
	return crypto.SessionIntegrityAuthCode(s.integrity, packet[len(rmcpHeader):], s.k1, s.password)
}

func (s *session20) unwrap(packet []byte) ([]byte, bool) {
	id, _, kind, flags, message, ok := protocol.ParseRMCPPlusHeader(packet)
	isMessageOfSession := ok && id == s.consoleID && types.PayloadType(kind) == types.PayloadTypeIPMI
	if !isMessageOfSession || !s.isAuthentic(packet) {
		return nil, false
	}
	if flags&flagEncrypted == 0 {
		return message, true
	}
	if len(message)%aes.BlockSize != 0 { // the library panics on a partial block
		return nil, false
	}
	message, err := crypto.DecryptAESPayload(message, s.k2)
	return message, err == nil
}

// isAuthentic reports whether a packet ends with the right integrity code.
func (s *session20) isAuthentic(packet []byte) bool {
	size := 16 // of the integrity code, in bytes
	switch s.integrity {
	case types.IntegrityAlg_None:
		return true
	case types.IntegrityAlg_HMAC_SHA1_96:
		size = 12
	}
	end := len(packet) - size
	if end < len(rmcpHeader) {
		return false
	}
	code, err := s.authCode(packet[:end])
	return err == nil && crypto.Equal(code, packet[end:])
}
