package watchdog

import (
	"os"
	"regexp"
	"strconv"
	"strings"

	"gpcs/internal/base/paths"
)

// QEMU's q35 chipset has an iTCO watchdog, which Linux drives without an error. Up to machine type 7.2, a pin that the
// guest cannot read suppresses its reset (the property ICH9-LPC.noreboot). The machine types of distributions, such as
// pc-q35-rhel8.6.0, have other version numbers, so they prove nothing.

const (
	chipsetIdentity = "iTCO_wdt"
	// firstResettingQEMU is the major version of the first machine type whose iTCO watchdog resets by default.
	firstResettingQEMU = 8
	// qemuChipsetPCIID is the ICH9 LPC controller with QEMU's subsystem vendor, as it appears in a PCI modalias.
	qemuChipsetPCIID = "v00008086d00002918sv00001AF4"
)

// ChipsetRemedy tells the administrator how to replace an armed watchdog that has a ChipsetProblem.
const ChipsetRemedy = "Add an i6300esb watchdog to the machine, or install the module softdog. " +
	"The node switches to it when you stop and start the cluster there"

var upstreamMachineType = regexp.MustCompile(`^pc-q35-(\d+)\.\d`)

// ChipsetProblem returns, as a clause, why a watchdog that is part of a virtual chipset may never reset the machine. It
// returns "" for any other watchdog.
func ChipsetProblem(root paths.Root, device string) string {
	if identityOf(root, device) != chipsetIdentity {
		return ""
	}
	machineType := smbiosString(root, "product_version")
	if isKnownToReset(machineType) || !isQEMU(root, machineType) {
		return ""
	}
	return "QEMU's iTCO watchdog is known to reset the machine only with machine type pc-q35-8.0 or later"
}

// isKnownToReset reports whether machineType is one of QEMU's own, and has an iTCO watchdog that resets by default.
func isKnownToReset(machineType string) bool {
	match := upstreamMachineType.FindStringSubmatch(machineType)
	if match == nil {
		return false
	}
	major, _ := strconv.Atoi(match[1])
	return major >= firstResettingQEMU
}

// isQEMU reports whether QEMU emulates this machine. A cloud can replace the SMBIOS strings, but the chipset keeps
// QEMU's subsystem vendor.
func isQEMU(root paths.Root, machineType string) bool {
	return smbiosString(root, "sys_vendor") == "QEMU" ||
		strings.HasPrefix(machineType, "pc-q35-") ||
		hasPCIDevice(root, qemuChipsetPCIID)
}

func smbiosString(root paths.Root, name string) string {
	text, _ := os.ReadFile(root.Join("/sys/class/dmi/id/" + name)) // not every machine has SMBIOS
	return strings.TrimSpace(string(text))
}
