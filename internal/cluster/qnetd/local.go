package qnetd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// Limits on the length and the duration of a corosync-qnetd-tool request.
const (
	maxLine     = 4096
	toolTimeout = 10 * time.Second
)

// serveTool reads and executes one command line from corosync-qnetd-tool, such as "status verbose ".
func (s *Server) serveTool(c net.Conn) {
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(toolTimeout))
	line, err := bufio.NewReader(io.LimitReader(c, maxLine)).ReadString('\n')
	if err != nil {
		return
	}
	text, err := s.command(line)
	if err != nil {
		_, _ = fmt.Fprintf(c, "Error\n%v\n", err)
		return
	}
	_, _ = io.WriteString(c, "OK\n"+text)
}

// toolError returns an error with the exact wording of corosync-qnetd, which is shown to the user unchanged.
func toolError(format string, args ...any) error { return fmt.Errorf(format, args...) }

// command executes a command line from corosync-qnetd-tool, and returns its output.
func (s *Server) command(line string) (string, error) {
	args, err := split(line)
	if err != nil || len(args) == 0 {
		return "", toolError("Syntax error: no command")
	}
	verbose, cluster := false, ""
	for i := 1; i < len(args); i++ {
		switch {
		case args[i] == "verbose":
			verbose = true
		case args[i] == "cluster" && i+1 < len(args):
			i++
			cluster = args[i]
		default:
			return "", toolError("Unknown option '%s'", args[i])
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch args[0] {
	case "status":
		return s.status(verbose), nil
	case "list":
		return s.core.List(verbose, cluster) + s.listNonces(cluster), nil
	case "shutdown":
		s.Log.Info("qnetd server shutting down at the request of corosync-qnetd-tool")
		s.shutdown()
		return "", nil
	}
	return "", toolError("Unknown command '%s'", args[0])
}

// split splits a command line into arguments. It supports double quotes and backslash escapes.
func split(line string) (args []string, err error) {
	var arg strings.Builder
	var quoted, inArg bool
	endArg := func() {
		if inArg {
			args = append(args, arg.String())
		}
		arg.Reset()
		inArg = false
	}
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && i+1 < len(line):
			i++
			arg.WriteByte(line[i])
			inArg = true
		case c == '"':
			quoted = !quoted
			inArg = true
		case !quoted && strings.IndexByte(" \t\r\n", c) >= 0:
			endArg()
		default:
			arg.WriteByte(c)
			inArg = true
		}
	}
	if quoted {
		return nil, errors.New("unterminated quote")
	}
	endArg()
	return args, nil
}
