package history

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

// Main runs a complete pcs command line and returns its exit status.
type Main func(ctx context.Context, env console.Env, argv []string) int

// MainKey is the context key for the Main function with which "pcs at" runs its inner command.
type MainKey struct{}

func newAt() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:         "at",
		Usage:        "<time> <read-only command>",
		Summary:      "Run a read-only command on the configuration and status at an earlier time.",
		Details:      "The time has the same format as in 'pcs history'. A command that makes a change is refused.",
		Examples:     []string{"08:13 status", "yesterday constraint config", "c41 why db"},
		Permission:   auth.Super,
		ReadOnly:     true,
		NotInPcs:     true,
		WrapsCommand: true,
	}, at)
}

// innerArgv returns the command line that follows the time argument of "pcs at", including its options. It is
// parsed as a command line of its own, because the old syntax of a command is recognized only once the time is removed.
func innerArgv(c *console.Call) []string {
	list := slices.Clone(c.Args[1:])
	for _, o := range c.Given() {
		value, _ := c.Value(o)
		switch {
		case strings.HasPrefix(o, "--") && value != "":
			list = append(list, o+"="+value)
		case value != "":
			list = append(list, o, value)
		default:
			list = append(list, o)
		}
	}
	return list
}

func at(ctx context.Context, c *console.Call) error {
	if len(c.Args) < 2 {
		return console.ErrUsage
	}
	CatchUp(ctx, c)
	when, err := parseTime(c, c.Args[0])
	if err != nil {
		return err
	}
	s, err := openArchive(c)
	if err != nil {
		return err
	}
	m, err := s.At(when)
	if err != nil {
		return console.Fail("%v", err)
	}
	doc, err := s.Document(m)
	if err != nil {
		return console.Fail("%v", err)
	}
	dir, err := os.MkdirTemp("", "pcs-at-") // mode 0700
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	file, text := filepath.Join(dir, "cib.xml"), doc.Bytes()
	if err := os.WriteFile(file, text, 0o400); err != nil {
		return err
	}
	var out, errOut bytes.Buffer
	env := c.Env
	env.Stdout, env.Stderr, env.Time = &out, &errOut, m.At
	args := append([]string{"-f", file}, innerArgv(c)...)
	cmd, _ := subcommand.Resolve(c.Cmd.Root(), c.Args[1:])
	if subcommand.Takes(cmd, "--corosync_conf") && !c.Has("--corosync_conf") {
		args = append(args, "--corosync_conf", c.Root.CorosyncConf()) // corosync.conf has no history, so use the current file
	}
	status := ctx.Value(MainKey{}).(Main)(ctx, env, args)
	if after, err := os.ReadFile(file); err != nil || !bytes.Equal(after, text) {
		return console.Fail("an earlier configuration cannot be changed: 'pcs at' accepts only read-only commands")
	}
	fmt.Fprintf(c.Stderr, "As of %s, the last recorded state before %s\n", m.At.In(when.Location()).Format(time.DateTime), when.Format(time.DateTime))
	if hasLaterActions(s, m.At, when) {
		fmt.Fprintln(c.Stderr, "Warning: the cluster acted between these times, but that state is not stored. See 'pcs history'")
	}
	if _, err := c.Stderr.Write(errOut.Bytes()); err != nil {
		return err
	}
	if _, err := c.Stdout.Write(out.Bytes()); err != nil {
		return err
	}
	if status != 0 {
		return console.ExitError{Code: status}
	}
	return nil
}

// hasLaterActions reports whether a transition has ended in a period. The CIBs of old transitions are removed at the size limit.
func hasLaterActions(s store.Archive, from, to time.Time) bool {
	const saveDelay = 2 * time.Second // only one CIB per second is saved
	return slices.ContainsFunc(s.Query(from.Add(saveDelay), to).Records(history.Transition), func(r history.Record) bool {
		return len(r.Moves) > 0 && r.Ended != 0 && r.Ended < to.Add(-saveDelay).UnixMilli()
	})
}
