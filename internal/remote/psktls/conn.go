package psktls

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// maxMessage is the maximum size of a handshake message in bytes.
	maxMessage = 1 << 14
	// maxChangeCipherSpecs is the number of change_cipher_spec records that a handshake ignores.
	// A peer sends one, or one for each of its hello messages.
	maxChangeCipherSpecs = 2
	// closeTimeout is the maximum time that Close waits for a peer that does not read.
	closeTimeout = time.Second
)

// Conn is a secured connection. One goroutine may read while others write.
type Conn struct {
	net.Conn

	in                *recordCipher // nil until the handshake has keys
	unread            []byte        // application data that Read has not returned yet
	pending           []byte        // handshake bytes that readMessage has not returned yet
	changeCipherSpecs int           // records ignored so far
	established       bool
	readErr           error

	mu  sync.Mutex
	out *recordCipher // guarded by mu; nil until the handshake has keys
}

// readRecord returns the content type and payload of the next record.
func (c *Conn) readRecord() (kind byte, payload []byte, err error) {
	for {
		header := make([]byte, headerSize)
		if err := c.readFull(header); err != nil {
			return 0, nil, err
		}
		kind, size := header[0], int(binary.BigEndian.Uint16(header[3:]))
		if kind < recordChangeCipherSpec || kind > recordData {
			return 0, nil, abort(alertUnexpectedMessage, "the peer does not use TLS")
		}
		if size > maxCiphertext {
			return 0, nil, abort(alertRecordOverflow, "TLS record is too long")
		}
		body := make([]byte, size)
		if err := c.readFull(body); err != nil {
			return 0, nil, err
		}
		switch {
		case kind == recordChangeCipherSpec && !c.established:
			if c.changeCipherSpecs++; c.changeCipherSpecs > maxChangeCipherSpecs || string(body) != "\x01" {
				return 0, nil, unexpectedRecord(kind, body)
			}
		case c.in == nil:
			return kind, body, nil
		case kind != recordData:
			return 0, nil, abort(alertUnexpectedMessage, "unencrypted TLS record of type %d", kind)
		default:
			return c.in.open(header, body)
		}
	}
}

// readFull reads exactly len(p) bytes. It never returns io.EOF, because only close_notify ends a connection cleanly.
func (c *Conn) readFull(p []byte) error {
	_, err := io.ReadFull(c.Conn, p)
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// readMessage returns the next handshake message, including its header.
func (c *Conn) readMessage() ([]byte, error) {
	for {
		if p := c.pending; len(p) >= 4 {
			size := 4 + int(p[1])<<16 + int(p[2])<<8 + int(p[3])
			if size > maxMessage {
				return nil, abort(alertIllegalParameter, "TLS handshake message is too long")
			}
			if len(p) >= size {
				c.pending = p[size:]
				return p[:size:size], nil
			}
		}
		kind, payload, err := c.readRecord()
		if err != nil {
			return nil, err
		}
		if kind != recordHandshake || len(payload) == 0 {
			return nil, unexpectedRecord(kind, payload)
		}
		c.pending = append(c.pending, payload...)
	}
}

// setReadCipher changes the key for incoming records. Handshake bytes must not span a key change.
func (c *Conn) setReadCipher(r *recordCipher) error {
	if len(c.pending) > 0 {
		return abort(alertUnexpectedMessage, "unexpected TLS handshake data before a key change")
	}
	c.in = r
	return nil
}

// Read reads application data. It returns io.EOF if the peer closed the connection cleanly.
// After any error, including a timeout, all further reads fail, because a record may have been lost.
func (c *Conn) Read(p []byte) (int, error) {
	for len(c.unread) == 0 && c.readErr == nil {
		c.readErr = c.receive()
	}
	if c.readErr != nil {
		return 0, c.readErr
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// receive processes the next record of an established connection.
func (c *Conn) receive() error {
	kind, payload, err := c.readRecord()
	switch {
	case err != nil:
		return err
	case kind == recordData:
		c.unread = payload
		return nil
	case kind != recordHandshake || len(payload) == 0:
		return unexpectedRecord(kind, payload)
	}
	for c.pending = payload; len(c.pending) > 0; {
		if err := c.receivePostHandshake(); err != nil {
			return err
		}
	}
	return nil
}

// Values of a KeyUpdate message.
const (
	updateNotRequested = 0
	updateRequested    = 1
)

// receivePostHandshake processes one handshake message of an established connection.
func (c *Conn) receivePostHandshake() error {
	m, err := c.readMessage()
	switch {
	case err != nil:
		return err
	case m[0] == messageNewSessionTicket: // sessions are never resumed
		return nil
	case m[0] != messageKeyUpdate || len(m) != 5 || m[4] > updateRequested:
		return abort(alertUnexpectedMessage, "unexpected TLS handshake message of type %d", m[0])
	}
	if err := c.setReadCipher(c.in.updated()); err != nil || m[4] == updateNotRequested {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.updateKeyLocked(updateNotRequested)
}

// updateKeyLocked sends a KeyUpdate and changes the key for outgoing records.
func (c *Conn) updateKeyLocked(request byte) error {
	err := c.writeRecord(recordHandshake, []byte{messageKeyUpdate, 0, 0, 1, request})
	c.out = c.out.updated()
	return err
}

// Write writes application data. A record never contains data from two calls.
func (c *Conn) Write(p []byte) (n int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for payload := range slices.Chunk(p, maxPlaintext) {
		if c.out.sequence >= maxRecordsPerKey {
			if err := c.updateKeyLocked(updateNotRequested); err != nil {
				return n, err
			}
		}
		if err := c.writeRecord(recordData, payload); err != nil {
			return n, err
		}
		n += len(payload)
	}
	return n, nil
}

// writeMessages sends handshake messages during the handshake.
func (c *Conn) writeMessages(messages ...[]byte) error {
	for payload := range slices.Chunk(slices.Concat(messages...), maxPlaintext) {
		if err := c.writeRecord(recordHandshake, payload); err != nil {
			return err
		}
	}
	return nil
}

// writeRecord sends one record. After the handshake, the caller must hold c.mu.
func (c *Conn) writeRecord(kind byte, payload []byte) error {
	var record []byte
	if c.out != nil {
		record = c.out.seal(kind, payload)
	} else {
		record = append(recordHeader(kind, len(payload)), payload...)
	}
	_, err := c.Conn.Write(record)
	return err
}

// Close sends close_notify and closes the connection.
func (c *Conn) Close() error { return c.closeWithAlert(levelWarning, alertCloseNotify) }

func (c *Conn) closeWithAlert(level byte, a alert) error {
	_ = c.SetWriteDeadline(time.Now().Add(closeTimeout))
	c.mu.Lock()
	_ = c.writeRecord(recordAlert, []byte{level, byte(a)})
	c.mu.Unlock()
	return c.Conn.Close()
}
