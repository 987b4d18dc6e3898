// Package resource implements the command groups "pcs resource" and "pcs tag": the subcommands that print, and those
// that do more than run a request. The other subcommands are created from their descriptors in package resourcecmd.
//
// Most files are named after a subcommand. legacy.go translates the syntax of older pcs versions.
package resource
