package watchdog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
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
	i6300esb = "i6300esb" // the watchdog of QEMU, libvirt and Proxmox
)

// i6300esbPCIID is the vendor and device ID of an i6300esb, as they appear in a PCI modalias.
const i6300esbPCIID = "v00008086d000025AB"

// moduleIdentities maps these modules to the identity of their devices.
var moduleIdentities = map[string]string{softdog: "Software Watchdog", i6300esb: "i6300ESB timer"}

// Candidates returns the watchdogs that the node has or can load, best first. It opens none of them, because that would
// start it.
func Candidates(ctx context.Context, root paths.Root) []api.Watchdog {
	list := devices(root)
	for _, module := range []string{i6300esb, softdog} {
		isLoaded := slices.ContainsFunc(list, func(w api.Watchdog) bool { return w.Module == module })
		if isLoaded || !canLoad(ctx, root, module) {
			continue
		}
		w := api.Watchdog{Module: module, Identity: moduleIdentities[module], IsSoftware: module == softdog}
		if w.IsSoftware {
			w.Problem = SoftdogProblem(root)
		}
		list = append(list, w)
	}
	// An i6300esb comes first, because it was added on purpose. The chipset of a virtual machine may have another
	// watchdog that is not connected. softdog comes last, because it depends on a working kernel.
	rank := map[string]int{i6300esb: -1, softdog: 1}
	slices.SortStableFunc(list, func(a, b api.Watchdog) int { return cmp.Compare(rank[a.Module], rank[b.Module]) })
	return list
}

// canLoad reports whether a module is installed, and would provide a watchdog on this machine.
func canLoad(ctx context.Context, root paths.Root, module string) bool {
	if module == i6300esb && !hasPCIDevice(root, i6300esbPCIID) {
		return false
	}
	return modprobe(ctx, root, "--dry-run", module) == nil
}

// devices describes the node's watchdog devices. It lists the first one as /dev/watchdog only.
func devices(root paths.Root) (list []api.Watchdog) {
	names := List(root)
	for _, name := range names {
		isAliasOfDefault := name == Default+"0" && slices.Contains(names, Default)
		if !isAliasOfDefault {
			list = append(list, describeDevice(root, name))
		}
	}
	return list
}

// describeDevice identifies a watchdog device, and checks whether the cluster can use it.
func describeDevice(root paths.Root, device string) api.Watchdog {
	w := api.Watchdog{Device: device, Identity: identityOf(root, device)}
	if w.Identity == "" && isSoftdogLoaded(root) && isInSysfs(root, device) {
		w.Identity = moduleIdentities[softdog] // the kernel does not say which device it is, so assume the weakest
	}
	for module, identity := range moduleIdentities {
		if w.Identity == identity {
			w.Module = module
		}
	}
	w.IsSoftware = w.Module == softdog
	switch chipsetProblem := ChipsetProblem(root, device); {
	case chipsetProblem != "":
		w.Problem = chipsetProblem
	case sysfsAttribute(root, device, "nowayout") == "1":
		w.Problem = "it cannot be stopped (nowayout), so a stop of the cluster would reset the node"
	case sysfsAttribute(root, device, "state") == "active":
		w.Problem = "another program uses it, for example systemd with RuntimeWatchdogSec"
	case w.IsSoftware:
		w.Problem = SoftdogProblem(root)
	}
	return w
}

// Provide returns the device of a candidate. It loads the candidate's module, and records the choice for Locate.
func Provide(ctx context.Context, root paths.Root, device, module string) (string, error) {
	w, err := prepare(ctx, root, device, module)
	if err != nil {
		return "", err
	}
	return w.Device, saveChoice(root, choice{module: w.Module, path: w.Device, identity: w.Identity})
}

// prepare loads the module of a candidate, and checks that its device is usable. device and module are the fields of
// an entry of Candidates. They can come from an API request, so prepare accepts only known modules and listed devices.
func prepare(ctx context.Context, root paths.Root, device, module string) (api.Watchdog, error) {
	if _, isKnown := moduleIdentities[module]; module != "" && !isKnown {
		return api.Watchdog{}, fmt.Errorf("'%s' is not a watchdog module that gpcs loads", module)
	}
	needsLoading := module != "" && device == "" // such a candidate has no path yet
	if needsLoading {
		if err := modprobe(ctx, root, module); err != nil {
			return api.Watchdog{}, err
		}
	}
	list := devices(root)
	at := slices.IndexFunc(list, func(w api.Watchdog) bool {
		return w.Module == module && (needsLoading || w.Device == device)
	})
	switch {
	case at < 0:
		return api.Watchdog{}, fmt.Errorf("there is no watchdog '%s'. See 'pcs stonith sbd watchdog list'",
			cmp.Or(device, module))
	case list[at].Problem != "":
		return api.Watchdog{}, fmt.Errorf("watchdog %s cannot be used: %s", list[at].Device, list[at].Problem)
	}
	return list[at], nil
}

// modprobe runs the modprobe of the node's root directory.
func modprobe(ctx context.Context, root paths.Root, args ...string) error {
	const timeout = 20 * time.Second
	if isRealRoot(root) && !ownsKernel() {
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
