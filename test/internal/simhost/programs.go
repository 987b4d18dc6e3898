package simhost

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qnetd"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/server"
)

// executable is the path at which the daemons find gpcsd.
var executable = must(os.Executable())

// program returns the program that runs a command. gpcsd starts its own executable as the watchdog process and as the qnetd
// server.
func (h *Host) program(c Command) Program {
	switch {
	case c.Path == "/proc/self/exe" && len(c.Args) > 0 && c.Args[0] == selffence.Command:
		return func(p *Process, c Command) (string, int) {
			return "", exitCode(c, selffence.MainOn(p, paths.Root(c.Env[paths.Env]), c.files[0], c.Args[1:]))
		}
	case c.Path == executable && slices.Equal(c.Args, []string{"qnetd"}):
		return func(p *Process, c Command) (string, int) {
			return "", exitCode(c, RunQnetd(p, slog.New(slog.DiscardHandler)))
		}
	}
	return h.programs
}

func exitCode(c Command, err error) int {
	if err != nil {
		fmt.Fprintln(c.Stderr, "Error:", err)
		return 1
	}
	return 0
}

// RunQnetd runs the qnetd server as "gpcsd qnetd" does without options, until the context of p ends.
func RunQnetd(p *Process, log *slog.Logger) error {
	root := p.Host.Root()
	secure, err := certs.Store(root.QnetdStore()).Server(true)
	if err != nil {
		return err
	}
	nodes, err := p.Listen("tcp", ":5403")
	if err != nil {
		return err
	}
	check(os.MkdirAll(filepath.Dir(root.QnetdSocket()), 0o750))
	local, err := server.ListenLocal(p, root.QnetdSocket())
	if err != nil {
		return err
	}
	options := qnetd.Options{Log: log, TLS: wire.TLSAvailable, Secure: secure, Holders: root.QnetdHolders(),
		Nonces: root.QnetdNonces(), Address: "*:5403"}
	return qnetd.New(options).Serve(p.Context(), nodes, local)
}
