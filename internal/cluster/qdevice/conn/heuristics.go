package conn

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/cluster/qdevice"
)

// Commands maps the names of the heuristics options (exec_NAME) to their command lines.
type Commands map[string]string

// Check returns an error for the first command that is malformed and can therefore never succeed.
func (c Commands) Check() error {
	for _, name := range slices.Sorted(maps.Keys(c)) {
		if _, err := splitCommand(c[name]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// killGrace is the time between SIGTERM and SIGKILL for a command that has timed out.
const killGrace = 5 * time.Second

// check cancels any heuristics that are still running and starts a new run.
func (c *Client) check(e qdevice.Check) {
	if c.cancelCheck != nil {
		c.cancelCheck()
	}
	ctx, cancel := context.WithTimeout(c.ctx, e.Timeout)
	c.cancelCheck = cancel
	results := make(chan error, len(c.Commands))
	for name, line := range c.Commands {
		c.work.Go(func() {
			err := run(ctx, c.machine, line)
			if err != nil {
				err = fmt.Errorf("%s: %w", name, err)
			}
			results <- err
		})
	}
	count := len(c.Commands)
	c.work.Go(func() {
		defer cancel()
		err := firstFailure(ctx, results, count)
		if errors.Is(err, context.Canceled) {
			return // a newer run has replaced this one, or the client is closed
		}
		if err != nil {
			c.log.Warn("quorum device heuristics failed", "err", err)
		}
		c.post(func(core Core, now time.Duration) []qdevice.Effect {
			return core.Checked(now, e.Number, err == nil)
		})
	})
}

// firstFailure waits for count results. It returns early with the first error among them, or with the error of ctx.
func firstFailure(ctx context.Context, results <-chan error, count int) error {
	for range count {
		select {
		case err := <-results:
			if err != nil {
				return err
			}
		case <-ctx.Done(): // do not wait for a command that ignores SIGTERM
			return ctx.Err()
		}
	}
	return nil
}

// run runs one command without a shell. Its input and output are connected to /dev/null.
func run(ctx context.Context, m machine.Processes, line string) error {
	argv, err := splitCommand(line)
	if err != nil {
		return err
	}
	cmd := launch.Command(argv[0], argv[1:]...)
	cmd.StopSignal, cmd.Grace = syscall.SIGTERM, killGrace
	return machine.Run(ctx, m, cmd)
}

// splitCommand splits a command line into arguments. It supports double quotes and backslash escapes.
func splitCommand(line string) (argv []string, err error) {
	var arg strings.Builder
	var inArg, quoted, escaped bool
	for _, r := range line {
		switch {
		case escaped:
			arg.WriteRune(r)
			escaped = false
		case r == '\\':
			inArg = true
			escaped = true
		case r == '"':
			inArg = true
			quoted = !quoted
		case strings.ContainsRune(" \t\r\n\v\f", r) && !quoted:
			if inArg {
				argv = append(argv, arg.String())
			}
			arg.Reset()
			inArg = false
		default:
			arg.WriteRune(r)
			inArg = true
		}
	}
	if inArg {
		argv = append(argv, arg.String())
	}
	switch {
	case quoted || escaped:
		return nil, fmt.Errorf("command %s has an unterminated quote or escape", line)
	case len(argv) == 0 || !strings.HasPrefix(argv[0], "/"):
		return nil, fmt.Errorf("command %q does not start with an absolute path", line)
	}
	return argv, nil
}
