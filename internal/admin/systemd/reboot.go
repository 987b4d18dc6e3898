package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

// rebootTimeout limits the request that starts a reboot.
const rebootTimeout = 30 * time.Second

// inSandbox reports whether root belongs to a sandbox node.
func inSandbox(root paths.Root) bool {
	info, err := os.Lstat(root.Join(paths.SandboxPowerButton))
	return err == nil && info.Mode().Type() == fs.ModeNamedPipe
}

// simulatedHost is a machine.Machine that simulates its own shutdown and reboot.
type simulatedHost interface{ SimulateReboot() }

// CheckReboot returns an error if Reboot cannot work on this host.
func CheckReboot(m machine.Machine, root paths.Root) error {
	if _, isSimulated := m.(simulatedHost); !isSimulated && !inSandbox(root) && !managed(root) {
		return errors.New("the host does not run systemd")
	}
	return nil
}

// Reboot tells systemd to reboot the host, and returns once the shutdown has begun. A sandbox node is powered off instead.
// Reboot never calls reboot(2) itself. Under an alternate root directory, it never contacts systemd.
func Reboot(ctx context.Context, m machine.Machine, root paths.Root) error {
	if err := CheckReboot(m, root); err != nil {
		return err
	}
	if host, ok := m.(simulatedHost); ok {
		host.SimulateReboot()
		return nil
	}
	if inSandbox(root) {
		button, err := os.OpenFile(root.Join(paths.SandboxPowerButton), os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		_, err = button.WriteString("\n")
		return errors.Join(err, button.Close())
	}
	ctx, cancel := context.WithTimeout(ctx, rebootTimeout)
	defer cancel()
	conn, err := connect(ctx)
	if err != nil {
		return fmt.Errorf("connect to systemd: %w", err)
	}
	defer conn.Close()
	if _, err := conn.StartUnitContext(ctx, "reboot.target", "replace-irreversibly", nil); err != nil {
		return fmt.Errorf("start reboot.target: %w", err)
	}
	return nil
}
