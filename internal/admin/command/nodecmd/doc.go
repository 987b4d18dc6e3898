// Package nodecmd declares the commands for node modes and attributes, remote and guest nodes, rolling reboots and
// drills.
package nodecmd
