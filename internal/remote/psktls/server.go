package psktls

import (
	"bytes"
	"crypto/hmac"
	"slices"
)

// serverChoice holds the parameters that the server selects from an authenticated ClientHello.
type serverChoice struct {
	hello    *clientHello
	suite    *cipherSuite
	pskIndex int
	group    *group
	share    []byte // the client's public key; nil if the client has to be asked for one
}

func (cfg *config) serverHandshake(c *Conn) error {
	suite, schedule, err := cfg.negotiateWithClient(c)
	if err != nil {
		return err
	}
	clientSecret, serverSecret := schedule.handshakeTraffic()
	c.out = newRecordCipher(suite, serverSecret)
	if err := c.setReadCipher(newRecordCipher(suite, clientSecret)); err != nil {
		return err
	}
	noExtensions := []byte{messageEncryptedExtensions, 0, 0, 2, 0, 0}
	schedule.add(noExtensions)
	if err := c.writeMessages(noExtensions, schedule.addFinished(serverSecret)); err != nil {
		return err
	}
	readSecret, writeSecret := schedule.applicationTraffic()
	c.out = newRecordCipher(suite, writeSecret)
	if err := c.readFinished(schedule, clientSecret); err != nil {
		return err
	}
	return c.setReadCipher(newRecordCipher(suite, readSecret))
}

// negotiateWithClient exchanges the hello messages, with at most one HelloRetryRequest.
func (cfg *config) negotiateWithClient(c *Conn) (*cipherSuite, *keySchedule, error) {
	choice, err := cfg.readClientHello(c, nil)
	if err != nil {
		return nil, nil, err
	}
	transcript, retried := choice.hello.raw, choice.share == nil
	if retried {
		if choice, transcript, err = cfg.requestRetry(c, choice); err != nil {
			return nil, nil, err
		}
	}
	private, err := cfg.generateKey(choice.group)
	if err != nil {
		return nil, nil, err
	}
	shared, err := sharedSecret(private, choice.share)
	if err != nil {
		return nil, nil, err
	}
	response := choice.marshalServerHello(cfg.random[:], private.PublicKey().Bytes())
	if err := c.writeMessages(response); err != nil {
		return nil, nil, err
	}
	if !retried {
		if err := c.writeChangeCipherSpec(choice.hello); err != nil {
			return nil, nil, err
		}
	}
	return choice.suite, newKeySchedule(choice.suite.hash, cfg.key, shared, slices.Concat(transcript, response)), nil
}

// requestRetry asks the client for a key share. It returns the choice from the second ClientHello, and the
// transcript including that message.
func (cfg *config) requestRetry(c *Conn, first *serverChoice) (*serverChoice, []byte, error) {
	request := first.marshalRetryRequest()
	if err := c.writeMessages(request); err != nil {
		return nil, nil, err
	}
	if err := c.writeChangeCipherSpec(first.hello); err != nil {
		return nil, nil, err
	}
	transcript := retryTranscript(first.suite.hash, first.hello.raw, request)
	narrowed := *cfg
	narrowed.suites, narrowed.groups = []*cipherSuite{first.suite}, []*group{first.group}
	second, err := narrowed.readClientHello(c, transcript)
	if err != nil {
		return nil, nil, err
	}
	if second.share == nil || !bytes.Equal(second.hello.sessionID, first.hello.sessionID) {
		return nil, nil, abort(alertIllegalParameter, "the second ClientHello does not match the HelloRetryRequest")
	}
	return second, append(transcript, second.hello.raw...), nil
}

// writeChangeCipherSpec sends change_cipher_spec after the server's first message if the client uses the middlebox
// compatibility mode, which it signals with a session ID (RFC 8446, appendix D.4).
func (c *Conn) writeChangeCipherSpec(hello *clientHello) error {
	if len(hello.sessionID) == 0 {
		return nil
	}
	return c.writeRecord(recordChangeCipherSpec, []byte{1})
}

// readClientHello reads a ClientHello, verifies its binder and selects the parameters. transcript holds the
// earlier messages. If the client does not have the key, the server performs no key exchange and sends only an alert.
func (cfg *config) readClientHello(c *Conn, transcript []byte) (*serverChoice, error) {
	message, err := c.readMessage()
	if err != nil {
		return nil, err
	}
	hello, err := parseClientHello(message)
	if err != nil {
		return nil, err
	}
	switch {
	case !slices.Contains(hello.versions, version13):
		return nil, abort(alertProtocolVersion, "the client does not offer TLS 1.3")
	case len(hello.psks) == 0:
		return nil, abort(alertHandshakeFailure, "the client does not offer a pre-shared key")
	case !slices.ContainsFunc(hello.psks, func(p pskOffer) bool { return p.identity == identity }):
		return nil, abort(alertUnknownPSKIdentity, "the client does not offer the key %q", identity)
	case !slices.Contains(hello.pskModes, pskWithDHE):
		return nil, abort(alertHandshakeFailure, "the client does not offer an ephemeral key exchange: "+
			"add +ECDHE-PSK to its PCMK_tls_priorities")
	}
	choice := &serverChoice{hello: hello}
	if !choice.selectSuite(cfg.suites) {
		return nil, abort(alertHandshakeFailure, "the client offers no usable cipher suite: allow AES-128-GCM or "+
			"CHACHA20-POLY1305 in its TLS policy (AES-256-GCM needs a key that is bound to SHA-384)")
	}
	want := pskBinder(choice.suite.hash, cfg.key, slices.Concat(transcript, hello.raw[:hello.bindersOffset]))
	if !hmac.Equal(hello.psks[choice.pskIndex].binder, want) {
		return nil, &abortError{alertDecryptError, ErrKey}
	}
	if !choice.selectGroup(cfg.groups) {
		return nil, abort(alertHandshakeFailure, "the client offers no usable group: allow P-256, P-384, P-521 or "+
			"X25519 in its TLS policy")
	}
	return choice, nil
}

// selectSuite selects the first suite that the client offers together with a matching binder.
// The protocol does not name the hash of a binder, so its size identifies the hash.
func (s *serverChoice) selectSuite(suites []*cipherSuite) bool {
	for _, suite := range suites {
		i := slices.IndexFunc(s.hello.psks, func(p pskOffer) bool {
			return p.identity == identity && len(p.binder) == suite.hash.Size()
		})
		if i >= 0 && slices.Contains(s.hello.suites, suite.id) {
			s.suite, s.pskIndex = suite, i
			return true
		}
	}
	return false
}

// selectGroup selects the first group for which the client sent a key share, or else the first that it supports.
func (s *serverChoice) selectGroup(groups []*group) bool {
	for _, g := range groups {
		if i := slices.IndexFunc(s.hello.shares, func(k keyShare) bool { return k.group == g.id }); i >= 0 {
			s.group, s.share = g, s.hello.shares[i].public
			return true
		}
		if s.group == nil && slices.Contains(s.hello.groups, g.id) {
			s.group = g
		}
	}
	return s.group != nil
}
