package cluster

import (
	"context"
	"crypto/tls"
	"os"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/charset"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

// NewPcsd returns the command group "pcs pcsd".
func NewPcsd() *subcommand.Command {
	cmd := subcommand.Group(command.Descriptor{Name: "pcsd", Summary: "Manage the daemon's tokens, permissions and certificate."},
		subcommand.New(command.Descriptor{
			Name:       "pcsd status",
			Usage:      "[<node>]...",
			Summary:    "Check that the daemon responds on the named nodes, or on all cluster nodes.",
			Syntax:     command.Options(opt.RequestTimeout),
			Examples:   []string{"", "node1 node2"},
			Permission: auth.None,
			ReadOnly:   true,
			Delegate:   command.ToDaemon,
		}, status.PcsdStatus),
		subcommand.New(command.Descriptor{
			Name:       "pcsd deauth",
			Usage:      "[<token>]...",
			Summary:    "Revoke the given tokens, or all tokens that this node has issued.",
			Details:    "Hosts whose tokens are revoked must run 'pcs host auth' again.",
			Examples:   []string{""},
			Permission: auth.Full,
			Via:        []string{api.PathRevokeTokens},
			Exempt:     command.LocalCredentials,
			Delegate:   command.ToDaemon,
		}, pcsdDeauth),
	)
	subcommand.Add(cmd, newToken(), newPermissions())
	subcommand.Add(cmd, pcsdCertCommands()...)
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

// pcsdCertCommands returns the subcommands of "pcs pcsd" that install certificates and tokens.
func pcsdCertCommands() []*subcommand.Command {
	accept := subcommand.New(command.Descriptor{
		Name:       "pcsd accept_token",
		Usage:      "<file>",
		Summary:    "Read a token from a file and accept it as a login token for hacluster.",
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
		Hidden:     true,
	}, pcsdAcceptToken)
	return []*subcommand.Command{
		subcommand.New(command.Descriptor{
			Name:       "pcsd certkey",
			Usage:      "<certificate file> <key file>",
			Summary:    "Replace the daemon's TLS certificate and key.",
			Details:    "Afterwards, run 'pcs host auth' for this node, because other nodes have pinned the old certificate.",
			Syntax:     command.Options(opt.Force.WithHelp("Overwrite the existing certificate and key.")),
			Examples:   []string{"node1.crt node1.key --force"},
			Permission: auth.Super,
			Exempt:     command.LocalFiles,
		}, subcommand.Exactly(2, pcsdCertkey)),
		subcommand.New(command.Descriptor{
			Name:       "pcsd sync-certificates",
			Summary:    "Not supported: each node keeps its own certificate.",
			Details:    "The command changes nothing and fails.",
			Syntax:     command.Options(opt.SkipOffline.Ignored()),
			Examples:   []string{""},
			Permission: auth.Full,
			ReadOnly:   true,
			Delegate:   command.ToDaemon,
		}, subcommand.WithoutArgs(pcsdSyncCertificates)),
		accept,
	}
}

func pcsdCertkey(_ context.Context, c *console.Call) error {
	var files [2][]byte
	for i, name := range c.Args {
		data, err := bounded.ReadFile(name, bounded.SmallFile)
		if err != nil {
			return console.Fail("%s: '%s'", console.PathReason(err), name)
		}
		files[i] = charset.Text(data)
	}
	pair, err := tls.X509KeyPair(files[0], files[1])
	if err != nil {
		return console.Fail("Certificate does not match the key: %v\nNothing was changed.", err)
	}
	if !c.Has("--force") {
		for _, name := range []string{c.Root.Certificate(), c.Root.CertificateKey()} {
			if _, err := os.Stat(name); err == nil {
				return console.Fail("certificate and/or key already exists, use --force to overwrite")
			}
		}
	}
	if err := auth.MarkInstalled(c.Root, pair.Certificate[0]); err != nil {
		return console.Fail("Unable to write to '%s': %s", c.Root.PcsdDir(), console.PathReason(err))
	}
	// The order of the two writes does not matter. If only one succeeds, the daemon reports that the certificate and
	// the key do not match, and disables the remote API.
	if err := atomicfile.Write(c.Root.CertificateKey(), files[1], 0o600); err != nil {
		return console.Fail("Unable to write '%s': %s", c.Root.CertificateKey(), console.PathReason(err))
	}
	if err := atomicfile.Write(c.Root.Certificate(), files[0], 0o600); err != nil {
		return console.Fail("Unable to write '%s': %s", c.Root.Certificate(), console.PathReason(err))
	}
	c.Report(report.NewInfo("CERTIFICATE_UPDATED", "Certificate and key updated, you may need to restart pcsd for new settings to take effect"),
		report.NewWarning("CERTIFICATE_PINNED", "The other nodes have pinned this node's old certificate. Run 'pcs host auth' for this node on one of them"))
	return nil
}

func pcsdSyncCertificates(context.Context, *console.Call) error {
	return console.Fail("certificates are not synchronized, because each node has its own pinned certificate and the web " +
		"UI does not need a shared one; nothing was changed")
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
