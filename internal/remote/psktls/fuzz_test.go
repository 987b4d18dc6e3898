package psktls

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"net"
	"slices"
	"testing"

	"gpcs/test/testutil/fuzztest"
)

const sessionData = "application data"

// session is a recorded connection between a client and a server that both use fixed random values.
type session struct {
	client, server         *config
	fromClient, fromServer []byte
	clientSecret           []byte // for application data
}

// recordSessions records connections with each suite, with and without a HelloRetryRequest.
func recordSessions(f *testing.F) []*session {
	sessions := []*session{
		{client: fixedConfig(0, clientSuites, groups...), server: fixedConfig(0x40, serverSuites, groups...)},
		{client: fixedConfig(0, clientSuites, groups...), server: fixedConfig(0x40, []*cipherSuite{chaCha20}, x25519)},
		{client: fixedConfig(0, []*cipherSuite{aes128GCM}, x25519, p256), server: fixedConfig(0x40, serverSuites, p256)},
	}
	// run feeds the peer's output so far to a client or server, and returns the bytes that it sends in response.
	run := func(side func(net.Conn) (*Conn, error), input []byte) (*Conn, []byte) {
		p := replay(input)
		c, err := side(p)
		if err == nil {
			_, _ = io.WriteString(c, sessionData)
			_ = c.Close()
		}
		return c, p.out.Bytes()
	}
	for _, s := range sessions {
		var client, server *Conn
		for range 3 { // ClientHello, second ClientHello, Finished
			client, s.fromClient = run(s.client.client, s.fromServer)
			server, s.fromServer = run(s.server.server, s.fromClient)
		}
		if client == nil || server == nil {
			f.Fatal("the recorded handshake did not complete")
		}
		s.clientSecret = client.out.secret
	}
	return sessions
}

// checkOnlyGenuine checks that fuzzed input cannot forge a connection. An established connection must have the secret
// of a recorded session and deliver only the recorded data.
func checkOnlyGenuine(t *testing.T, sessions []*session, c *Conn, clientSecret []byte) {
	if !slices.ContainsFunc(sessions, func(s *session) bool { return bytes.Equal(clientSecret, s.clientSecret) }) {
		t.Fatal("a modified handshake was accepted")
	}
	data, err := io.ReadAll(c)
	if len(data) > 0 && string(data) != sessionData || len(data) == 0 && err == nil {
		t.Fatalf("ReadAll() = %q, %v, want %q or an error", data, err, sessionData)
	}
}

func withOtherKey(cfg *config) *config {
	other := *cfg
	other.key = []byte("another key")
	return &other
}

// signFirstHello returns input with valid binders in its first ClientHello, so that the fuzzer
// reaches the code behind the binder check.
func signFirstHello(input []byte) []byte {
	p := replay(input)
	message, err := (&Conn{Conn: p}).readMessage()
	if err != nil {
		return input
	}
	hello, err := parseClientHello(message)
	if err != nil {
		return input
	}
	for _, psk := range hello.psks[:min(len(hello.psks), 2)] {
		for _, suite := range []*cipherSuite{aes128GCM, aes256GCM} {
			if len(psk.binder) == suite.hash.Size() {
				copy(psk.binder, pskBinder(suite.hash, key, message[:hello.bindersOffset]))
			}
		}
	}
	return append(plainRecord(message), p.in.Bytes()...)
}

