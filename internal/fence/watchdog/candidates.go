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
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
)

// The modules that gpcs loads. Some distributions keep udev from loading any watchdog driver.
const (
	softdog  = "softdog"
	emulated = "i6300esb" // the watchdog of QEMU, libvirt and Proxmox
)

const emulatedPCIID = "v00008086d000025AB"

// identities maps these modules to the identity of their devices.
var identities = map[string]string{softdog: "Software Watchdog", emulated: "i6300ESB timer"}

// Candidates returns the watchdogs that the node has or can load, best first. It opens none of them, because that would
// start it.
func Candidates(ctx context.Context, root paths.Root) []api.Watchdog {
	list := devices(root)
	for _, module := range []string{emulated, softdog} {
		isLoaded := slices.ContainsFunc(list, func(w api.Watchdog) bool { return w.Module == module })
		if !isLoaded && (module == softdog || hasPCIDevice(root, emulatedPCIID)) && modprobe(ctx, root, "--dry-run", module) == nil {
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
		w := api.Watchdog{Device: name, Identity: identityOf(root, name)}
		if _, err := os.Stat(root.Join("/sys/module/" + softdog)); err == nil && w.Identity == "" && attribute(root, name, "uevent") != "" {
			w.Identity = identities[softdog] // the kernel does not say which device it is, so assume the weakest
		}
		for module, identity := range identities {
			if w.Identity == identity {
				w.Module, w.IsSoftware = module, module == softdog
			}
		}
		switch {
		case ChipsetProblem(root, name) != "":
			w.Problem = ChipsetProblem(root, name)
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

// identityOf returns the identity of a watchdog. If the kernel does not provide it, it returns the name of the driver, or "".
func identityOf(root paths.Root, device string) string {
	identity := attribute(root, device, "identity")
	if identity == "" && attribute(root, device, "uevent") != "" {
		if driver := Describe(root, device).Driver; driver != nil {
			return *driver
		}
	}
	return identity
}

// IsStopped reports whether the kernel says that a watchdog is not counting down.
func IsStopped(root paths.Root, device string) bool {
	return attribute(root, device, "state") == "inactive"
}

// hasPCIDevice reports whether the modalias of a PCI device begins with id.
func hasPCIDevice(root paths.Root, id string) bool {
	files, _ := filepath.Glob(root.Join("/sys/bus/pci/devices") + "/*/modalias") // the pattern is valid
	return slices.ContainsFunc(files, func(name string) bool {
		alias, _ := os.ReadFile(name)
		return strings.HasPrefix(string(alias), "pci:"+id)
	})
}

// Provide returns the device of a candidate. It loads the candidate's module, and records the choice for Locate.
func Provide(ctx context.Context, root paths.Root, device, module string) (string, error) {
	w, err := prepare(ctx, root, device, module)
	if err != nil {
		return "", err
	}
	return w.Device, saveChoice(root, choice{module: w.Module, path: w.Device, identity: w.Identity})
}

// prepare loads the module of a candidate, and checks that its device is usable.
func prepare(ctx context.Context, root paths.Root, device, module string) (api.Watchdog, error) {
	if _, isKnown := identities[module]; module != "" && !isKnown {
		return api.Watchdog{}, fmt.Errorf("'%s' is not a watchdog module that gpcs loads", module)
	}
	if module != "" && device == "" {
		if err := modprobe(ctx, root, module); err != nil {
			return api.Watchdog{}, err
		}
	}
	list := devices(root)
	at := slices.IndexFunc(list, func(w api.Watchdog) bool {
		return w.Module == module && (w.Device == device || device == "" && module != "")
	})
	switch {
	case at < 0:
		return api.Watchdog{}, fmt.Errorf("there is no watchdog '%s'. See 'pcs stonith sbd watchdog list'", cmp.Or(device, module))
	case list[at].Problem != "":
		return api.Watchdog{}, fmt.Errorf("watchdog %s cannot be used: %s", list[at].Device, list[at].Problem)
	}
	return list[at], nil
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
