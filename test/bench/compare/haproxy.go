package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gpcs/internal/sandbox"
)

// haproxyAddress is the address of the HAProxy on the client's host.
const haproxyAddress = "127.0.0.1"

// haproxyConf takes the timing of the checks. The servers follow it. As in Patroni's sample, HAProxy sends clients to the
// node whose Patroni reports a primary, and ends the connections to any other.
const haproxyConf = `defaults
    mode tcp
    retries 2
    timeout connect 4s
    timeout check 5s
    timeout client 30m
    timeout server 30m
listen primary
    bind ` + haproxyAddress + `:5432
    option httpchk GET /primary
    default-server check port 8008 %s on-marked-down shutdown-sessions
`

// The timing of the checks in Patroni's sample, and one that suits Patroni's shortest timeouts.
const (
	sampleChecks = "inter 3s fall 3 rise 2"
	quickChecks  = "inter 200ms fall 2 rise 1"
)

// startHAProxy starts the HAProxy of the directory root on the client's host, where no fault affects it.
func startHAProxy(c *cluster, root, checks string, servers []string) (stop func() error, err error) {
	conf := fmt.Sprintf(haproxyConf, checks)
	for _, address := range servers {
		conf += fmt.Sprintf("    server %[1]s %[1]s:5432\n", address)
	}
	file := "/tmp/haproxy-" + c.Name() + ".cfg"
	if err := os.WriteFile(filepath.Join(root, file), []byte(conf), 0o600); err != nil {
		return nil, err
	}
	cmd := c.Command(sandbox.Client, "chroot", root, "/usr/sbin/haproxy", "-db", "-f", file)
	if err := c.Start(sandbox.Client, cmd); err != nil {
		return nil, errors.Join(err, os.Remove(filepath.Join(root, file)))
	}
	return func() error {
		err := cmd.Process.Kill()
		_ = cmd.Wait() // it reports the signal
		return errors.Join(err, os.Remove(filepath.Join(root, file)))
	}, nil
}
