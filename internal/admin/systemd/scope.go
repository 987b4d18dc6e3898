package systemd

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"
	godbus "github.com/godbus/dbus/v5"

	"gpcs/internal/base/paths"
)

// scopeTimeout limits the creation of a scope.
const scopeTimeout = 30 * time.Second

// EnterScope moves this process into the new transient unit NAME.scope, as "systemd-run --scope" does. Nothing that
// happens to its previous unit then affects the process or its later children. Without systemd, EnterScope does
// nothing.
func EnterScope(ctx context.Context, root paths.Root, name, description string) error {
	if !managed(root) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, scopeTimeout)
	defer cancel()
	conn, err := dbus.NewWithContext(ctx)
	if err != nil {
		return fmt.Errorf("connect to systemd: %w", err)
	}
	defer conn.Close()
	unit, done := name+".scope", make(chan string, 1)
	properties := []dbus.Property{dbus.PropDescription(description), dbus.PropPids(uint32(os.Getpid())),
		{Name: "CollectMode", Value: godbus.MakeVariant("inactive-or-failed")}}
	if _, err := conn.StartTransientUnitContext(ctx, unit, "fail", properties, done); err != nil {
		return fmt.Errorf("create %s: %w", unit, err)
	}
	select {
	case result := <-done:
		if result != "done" {
			return fmt.Errorf("create %s: the result of systemd's job is %q", unit, result)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("create %s: %w", unit, ctx.Err())
	}
}
