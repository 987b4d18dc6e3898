// Package send delivers the messages of the built-in alerts by webhook and by mail.
package send

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/printable"
	"gpcs/internal/engine/alert"
)

// Status says what a message announces.
type Status string

// The states of messages.
const (
	Began   Status = "began"
	Changed Status = "changed" // the state of a service has changed during the incident
	Ended   Status = "ended"
	Test    Status = "test"
)

// Message is the content of one message. Its JSON form is the body of a webhook.
type Message struct {
	// ID is the same in a repeated message.
	ID      string `json:"id"`
	Status  Status `json:"status"`
	Cluster string `json:"cluster"`
	Node    string `json:"node"` // the sender
	Title   string `json:"title"`
	// Text is the complete message for people.
	Text     string        `json:"text"`
	Incident *api.Incident `json:"incident,omitempty"` // nil in a test
}

// To delivers a message to a built-in target within the target's timeout. A heartbeat has no content. The error reveals none of the target's secrets.
func To(ctx context.Context, network machine.Network, t alert.Target, m Message) error {
	if err := t.Check(); err != nil {
		return err
	}
	config, err := tlsConfig(t)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, t.Timeout)
	defer cancel()
	dial := func(_ context.Context, kind, address string) (net.Conn, error) {
		conn, err := network.Dial(ctx, &net.Dialer{}, kind, address)
		if err == nil { // a server that stops responding must not outlast the timeout
			context.AfterFunc(ctx, func() { _ = conn.Close() })
		}
		return conn, err
	}
	switch t.Path {
	case alert.MailPath:
		err = sendMail(ctx, dial, config, t, m)
	case alert.HeartbeatPath:
		err = requestHeartbeat(ctx, dial, config, t)
	default:
		err = postWebhook(ctx, dial, config, t, m)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("no response within %v", t.Timeout)
	}
	return failure{printable.Line(t.Secrets().Text(err.Error())), errors.Is(err, ErrRefused)}
}

// ErrRefused matches the error for a message whose content the server has refused. It may accept another message.
var ErrRefused = errors.New("refused")

// failure is an error that does not wrap its cause, whose text may contain a secret.
type failure struct {
	text      string
	isRefusal bool
}

func (f failure) Error() string { return f.text }

func (f failure) Is(target error) bool { return target == ErrRefused && f.isRefusal }

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

func tlsConfig(t alert.Target) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if name := t.Option("ca_file"); name != "" {
		text, err := readCertificates(name)
		if err != nil {
			return nil, fmt.Errorf("read ca_file: %w", err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s has no certificate in PEM format", name)
		}
	}
	return config, nil
}

// readCertificates reads a regular file of a maximum of 4 MiB. A device or a pipe might never end.
func readCertificates(name string) ([]byte, error) {
	if info, err := os.Stat(name); err == nil && (!info.Mode().IsRegular() || info.Size() > 4<<20) {
		return nil, fmt.Errorf("%s is not a regular file of a maximum of 4 MiB", name)
	}
	return os.ReadFile(name)
}
