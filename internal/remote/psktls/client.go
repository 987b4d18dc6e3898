package psktls

import (
	"crypto"
	"crypto/ecdh"
	"slices"
)

// clientOffer is the content of the client's latest ClientHello.
type clientOffer struct {
	*config
	group   *group // of the key share
	private *ecdh.PrivateKey
	cookie  []byte // from a HelloRetryRequest
	// hashes lists the hash function of each PSK entry in the ClientHello. A binder is tied to one hash, so the same
	// identity is offered once for each hash that the cipher suites use.
	hashes []crypto.Hash
}

func (cfg *config) clientHandshake(c *Conn) error {
	suite, schedule, err := cfg.negotiateWithServer(c)
	if err != nil {
		return err
	}
	clientSecret, serverSecret := schedule.handshakeTraffic()
	c.out = newRecordCipher(suite, clientSecret)
	if err := c.setReadCipher(newRecordCipher(suite, serverSecret)); err != nil {
		return err
	}
	extensions, err := c.readMessage()
	if err != nil {
		return err
	}
	if err := checkEncryptedExtensions(extensions); err != nil {
		return err
	}
	schedule.add(extensions)
	if err := c.readFinished(schedule, serverSecret); err != nil {
		return err
	}
	writeSecret, readSecret := schedule.applicationTraffic()
	if err := c.setReadCipher(newRecordCipher(suite, readSecret)); err != nil {
		return err
	}
	err = c.writeMessages(schedule.addFinished(clientSecret))
	c.out = newRecordCipher(suite, writeSecret)
	return err
}

// negotiateWithServer exchanges the hello messages, with at most one HelloRetryRequest.
func (cfg *config) negotiateWithServer(c *Conn) (*cipherSuite, *keySchedule, error) {
	offer := &clientOffer{config: cfg}
	for _, suite := range cfg.suites {
		if !slices.Contains(offer.hashes, suite.hash) {
			offer.hashes = append(offer.hashes, suite.hash)
		}
	}
	if err := offer.useGroup(cfg.groups[0]); err != nil {
		return nil, nil, err
	}
	transcript := offer.marshal(nil)
	hello, suite, err := offer.exchange(c, transcript)
	if err != nil {
		return nil, nil, err
	}
	if hello.retry {
		if err := offer.applyRetry(hello, suite); err != nil {
			return nil, nil, err
		}
		transcript = retryTranscript(suite.hash, transcript, hello.raw)
		second := offer.marshal(transcript)
		transcript = append(transcript, second...)
		if hello, _, err = offer.exchange(c, second); err != nil {
			return nil, nil, err
		}
		if hello.retry {
			return nil, nil, abort(alertUnexpectedMessage, "the server sent a second HelloRetryRequest")
		}
		if hello.suite != suite.id {
			return nil, nil, abort(alertIllegalParameter, "the server changed the cipher suite after its HelloRetryRequest")
		}
	}
	shared, err := offer.complete(hello, suite)
	if err != nil {
		return nil, nil, err
	}
	return suite, newKeySchedule(suite.hash, cfg.key, shared, append(transcript, hello.raw...)), nil
}

// useGroup selects the key exchange group g and generates a key share for it.
func (o *clientOffer) useGroup(g *group) (err error) {
	o.group = g
	o.private, err = o.generateKey(g)
	return err
}

// exchange sends a ClientHello, and returns the server's response and the cipher suite that it selects.
func (o *clientOffer) exchange(c *Conn, message []byte) (*serverHello, *cipherSuite, error) {
	if err := c.writeMessages(message); err != nil {
		return nil, nil, err
	}
	response, err := c.readMessage()
	if err != nil {
		return nil, nil, err
	}
	hello, err := parseServerHello(response)
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(o.suites, func(s *cipherSuite) bool { return s.id == hello.suite })
	if i < 0 || len(hello.sessionID) > 0 {
		return nil, nil, abort(alertIllegalParameter, "the server selected a cipher suite or session that was not offered")
	}
	return hello, o.suites[i], nil
}

// applyRetry changes the offer as a HelloRetryRequest demands (RFC 8446, section 4.1.4).
func (o *clientOffer) applyRetry(request *serverHello, suite *cipherSuite) error {
	o.cookie, o.hashes = request.cookie, []crypto.Hash{suite.hash}
	if request.share == nil {
		if request.cookie == nil {
			return abort(alertIllegalParameter, "the server sent a HelloRetryRequest that requests no change")
		}
		return nil
	}
	i := slices.IndexFunc(o.groups, func(g *group) bool { return g.id == request.share.group })
	if i < 0 || o.groups[i] == o.group {
		return abort(alertIllegalParameter, "the server requested an invalid key share for group %d", request.share.group)
	}
	return o.useGroup(o.groups[i])
}

// complete checks that a ServerHello accepts the key and the key share, and returns the shared secret.
func (o *clientOffer) complete(hello *serverHello, suite *cipherSuite) ([]byte, error) {
	switch {
	case hello.pskIndex < 0:
		return nil, abort(alertHandshakeFailure, "the server did not accept the pre-shared key")
	case hello.pskIndex != slices.Index(o.hashes, suite.hash):
		return nil, abort(alertIllegalParameter, "the server selected a pre-shared key that does not match its cipher suite")
	case hello.share == nil || hello.share.group != o.group.id:
		return nil, abort(alertIllegalParameter, "the server sent no key share for the offered group")
	}
	return sharedSecret(o.private, hello.share.public)
}
