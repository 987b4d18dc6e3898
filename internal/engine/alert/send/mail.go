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
	"net/smtp"
	"net/textproto"
	"slices"
	"strings"
	"time"

	"github.com/emersion/go-sasl"

	"gpcs/internal/engine/alert"
)

const defaultMailServer = "localhost:25"

func sendMail(ctx context.Context, dial dialFunc, config *tls.Config, t alert.Target, m Message) error {
	from, err := mail.ParseAddress(cmp.Or(t.Option("from"), "gpcs@"+m.Node))
	if err != nil {
		return fmt.Errorf("the node's name is not a mail domain, so set the option 'from': %w", err)
	}
	to, _ := mail.ParseAddress(t.Recipient) // Target.Check has accepted it
	server := cmp.Or(t.Option("server"), defaultMailServer)
	config.ServerName, _, _ = net.SplitHostPort(server) // Target.Check has accepted it
	conn, err := dial(ctx, "tcp", server)
	if err != nil {
		return err
	}
	defer conn.Close()
	client, isPrivate, err := greet(&boundedConn{conn, maxResponseBytes}, config, t, m.Node)
	if err != nil {
		return err
	}
	if user := t.Option("username"); user != "" {
		if !isPrivate {
			return errors.New("a login to another host needs TLS")
		}
		if err := client.Auth(&login{user: user, password: t.Option("password")}); err != nil {
			return fmt.Errorf("log in: %w", err)
		}
	}
	return transmit(client, from.Address, to.Address, composeMail(from, to, m, time.Now()))
}

// greet opens a session. isPrivate is true if the session is encrypted or stays on this host.
func greet(conn net.Conn, config *tls.Config, t alert.Target, node string) (client *smtp.Client, isPrivate bool, err error) {
	address, _ := netip.ParseAddr(config.ServerName)
	isLocal, mode := config.ServerName == "localhost" || address.IsLoopback(), t.Option("tls")
	if mode == "implicit" {
		conn = tls.Client(conn, config)
	}
	if client, err = smtp.NewClient(conn, config.ServerName); err == nil {
		err = client.Hello(cmp.Or(t.Option("helo"), greetingName(node, conn.LocalAddr())))
	}
	switch {
	case err != nil:
		return nil, false, fmt.Errorf("greet the server: %w", err)
	case mode == "implicit":
		return client, true, nil
	case mode == "none", mode == "" && isLocal:
		return client, isLocal, nil
	}
	if isOffered, _ := client.Extension("STARTTLS"); !isOffered {
		return nil, false, errors.New("the server does not offer STARTTLS")
	}
	return client, true, client.StartTLS(config)
}

// greetingName returns the node's name if that has a domain, and otherwise its address; see RFC 5321, section 4.1.4.
func greetingName(node string, local net.Addr) string {
	address, err := netip.ParseAddrPort(local.String())
	isDomain := strings.Contains(node, ".") && net.ParseIP(node) == nil && !strings.HasPrefix(node, "localhost.")
	switch ip := address.Addr().Unmap().WithZone(""); {
	case isDomain, err != nil:
		return node
	case ip.Is6():
		return "[IPv6:" + ip.String() + "]"
	default:
		return "[" + ip.String() + "]"
	}
}

// login implements smtp.Auth with the mechanism PLAIN, or with LOGIN if the server lacks that.
type login struct {
	user, password string
	mechanism      sasl.Client
}

func (l *login) Start(server *smtp.ServerInfo) (string, []byte, error) {
	l.mechanism = sasl.NewLoginClient(l.user, l.password)
	if slices.ContainsFunc(server.Auth, func(name string) bool { return strings.EqualFold(name, sasl.Plain) }) {
		l.mechanism = sasl.NewPlainClient("", l.user, l.password)
	}
	return l.mechanism.Start()
}

func (l *login) Next(challenge []byte, more bool) ([]byte, error) {
	if !more {
		return nil, nil
	}
	return l.mechanism.Next(challenge)
}

func transmit(client *smtp.Client, from, to string, text []byte) error {
	if err := client.Mail(from); err != nil {
		return fmt.Errorf("name the sender: %w", err)
	}
	if err := client.Rcpt(to); err != nil {
		return fmt.Errorf("name the recipient: %w", err)
	}
	body, err := client.Data()
	if err != nil {
		return err
	}
	_, err = body.Write(text)
	if err = errors.Join(err, body.Close()); err == nil {
		_ = client.Quit() // the server has accepted the message, which must not be repeated
	}
	if response := (*textproto.Error)(nil); errors.As(err, &response) && response.Code >= 500 {
		return failure{err.Error(), true}
	}
	return err
}

// maxResponseBytes limits what a server can send in one session, because package smtp holds each response in memory.
const maxResponseBytes = 1 << 20

type boundedConn struct {
	net.Conn
	remaining int
}

func (c *boundedConn) Read(p []byte) (int, error) {
	if c.remaining <= 0 {
		return 0, errors.New("the server's responses are too long")
	}
	n, err := c.Conn.Read(p)
	c.remaining -= n
	return n, err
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
