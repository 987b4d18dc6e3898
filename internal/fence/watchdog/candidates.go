package watchdog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
)

// The modules that gpcs loads. Some distributions keep udev from loading any watchdog driver.
const (
	softdog  = "softdog"
	emulated = "i6300esb" // the watchdog of QEMU, libvirt and Proxmox
)

// identities maps these modules to the identity of their devices.
var identities = map[string]string{softdog: "Software Watchdog", emulated: "i6300ESB timer"}

// modulesFile lists the module of the node's watchdog.
const modulesFile = "/etc/modules-load.d/gpcs-watchdog.conf"

// Candidates returns the watchdogs that the node has or can load, best first. It opens none of them, because that would
// start it.
func Candidates(ctx context.Context, root paths.Root) []api.Watchdog {
	list := devices(root)
	for _, module := range []string{emulated, softdog} {
		isLoaded := slices.ContainsFunc(list, func(w api.Watchdog) bool { return w.Module == module })
		if !isLoaded && (module == softdog || hasEmulatedDevice(root)) && modprobe(ctx, root, "--dry-run", module) == nil {
			w := api.Watchdog{Module: module, Identity: identities[module], IsSoftware: module == softdog}
			if w.IsSoftware {
				w.Problem = SoftdogProblem(root)
			}
			list = append(list, w)
		}
	}
	// An i6300esb was added on purpose. The chipset of a virtual machine may have another watchdog that is not connected.
	rank := map[string]int{emulated: -1, softdog: 1}
	slices.SortStableFunc(list, func(a, b api.Watchdog) int { return cmp.Compare(rank[a.Module], rank[b.Module]) })
	return list
}

// devices describes the node's watchdog devices. It lists the first one as /dev/watchdog only.
func devices(root paths.Root) (list []api.Watchdog) {
	names := List(root)
	for _, name := range names {
		if name == Default+"0" && slices.Contains(names, Default) {
			continue
		}
		w := api.Watchdog{Device: name, Identity: attribute(root, name, "identity")}
		if _, err := os.Stat(root.Join("/sys/module/" + softdog)); err == nil && w.Identity == "" && attribute(root, name, "uevent") != "" {
			w.Identity = identities[softdog] // the kernel does not say which device it is, so assume the weakest
		}
		for module, identity := range identities {
			if w.Identity == identity {
				w.Module, w.IsSoftware = module, module == softdog
			}
		}
		switch {
		case attribute(root, name, "nowayout") == "1":
			w.Problem = "it cannot be stopped (nowayout), so a stop of the cluster would reset the node"
		case attribute(root, name, "state") == "active":
			w.Problem = "another program uses it, for example systemd with RuntimeWatchdogSec"
		case w.IsSoftware:
			w.Problem = SoftdogProblem(root)
		}
		list = append(list, w)
	}
	return list
}

// attribute returns an attribute of a watchdog in sysfs, or "" if the kernel does not provide it.
func attribute(root paths.Root, device, name string) string {
	if info, err := os.Stat(root.Join(device)); err != nil || info.Mode()&fs.ModeNamedPipe != 0 {
		return "" // the watchdog of a sandbox node is not the one in the host's sysfs
	}
	text, _ := os.ReadFile(filepath.Join(sysfsDir(root, device), name))
	return strings.TrimSpace(string(text))
}

// IsStopped reports whether the kernel says that a watchdog is not counting down.
func IsStopped(root paths.Root, device string) bool {
	return attribute(root, device, "state") == "inactive"
}

func hasEmulatedDevice(root paths.Root) bool {
	files, _ := filepath.Glob(root.Join("/sys/bus/pci/devices") + "/*/modalias") // the pattern is valid
	return slices.ContainsFunc(files, func(name string) bool {
		alias, _ := os.ReadFile(name)
		return strings.HasPrefix(string(alias), "pci:v00008086d000025AB")
	})
}

// Provide returns the device of a candidate. It loads the candidate's module, now and at each boot.
func Provide(ctx context.Context, root paths.Root, device, module string) (string, error) {
	if _, isKnown := identities[module]; module != "" && !isKnown {
		return "", fmt.Errorf("'%s' is not a watchdog module that gpcs loads", module)
	}
	if module != "" && device == "" {
		if err := modprobe(ctx, root, module); err != nil {
			return "", err
		}
	}
	list := devices(root)
	at := slices.IndexFunc(list, func(w api.Watchdog) bool {
		return w.Module == module && (w.Device == device || device == "" && module != "")
	})
	switch {
	case at < 0:
		return "", fmt.Errorf("there is no watchdog '%s'. See 'pcs stonith sbd watchdog list'", cmp.Or(device, module))
	case list[at].Problem != "":
		return "", fmt.Errorf("watchdog %s cannot be used: %s", list[at].Device, list[at].Problem)
	case module == "":
		return device, nil
	}
	if err := os.MkdirAll(filepath.Dir(root.Join(modulesFile)), 0o755); err != nil {
		return "", err
	}
	return list[at].Device, atomicfile.Write(root.Join(modulesFile), []byte("# The cluster's watchdog, from 'pcs cluster protect'.\n"+module+"\n"), 0o644)
}

// LoadModule loads the module that Provide has recorded, if there is one. systemd skips a module that is on a deny list, as
// watchdog drivers are on Ubuntu.
func LoadModule(ctx context.Context, root paths.Root) error {
	text, _ := os.ReadFile(root.Join(modulesFile)) // most nodes have no such file
	for line := range strings.Lines(string(text)) {
		if module := strings.TrimSpace(line); identities[module] != "" {
			return modprobe(ctx, root, module)
		}
	}
	return nil
}

func modprobe(ctx context.Context, root paths.Root, args ...string) error {
	const timeout = 20 * time.Second
	if root.Join("/") == "/" && !ownsKernel() {
		return errors.New("a container cannot load kernel modules")
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, program := range []string{root.Join("/usr/sbin/modprobe"), root.Join("/sbin/modprobe")} {
		if _, err := os.Stat(program); err != nil {
			continue
		}
		if output, err := launch.Command(program, args...).CombinedOutput(ctx); err != nil {
			return fmt.Errorf("modprobe %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(output)))
		}
		return nil
	}
	return errors.New("modprobe is not installed")
}
