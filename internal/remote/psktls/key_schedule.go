package psktls

import (
	"crypto"
	"crypto/hmac"
	"slices"
)

// This file implements the key schedule of RFC 8446, section 7.1.

func digest(hash crypto.Hash, data []byte) []byte {
	h := hash.New()
	h.Write(data)
	return h.Sum(nil)
}

// mac returns the HMAC of data. HKDF-Extract is the same function, with the salt as the key.
func mac(hash crypto.Hash, key, data []byte) []byte {
	h := hmac.New(hash.New, key)
	h.Write(data)
	return h.Sum(nil)
}

// expandLabel is HKDF-Expand-Label. size must not exceed the size of the hash.
func expandLabel(hash crypto.Hash, secret []byte, label string, context []byte, size int) []byte {
	label = "tls13 " + label
	info := slices.Concat([]byte{0, byte(size), byte(len(label))}, []byte(label), []byte{byte(len(context))}, context)
	return mac(hash, secret, append(info, 1))[:size]
}

func deriveSecret(hash crypto.Hash, secret []byte, label string, transcript []byte) []byte {
	return expandLabel(hash, secret, label, digest(hash, transcript), hash.Size())
}

func earlySecret(hash crypto.Hash, key []byte) []byte {
	return mac(hash, make([]byte, hash.Size()), key)
}

// nextSecret returns the secret of the next stage of the key schedule.
func nextSecret(hash crypto.Hash, secret, input []byte) []byte {
	return mac(hash, deriveSecret(hash, secret, "derived", nil), input)
}

// finishedMAC returns the MAC of a Finished message. It proves that the sender knows secret and has seen the same
// transcript.
func finishedMAC(hash crypto.Hash, secret, transcript []byte) []byte {
	return mac(hash, expandLabel(hash, secret, "finished", nil, hash.Size()), digest(hash, transcript))
}

// pskBinder returns the PSK binder, which proves that a client has the key. transcript ends before the ClientHello's
// list of binders.
func pskBinder(hash crypto.Hash, key, transcript []byte) []byte {
	return finishedMAC(hash, deriveSecret(hash, earlySecret(hash, key), "ext binder", nil), transcript)
}

// retryTranscript returns the transcript after a HelloRetryRequest, in which the first ClientHello is
// replaced by its hash (section 4.4.1).
func retryTranscript(hash crypto.Hash, firstHello, retryRequest []byte) []byte {
	return slices.Concat([]byte{messageHash, 0, 0, byte(hash.Size())}, digest(hash, firstHello), retryRequest)
}

// keySchedule is the state of a handshake after the ServerHello.
type keySchedule struct {
	hash            crypto.Hash
	transcript      []byte // all handshake messages so far
	handshakeSecret []byte
}

func newKeySchedule(hash crypto.Hash, key, sharedSecret, transcript []byte) *keySchedule {
	return &keySchedule{hash, transcript, nextSecret(hash, earlySecret(hash, key), sharedSecret)}
}

func (k *keySchedule) add(message []byte) { k.transcript = append(k.transcript, message...) }

// handshakeTraffic returns the handshake traffic secrets. The transcript must end with the ServerHello.
func (k *keySchedule) handshakeTraffic() (client, server []byte) {
	return deriveSecret(k.hash, k.handshakeSecret, "c hs traffic", k.transcript),
		deriveSecret(k.hash, k.handshakeSecret, "s hs traffic", k.transcript)
}

// applicationTraffic returns the application traffic secrets. The transcript must end with the server's Finished.
func (k *keySchedule) applicationTraffic() (client, server []byte) {
	master := nextSecret(k.hash, k.handshakeSecret, make([]byte, k.hash.Size()))
	return deriveSecret(k.hash, master, "c ap traffic", k.transcript),
		deriveSecret(k.hash, master, "s ap traffic", k.transcript)
}

// addFinished appends the Finished message of the side that owns secret to the transcript, and returns it.
func (k *keySchedule) addFinished(secret []byte) []byte {
	message := append([]byte{messageFinished, 0, 0, byte(k.hash.Size())}, finishedMAC(k.hash, secret, k.transcript)...)
	k.add(message)
	return message
}
