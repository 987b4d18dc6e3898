package cluster

import (
	"context"
	"strconv"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// NewClient returns the command group "pcs client".
func NewClient() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "client", Summary: "Manage authentication with the daemon on this node."},
		subcommand.New(command.Descriptor{
			Name:       "client local-auth",
			Usage:      "[<pcsd-port>] [-u <username>] [-p <password>]",
			Summary:    "Log in to the daemon on this node and store the token.",
			Syntax:     command.Options(opt.Username, opt.Password, opt.RequestTimeout),
			Examples:   []string{"-u hacluster"},
			Permission: auth.Super,
			Plan:       command.PlanNodes,
			Via:        []string{"host.auth"},
		}, subcommand.AtMost(1, clientLocalAuth)),
	)
}

func clientLocalAuth(ctx context.Context, c *console.Call) error {
	port := auth.DefaultPort
	if len(c.Args) == 1 {
		n, err := strconv.Atoi(c.Args[0])
		if err != nil || n < 1 || n > 65535 {
			return console.Fail("Invalid port number '%s', use 1..65535", c.Args[0])
		}
		port = n
	}
	user, password, err := credentials(ctx, c)
	if err != nil {
		return err
	}
	host := auth.Host{Dests: []auth.Dest{{Addr: "localhost", Port: port}}}
	return authenticate(ctx, c, map[string]auth.Host{"localhost": host}, []string{"localhost"}, user, password)
}
