// Package resourcecmd declares the commands for resources, including fence devices, and for their agents, defaults
// and tags.
package resourcecmd
