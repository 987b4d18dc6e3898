package send

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/netip"
	"strings"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"gpcs/internal/engine/alert"
)

const defaultMailServer = "localhost:25"

func sendMail(ctx context.Context, dial dialFunc, config *tls.Config, t alert.Target, m Message) error {
	from, err := mail.ParseAddress(cmp.Or(t.Option("from"), "gpcs@"+m.Node))
	if err != nil {
		return fmt.Errorf("the node's name is not a mail domain, so set the option 'from': %w", err)
	}
	to, _ := mail.ParseAddress(t.Recipient) // Target.Check has accepted it
	client, isPrivate, err := connect(ctx, dial, config, t)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.Hello(m.Node); err != nil {
		return fmt.Errorf("greet the server: %w", err)
	}
	if user := t.Option("username"); user != "" {
		if !isPrivate {
			return errors.New("a login to another host needs TLS")
		}
		login := sasl.NewLoginClient(user, t.Option("password"))
		if client.SupportsAuth(sasl.Plain) {
			login = sasl.NewPlainClient("", user, t.Option("password"))
		}
		if err := client.Auth(login); err != nil {
			return fmt.Errorf("log in: %w", err)
		}
	}
	if err := client.SendMail(from.Address, []string{to.Address}, bytes.NewReader(composeMail(from, to, m, time.Now()))); err != nil {
		return err
	}
	_ = client.Quit() // the server has accepted the message, which must not be repeated
	return nil
}

// connect opens a session with the target's server. isPrivate is true if the session is encrypted or stays on this host.
func connect(ctx context.Context, dial dialFunc, config *tls.Config, t alert.Target) (client *smtp.Client, isPrivate bool, err error) {
	server := cmp.Or(t.Option("server"), defaultMailServer)
	config.ServerName, _, _ = net.SplitHostPort(server) // Target.Check has accepted it
	address, _ := netip.ParseAddr(config.ServerName)
	isLocal := config.ServerName == "localhost" || address.IsLoopback()
	conn, err := dial(ctx, "tcp", server)
	switch mode := t.Option("tls"); {
	case err != nil:
		return nil, false, err
	case mode == "implicit":
		return smtp.NewClient(tls.Client(conn, config)), true, nil
	case mode == "none", mode == "" && isLocal:
		return smtp.NewClient(conn), isLocal, nil
	}
	client, err = smtp.NewClientStartTLS(conn, config)
	return client, true, err
}

// composeMail returns a plain text mail. Its Message-ID is the same on every node.
func composeMail(from, to *mail.Address, m Message, now time.Time) []byte {
	const maxSubject = 200 // characters; the body repeats the title
	subject := mime.QEncoding.Encode("utf-8", fmt.Sprintf("%.*s", maxSubject, m.Title))
	var out bytes.Buffer
	for _, header := range [][2]string{{"From", from.String()}, {"To", to.String()}, {"Date", now.Format(time.RFC1123Z)},
		{"Subject", strings.ReplaceAll(subject, "?= =?", "?=\r\n =?")}, {"Message-ID", fmt.Sprintf("<%s.%x@gpcs.invalid>", m.ID, m.Cluster)},
		{"Auto-Submitted", "auto-generated"}, {"MIME-Version", "1.0"}, {"Content-Type", "text/plain; charset=utf-8"},
		{"Content-Transfer-Encoding", "quoted-printable"}} {
		out.WriteString(header[0] + ": " + header[1] + "\r\n")
	}
	out.WriteString("\r\n")
	body := quotedprintable.NewWriter(&out)
	_, _ = body.Write([]byte(m.Text + "\n")) // writes to a buffer do not fail
	_ = body.Close()
	return out.Bytes()
}
