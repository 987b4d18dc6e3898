package cluster

import (
	"context"
	"crypto/tls"
	"os"
	"strings"

	"gpcs/internal/auth"
	"gpcs/internal/charset"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/durable"
	"gpcs/internal/report"
)

// NewPcsd is "pcs pcsd".
func NewPcsd() *verb.Command {
	cmd := verb.Noun("pcsd", "Manage pcs daemon.", nil, nil,
		verb.New("status [<node>]...", "View whether the daemon answers on nodes, by default on all nodes of the cluster.",
			status.PcsdStatus, "--request-timeout"),
		verb.New("deauth [<token>]...", "Take back tokens that this node gave to others, by default all of them.", pcsdDeauth),
	)
	cmd.AddCommand(pcsdCertVerbs()...)
	return cmd
}

func pcsdDeauth(_ context.Context, c *console.Call) error {
	missing, err := auth.NewTokens(c.Root.PcsUsers()).Remove(c.Args...)
	if err != nil {
		return console.Fail("Unable to save the tokens of this node: %v", err)
	}
	if len(missing) > 0 {
		return console.Fail("Following tokens were not found: '%s'", strings.Join(missing, "', '"))
	}
	return nil
}

// pcsdCertVerbs are the verbs of "pcsd" for certificates and tokens.
func pcsdCertVerbs() []*verb.Command {
	accept := verb.New("accept_token <file>", "Let who has the token in a file use this node as hacluster.", pcsdAcceptToken)
	accept.Hidden = true
	return []*verb.Command{
		verb.New("certkey <certificate file> <key file>", "Put another certificate and key in the place of the daemon's. Nodes that know "+
			"this one have to be told with 'pcs host auth'.", verb.Exactly(2, pcsdCertkey), "--force"),
		verb.New("sync-certificates", "Give all nodes of the cluster one certificate. Nodes know each other by their own certificates here, "+
			"so nothing is done.", verb.WithoutArgs(pcsdSyncCertificates), "--skip-offline"),
		accept,
	}
}

func pcsdCertkey(_ context.Context, c *console.Call) error {
	var files [2][]byte
	for i, name := range c.Args {
		data, err := os.ReadFile(name)
		if err != nil {
			return console.Fail("%s: '%s'", console.PathReason(err), name)
		}
		files[i] = charset.Text(data)
	}
	if _, err := tls.X509KeyPair(files[0], files[1]); err != nil {
		return console.Fail("Certificate does not match the key: %v\nNothing was changed.", err)
	}
	if !c.Has("--force") {
		for _, name := range []string{c.Root.Certificate(), c.Root.CertificateKey()} {
			if _, err := os.Stat(name); err == nil {
				return console.Fail("certificate and/or key already exists, use --force to overwrite")
			}
		}
	}
	// The key first: a certificate with another's key disables the remote API,
	// and is reported, in both orders.
	if err := durable.Write(c.Root.CertificateKey(), files[1], 0o600); err != nil {
		return console.Fail("Unable to write '%s': %s", c.Root.CertificateKey(), console.PathReason(err))
	}
	if err := durable.Write(c.Root.Certificate(), files[0], 0o600); err != nil {
		return console.Fail("Unable to write '%s': %s", c.Root.Certificate(), console.PathReason(err))
	}
	c.Say(report.NewInfo("CERTIFICATE_UPDATED", "Certificate and key updated, you may need to restart pcsd for new settings to take effect"),
		report.NewWarning("CERTIFICATE_PINNED", "other nodes know this one by its old certificate: run 'pcs host auth' for it on one of them"))
	return nil
}

func pcsdSyncCertificates(context.Context, *console.Call) error {
	return console.Fail("each node of this cluster is known by a certificate of its own, and no web interface needs a common one; nothing was changed")
}

func pcsdAcceptToken(_ context.Context, c *console.Call) error {
	if len(c.Args) != 1 {
		return console.Fail("1 argument required")
	}
	token, err := readToken(c.Args[0])
	if err != nil {
		return err
	}
	if err := auth.NewTokens(c.Root.PcsUsers()).Add(auth.Superuser, token, c.Clock()); err != nil {
		return console.Fail("Unable to save the tokens of this node: %v", err)
	}
	return nil
}
