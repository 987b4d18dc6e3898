package sandbox

import (
	"path/filepath"

	"github.com/vishvananda/netlink"
)

// containersDir is podman's configuration directory; see containers.conf(5). It exists if podman is installed.
const containersDir = "/etc/containers"

// containerFiles configures podman to run inside a node. Cgroups are disabled, because a nested cgroup namespace has no
// controllers to delegate. The vfs storage driver is used, because overlays cannot be nested. A separate graphroot
// hides the host's images and containers.
var containerFiles = map[string]string{
	"containers.conf": `[containers]
cgroups = "disabled"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
`,
	"storage.conf": `[storage]
driver = "vfs"
runroot = "/run/containers/storage"
graphroot = "/var/lib/gpcs-sandbox/containers"
`,
}

// configurePodman writes containerFiles if podman is installed.
func configurePodman() error {
	if !exists(containersDir) {
		return nil
	}
	for name, text := range containerFiles {
		if err := replaceFile(filepath.Join(containersDir, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// keepBridgeAddresses pins the MAC address of each new bridge in the node, as udev does with
// MACAddressPolicy=persistent. Otherwise a bridge uses the address of one of its ports, which changes when a container
// exits. The other containers would then lose connectivity until their ARP entries expire.
func keepBridgeAddresses() error {
	links := make(chan netlink.LinkUpdate, 16)
	if err := netlink.LinkSubscribe(links, nil); err != nil {
		return err
	}
	go func() { // runs for the lifetime of the node
		kept := map[int]bool{}
		for u := range links {
			at := u.Attrs()
			if u.Type() == "bridge" && !kept[at.Index] && len(at.HardwareAddr) > 0 {
				kept[at.Index] = netlink.LinkSetHardwareAddr(u.Link, at.HardwareAddr) == nil // the bridge may have been deleted
			}
		}
	}()
	return nil
}
