package watchdog

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
)

// The kernel numbers watchdogs in the order in which their drivers load, so the path in SBD_WATCHDOG_DEV can name
// another device after a boot. The watchdog that gpcs has chosen is therefore also recorded by its identity.

const (
	// choiceFile lists the module of the node's watchdog. The rest of the choice is in a comment, which systemd and
	// release 0.5 ignore.
	choiceFile     = "/etc/modules-load.d/gpcs-watchdog.conf"
	identityPrefix = "# identity of "
)

// choice is the content of choiceFile.
type choice struct {
	module string // "" if gpcs does not load the driver
	// path is the value of SBD_WATCHDOG_DEV that stands for the device with this identity. Both are empty in a file of
	// release 0.5.
	path, identity string
}

// loadChoice reads choiceFile. It ignores modules that gpcs does not load itself.
func loadChoice(root paths.Root) (c choice) {
	text, _ := os.ReadFile(root.Join(choiceFile)) // most nodes have no such file
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if rest, found := strings.CutPrefix(line, identityPrefix); found {
			c.path, c.identity, _ = strings.Cut(rest, ": ")
		} else if moduleIdentities[line] != "" && c.module == "" {
			c.module = line
		}
	}
	return c
}

// saveChoice replaces choiceFile. If c has no identity, it removes the file, so that an earlier choice does not apply.
func saveChoice(root paths.Root, c choice) error {
	name := root.Join(choiceFile)
	if c.identity == "" { // the kernel does not describe the device
		if err := os.Remove(name); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text := "# The cluster's watchdog, from 'pcs cluster protect'.\n" +
		identityPrefix + c.path + ": " + c.identity + "\n"
	if c.module != "" {
		text += c.module + "\n"
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(name, []byte(text), 0o644)
}

// LoadModule loads the module that Provide has recorded, if there is one. systemd skips a module that is on a deny
// list, as watchdog drivers are on Ubuntu.
func LoadModule(ctx context.Context, root paths.Root) error {
	if module := loadChoice(root).module; module != "" {
		return modprobe(ctx, root, module)
	}
	return nil
}

// Locate returns the current path of the watchdog that a value of SBD_WATCHDOG_DEV stands for. If the recorded watchdog
// is missing, it returns the configured path together with an error.
func Locate(root paths.Root, configured string) (string, error) {
	identity := chosenIdentity(root, configured)
	if identity == "" || identityOf(root, configured) == identity {
		return configured, nil
	}
	for _, w := range devices(root) {
		if w.Identity == identity {
			return w.Device, nil
		}
	}
	return configured, fmt.Errorf("the watchdog '%s' is missing. "+
		"Load its driver, or delete %s if you have replaced it. Then stop and start the cluster on that node",
		identity, choiceFile)
}

// chosenIdentity returns the identity of the watchdog that a value of SBD_WATCHDOG_DEV stands for, or "" if none is
// recorded.
func chosenIdentity(root paths.Root, configured string) string {
	c := loadChoice(root)
	switch {
	case c.path == configured:
		return c.identity
	case c.path != "": // the administrator has set another path since the choice
		return ""
	}
	// There is no choice, or release 0.5 has recorded only the module. The path may have been changed since.
	switch {
	case !strings.HasPrefix(configured, Default): // not a path that the kernel numbers, so gpcs has not chosen it
		return ""
	case c.module == softdog && isUsable(root, configured): // it may be a better watchdog than softdog
		return ""
	}
	return moduleIdentities[c.module]
}

// isUsable reports whether device is a watchdog without a known problem.
func isUsable(root paths.Root, device string) bool {
	return slices.ContainsFunc(devices(root), func(w api.Watchdog) bool {
		isSameDevice := sysfsDir(root, w.Device) == sysfsDir(root, device) // the first watchdog has two paths
		return isSameDevice && w.Problem == ""
	})
}

// Replace returns the path of the best usable watchdog, and makes a value of SBD_WATCHDOG_DEV stand for it. It keeps
// the record of a watchdog that is missing, because that watchdog may return.
func Replace(ctx context.Context, root paths.Root, configured string) (string, error) {
	list := Candidates(ctx, root)
	at := slices.IndexFunc(list, func(w api.Watchdog) bool { return w.Problem == "" })
	if at < 0 {
		return "", errors.New("the node has no other usable watchdog")
	}
	w, err := prepare(ctx, root, list[at].Device, list[at].Module)
	if err != nil {
		return "", err
	}
	if _, missing := Locate(root, configured); missing == nil {
		// If this fails, the next start chooses again.
		_ = saveChoice(root, choice{module: w.Module, path: configured, identity: w.Identity})
	}
	return w.Device, nil
}
