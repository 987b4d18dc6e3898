package send

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"strconv"

	"github.com/wneessen/go-mail"

	"gpcs/internal/engine/alert"
)

const defaultMailServer = "localhost:25"

func sendMail(ctx context.Context, dial dialFunc, config *tls.Config, t alert.Target, m Message) error {
	message, err := composeMail(t, m)
	if err != nil {
		return err
	}
	host, portText, _ := net.SplitHostPort(cmp.Or(t.Option("server"), defaultMailServer)) // Target.Check has accepted it
	port, _ := strconv.Atoi(portText)
	config.ServerName = host
	policy := mail.TLSMandatory
	switch address, _ := netip.ParseAddr(host); {
	case t.Option("tls") == "implicit":
		policy, dial = mail.NoTLS, withTLS(dial, config) // no STARTTLS follows
	case t.Option("tls") == "none", t.Option("tls") == "" && (host == "localhost" || address.IsLoopback()):
		policy = mail.NoTLS
	}
	options := []mail.Option{mail.WithPort(port), mail.WithTLSPolicy(policy), mail.WithTLSConfig(config), mail.WithTimeout(t.Timeout),
		mail.WithDialContextFunc(mail.DialContextFunc(dial)), mail.WithoutNoop()}
	if t.Option("tls") == "implicit" {
		options = append(options, mail.WithSSL())
	}
	if user := t.Option("username"); user != "" {
		options = append(options, mail.WithSMTPAuth(mail.SMTPAuthAutoDiscover), mail.WithUsername(user), mail.WithPassword(t.Option("password")))
	}
	client, err := mail.NewClient(host, options...)
	if err != nil {
		return err
	}
	// Once the server has accepted the message, a later error such as a failed QUIT must not cause a repetition.
	if err := client.DialAndSendWithContext(ctx, message); err != nil && !message.IsDelivered() {
		return err
	}
	return nil
}

func withTLS(dial dialFunc, config *tls.Config) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		secure := tls.Client(conn, config)
		return secure, secure.HandshakeContext(ctx)
	}
}

func composeMail(t alert.Target, m Message) (*mail.Msg, error) {
	message := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := message.From(cmp.Or(t.Option("from"), "gpcs@"+m.Node)); err != nil {
		return nil, fmt.Errorf("set the sender: %w", err)
	}
	if err := message.To(t.Recipient); err != nil {
		return nil, fmt.Errorf("set the recipient: %w", err)
	}
	message.Subject(m.Title)
	message.SetMessageIDWithValue(m.ID + "." + hex.EncodeToString([]byte(m.Cluster)) + "@gpcs.invalid") // the same on every node
	message.SetGenHeader("Auto-Submitted", "auto-generated")
	message.SetBodyString(mail.TypeTextPlain, m.Text+"\n")
	return message, nil
}
