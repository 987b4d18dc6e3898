package builtin

// SBDAgent is the name of the fence agent for SBD shared disks. If it is not installed, gpcs uses a built-in version.
const SBDAgent = "fence_sbd"

// sbdParameters are the parameters that the built-in fence_sbd supports.
var sbdParameters = []fenceParameter{
	{"action", "string", "reboot", "Action to run: on, off, reboot, status, list, monitor or metadata"},
	{"crashdump", "boolean", "", "Crash the node's kernel, so that it writes a dump, instead of resetting the node or powering it off"},
	{"delay", "second", "0", "Seconds to wait before writing the fence message to the disks"},
	{"devices", "string", "", "Comma-separated list of one to three shared disks; the default is the node's SBD_DEVICE"},
	{"method", "select", "cycle", "Reboot method: cycle (the node resets itself) or onoff (the node must then be powered on manually)"},
	{"plug", "string", "", "Name of the node's slot on the disks"},
	{"port", "string", "", "Name of the node's slot on the disks"},
	{"power_timeout", "second", "", "Ignored; the timeout stored on the disks and the cluster's timeouts apply"},
	{"power_wait", "second", "0", "Seconds to wait between power-off and power-on during a reboot with method=onoff"},
	{"retry_on", "integer", "1", "Number of times to retry the on action if the node's slot is not cleared"},
	{"stonith_status_sleep", "second", "", "Seconds between polls of the node's slot after an off or on action"},
}

func sbdMetadata() string {
	return fenceMetadata(SBDAgent, "Fence agent for SBD",
		"Writes a fence message to the node's slot on the shared disks and waits until the node has reset itself.",
		sbdParameters, []string{`name="list"`})
}
