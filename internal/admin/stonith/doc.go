// Package stonith edits fencing levels, the disks of SCSI fence devices, and the devices and levels that
// stonith_admin registers. Package resource creates and changes fence devices.
package stonith
