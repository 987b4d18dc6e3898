package sandbox

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
)

var errPowerButton = errors.New("powering off because the node requested a reboot")

// setBootID gives the node its own boot ID. Otherwise, all nodes would share the host's boot ID, which does not change
// when a node reboots. It must run in the node's mount namespace.
func setBootID() error {
	const file = "/run/gpcs-sandbox-boot-id"
	var id [16]byte
	rand.Read(id[:])
	if err := os.WriteFile(file, fmt.Appendf(nil, "%x-%x-%x-%x-%x\n", id[:4], id[4:6], id[6:8], id[8:10], id[10:]), 0o444); err != nil {
		return err
	}
	if err := unix.Mount(file, paths.BootID, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("cannot mount the node's boot ID: %w", err)
	}
	return nil
}

// startPowerButton creates the named pipe through which gpcsd requests a reboot, because a node has no systemd. The
// returned channel is closed by the first write. init must then exit, which powers the node off.
func startPowerButton() (pressed <-chan struct{}, err error) {
	if err := unix.Mkfifo(paths.SandboxPowerButton, 0o600); err != nil {
		return nil, fmt.Errorf("cannot create the power button: %w", err)
	}
	pipe, err := os.OpenFile(paths.SandboxPowerButton, os.O_RDWR, 0) // O_RDONLY would block until there is a writer
	if err != nil {
		return nil, err
	}
	written := make(chan struct{})
	go func() { // runs for the lifetime of the node
		if _, err := pipe.Read(make([]byte, 1)); err == nil {
			close(written)
		}
	}()
	return written, nil
}
