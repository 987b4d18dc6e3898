// Package stonithcmd declares the commands that fence nodes, and those for fencing levels, SBD and SCSI fencing.
// Package resourcecmd creates and changes fence devices.
package stonithcmd
