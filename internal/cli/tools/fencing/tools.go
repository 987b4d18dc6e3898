// Package fencing implements stonith_admin, sbd, dlm_stonith and fence_watchdog.
package fencing

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"dlm_stonith": {
			Summary: "Fence a node on behalf of the distributed lock manager.",
			Example: "--node 2",
			Main:    dlmStonith,
		},
		"fence_watchdog": {
			Summary: "Print the metadata of the watchdog fence agent.",
			Example: "--action metadata",
			Main:    tool.WithTextOutput(fenceWatchdogOptions, fenceWatchdog),
		},
		"sbd": {
			Summary: "Initialize, read and write SBD disks.",
			Example: "-d /dev/disk/by-id/scsi-sbd1 list",
			Main:    sbdTool,
		},
		"stonith_admin": {
			Summary: "Fence nodes, and show fence devices and the fencing history.",
			Example: "--history node2",
			Main:    stonithAdmin,
		},
	}
}
