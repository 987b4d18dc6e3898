package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// newToken returns the command group "pcs pcsd token".
func newToken() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "pcsd token", Summary: "Manage the tokens that this node has issued.", NotInPcs: true},
		subcommand.New(command.Descriptor{
			Name:       "pcsd token list",
			Summary:    "List the tokens that this node has issued, without their secret values.",
			Details:    "Users without the 'full' permission see only their own tokens. Times are in UTC.",
			Syntax:     command.Options(opt.TextOrJSON),
			Examples:   []string{""},
			Permission: auth.None,
			ReadOnly:   true,
		}, subcommand.WithoutArgs(tokenList)),
		subcommand.New(command.Descriptor{
			Name:    "pcsd token create",
			Usage:   "<name> scope=metrics|all [expires=<duration>] [user=<user>]",
			Summary: "Create a named token for this node, and print it.",
			Details: "The token cannot be shown again. With scope=metrics it can only read /metrics. With scope=all it has the " +
				"permissions of its user, which is hacluster by default. The duration is a number with the unit s, m, h or d. " +
				"The default is 365d, and the maximum is 3650d.",
			Examples:   []string{"prometheus scope=metrics", "deploy scope=all user=anna expires=30d"},
			Permission: auth.Super,
			Via:        []string{api.PathTokens},
			Exempt:     command.LocalCredentials,
		}, subcommand.AtLeast(1, tokenCreate)),
		subcommand.New(command.Descriptor{
			Name:    "pcsd token revoke",
			Usage:   "[<id or name>]... [user=<user>]",
			Summary: "Revoke tokens that this node has issued.",
			Details: "If only user=<user> is given, revoke all tokens and web UI sessions of that user, except node tokens. " +
				"Revoking another user's tokens requires the 'full' permission.",
			Examples:   []string{"prometheus", "user=anna"},
			Permission: auth.None,
			Via:        []string{api.PathRevokeTokens},
			Exempt:     command.LocalCredentials,
		}, subcommand.AtLeast(1, tokenRevoke)),
		subcommand.New(command.Descriptor{
			Name:       "pcsd token rotate",
			Summary:    "Replace the token that the cluster nodes use to authenticate to this node.",
			Details:    "Hosts outside the cluster that share this token must run 'pcs host auth' again.",
			Examples:   []string{""},
			Permission: auth.Full,
			Plan:       command.PlanNodes,
			Via:        []string{api.PathRotateToken},
		}, subcommand.WithoutArgs(tokenRotate)),
	)
}

func tokenList(ctx context.Context, c *console.Call) error {
	format, _ := c.Value("--output-format")
	if format != "" && format != "text" && format != "json" {
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	}
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	list, err := daemon.Tokens(ctx)
	if err != nil {
		return err
	}
	if format == "json" {
		return json.NewEncoder(c.Stdout).Encode(list)
	}
	w := tabwriter.NewWriter(c.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "ID\tKIND\tNAME\tUSER\tSCOPE\tSOURCE\tCREATED\tEXPIRES\tLAST USED")
	for _, t := range list.Tokens {
		fmt.Fprintln(w, strings.Join([]string{t.ID, t.Kind, cmp.Or(t.Name, "-"), t.User, t.Scope, cmp.Or(t.Source, "-"),
			formatTokenTime(t.Created), formatTokenTime(t.Expires), formatTokenTime(t.LastUsed)}, "\t"))
	}
	return w.Flush()
}

func formatTokenTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format("2006-01-02T15:04Z")
}

// splitTokenArgs separates name=value arguments from the others.
func splitTokenArgs(args []string, allowed ...string) (plain []string, options map[string]string, err error) {
	options = map[string]string{}
	for _, arg := range args {
		switch name, value, isOption := strings.Cut(arg, "="); {
		case !isOption:
			plain = append(plain, arg)
		case !slices.Contains(allowed, name):
			return nil, nil, console.Fail("invalid option '%s', allowed options are: %s", name, report.Quote(allowed))
		case value == "" || options[name] != "":
			return nil, nil, console.Fail("option '%s' must have exactly one value", name)
		default:
			options[name] = value
		}
	}
	return plain, options, nil
}

// lifetimes is the type of a token's lifetime. gpcsd checks the bounds.
var lifetimes = strict.Duration{WholeSeconds: true, NeedsUnit: true, Example: "12h or 90d"}

func tokenCreate(ctx context.Context, c *console.Call) error {
	names, options, err := splitTokenArgs(c.Args, "expires", "scope", "user")
	if err != nil {
		return err
	}
	if len(names) != 1 {
		return console.Fail("Specify exactly one name for the token")
	}
	request := api.CreateTokenRequest{Name: names[0], Scope: options["scope"], User: options["user"]}
	if text := options["expires"]; text != "" {
		lifetime, ok := lifetimes.Parse(text)
		if !ok {
			return console.Fail("invalid expires value %q: expected %s", text, lifetimes.Expected())
		}
		request.LifetimeSeconds = new(int64(lifetime / time.Second))
	}
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	created, err := daemon.CreateToken(ctx, request)
	if err != nil {
		return err
	}
	fmt.Fprintln(c.Stdout, created.Secret)
	c.Report(report.NewInfo("TOKEN_CREATED", fmt.Sprintf("Token '%s' has ID %s and expires at %s. It cannot be shown again.",
		created.Token.Name, created.Token.ID, formatTokenTime(created.Token.Expires))))
	return nil
}

func tokenRevoke(ctx context.Context, c *console.Call) error {
	tokens, options, err := splitTokenArgs(c.Args, "user")
	if err != nil {
		return err
	}
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	revoked, err := daemon.RevokeTokens(ctx, api.RevokeTokensRequest{Tokens: tokens, User: options["user"]})
	if err != nil {
		return err
	}
	c.Report(report.NewInfo("TOKENS_REVOKED", fmt.Sprintf("Revoked %d %s and %d web UI %s on this node.", len(revoked.Tokens),
		report.Plural(len(revoked.Tokens), "token"), revoked.Sessions, report.Plural(revoked.Sessions, "session"))))
	if slices.ContainsFunc(revoked.Tokens, func(t api.Token) bool { return t.Kind == auth.KindNode }) {
		c.Report(report.NewWarning("NODE_TOKEN_REVOKED", "A node token was revoked. If the other nodes still use it, run 'pcs cluster auth'."))
	}
	return nil
}

func tokenRotate(ctx context.Context, c *console.Call) error {
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	return c.RunStep(ctx, "replace the node token, and send it to the other nodes", nil, func() error {
		rotated, err := daemon.RotateToken(ctx)
		if err == nil && len(rotated.Unreached) > 0 {
			c.Report(report.NewWarning("NODE_TOKEN_NOT_SENT", fmt.Sprintf("The new token has not reached %s. gpcsd keeps trying to send it.",
				report.Quote(rotated.Unreached))))
		}
		return err
	})
}