func FuzzServer(f *testing.F) {
	sessions := recordSessions(f)
	for i, s := range sessions {
		f.Add(uint8(i), false, s.fromClient)
		f.Add(uint8(i), true, s.fromClient)
	}
	f.Add(uint8(0), false, []byte("GET / HTTP/1.1\r\n\r\n"))
	f.Add(uint8(0), false, []byte("\x14\x03\x03\x00\x01\x01\x16\x03\x01\x00\x04\x01\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, index uint8, sign bool, input []byte) {
		s := sessions[int(index)%len(sessions)]
		if sign {
			input = signFirstHello(input)
		}
		conn := replay(input)
		var err error
		fuzztest.LimitAllocation(t, len(input), func() { _, err = withOtherKey(s.server).server(conn) })
		if sent := conn.out.Bytes(); err == nil || len(sent) > 0 && (sent[0] != recordAlert || len(sent) != headerSize+2) {
			t.Fatalf("a server with another key returned %v and sent %x, want an error and at most an alert", err, sent)
		}
		if c, err := s.server.server(replay(input)); err == nil {
			checkOnlyGenuine(t, sessions, c, c.in.secret)
		}
	})
}

func FuzzClient(f *testing.F) {
	sessions := recordSessions(f)
	for i, s := range sessions {
		f.Add(uint8(i), false, s.fromServer)
		f.Add(uint8(i), true, s.fromServer)
	}
	f.Add(uint8(0), false, plainRecord(retryRequest(aes256GCM, p384, "cookie")))
	f.Add(uint8(0), false, []byte("\x15\x03\x03\x00\x02\x02\x28"))
	f.Fuzz(func(t *testing.T, index uint8, otherKey bool, input []byte) {
		s := sessions[int(index)%len(sessions)]
		cfg := s.client
		if otherKey {
			cfg = withOtherKey(cfg)
		}
		var c *Conn
		var err error
		fuzztest.LimitAllocation(t, len(input), func() { c, err = cfg.client(replay(input)) })
		if err == nil && otherKey {
			t.Fatal("a client with another key completed the handshake")
		}
		if err == nil {
			checkOnlyGenuine(t, sessions, c, c.out.secret)
		}
	})
}

// FuzzRecords sends arbitrary records from a peer that has the traffic key. The script is a sequence of
// content type, length and payload. Type 0xff sends the payload as a forged record.
func FuzzRecords(f *testing.F) {
	f.Add([]byte("\x17\x02ab\x17\x00\x17\x01c\x15\x02\x01\x00"))
	f.Add([]byte("\x16\x05\x18\x00\x00\x01\x01\x17\x02ab"))
	f.Add([]byte("\x16\x02\x04\x00\x16\x04\x00\x02ab\x17\x01c"))
	f.Add([]byte("\x16\x02\x04\x00\x17\x01c"))
	f.Add([]byte("\x17\x01a\xff\x01b\x17\x01c"))
	f.Add([]byte("\x16\x06\x08\x00\x00\x02\x00\x00"))
	f.Fuzz(func(t *testing.T, script []byte) {
		sender, p := newRecordCipher(aes128GCM, count(0)), replay()
		var genuine []byte // application data before the first forged record
		for forged := false; len(script) >= 2; {
			kind, payload := max(script[0], 1), script[2:min(len(script), 2+int(script[1]))]
			script = script[2+len(payload):]
			record := sender.seal(kind, payload)
			switch {
			case kind == 0xff:
				record[len(record)-1] ^= 1
				forged = true
			case kind == recordData && !forged:
				genuine = append(genuine, payload...)
			case kind == recordHandshake && len(payload) == 5 && payload[0] == messageKeyUpdate:
				sender = sender.updated()
			case kind == recordHandshake && len(payload) >= 4:
				_ = checkEncryptedExtensions(payload) // EncryptedExtensions is sent encrypted, so FuzzClient cannot reach this parser
			}
			p.in.Write(record)
		}
		c := &Conn{Conn: p, in: newRecordCipher(aes128GCM, count(0)), out: newRecordCipher(aes128GCM, count(1)), established: true}
		data, err := io.ReadAll(c)
		if !bytes.HasPrefix(genuine, data) {
			t.Fatalf("ReadAll() = %q, want a prefix of %q", data, genuine)
		}
		if n, again := c.Read(make([]byte, 1)); n != 0 || !errors.Is(again, cmp.Or(err, io.EOF)) {
			t.Fatalf("Read() after %v = %d, %v, want the same error", err, n, again)
		}
	})
}
