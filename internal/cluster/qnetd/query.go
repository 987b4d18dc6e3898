package qnetd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"gpcs/internal/base/machine"
)

// Errors returned by Query.
var (
	ErrNotRunning = errors.New("no qnetd server is running on this host")
	ErrRefused    = errors.New("the qnetd server rejected the command")
)

// Quote quotes a name so that it is a single argument of a command passed to Query.
func Quote(name string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", " ").Replace(name) + `"`
}

// Query sends a corosync-qnetd-tool command, such as "status verbose", "list cluster NAME" or "shutdown", to the local
// server and returns the output. The server may be gpcs or corosync-qnetd.
func Query(ctx context.Context, m machine.Machine, socket, command string) (string, error) {
	c, err := machine.Or(m).Dial(ctx, &net.Dialer{}, "unix", socket)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrNotRunning, err)
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(toolTimeout)); err != nil {
		return "", err
	}
	if _, err := io.WriteString(c, command+" \n"); err != nil {
		return "", err
	}
	response, err := io.ReadAll(c)
	if err != nil {
		return "", err
	}
	verdict, text, _ := strings.Cut(string(response), "\n")
	if verdict != "OK" {
		return "", fmt.Errorf("%w: %s", ErrRefused, strings.TrimSpace(text))
	}
	return text, nil
}
