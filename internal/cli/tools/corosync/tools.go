// Package corosync implements the Corosync tools, including those for the quorum device and the qnetd server.
package corosync

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"corosync": {
			Summary: "Check a Corosync configuration file.",
			Example: "--test --config new.conf",
			Main:    corosync,
		},
		"corosync-cfgtool": {
			Summary: "Show the cluster's links, or reload corosync.conf.",
			Example: "--status",
			Main:    cfgtool,
		},
		"corosync-cmapctl": {
			Summary: "Show Corosync's configuration and runtime keys.",
			Example: "--get totem.cluster_name",
			Main:    cmapctl,
		},
		"corosync-cpgtool": {
			Summary: "Show the process groups and their members.",
			Example: "--names",
			Main:    cpgtool,
		},
		"corosync-keygen": {
			Summary: "Generate the key that the nodes of a cluster share.",
			Example: "--key-file new.key",
			Main:    keygen,
		},
		"corosync-quorumtool": {
			Summary: "Show the quorum status, or set the expected votes.",
			Example: "--status",
			Main:    quorumtool,
		},
		"corosync-qdevice-net-certutil": {
			Summary: "Manage the certificate that this node presents to its qnetd server.",
			Example: "--init --certificate qnetd-cacert.crt",
			Main:    qdeviceCertutil,
		},
		"corosync-qdevice-tool": {
			Summary: "Show or stop the quorum device client on this node.",
			Example: "--status",
			Main:    qdeviceTool,
		},
		"corosync-qnetd-certutil": {
			Summary: "Create the certificates of a qnetd server, and sign cluster certificates.",
			Example: "--init",
			Main:    qnetdCertutil,
		},
		"corosync-qnetd-tool": {
			Summary: "Show the status of the local qnetd server and its connected clusters.",
			Example: "--list",
			Main:    qnetdTool,
		},
	}
}
