// Package cli implements the pcs command line. It parses the arguments as pcs does, resolves the command, runs it on a
// CIB file (-f) or through gpcsd, and prints the result. cobra holds the tree of commands and finds the command, but does
// not parse the options, because it lacks the abbreviations and the other rules of pcs.
//
// A subcommand that only runs a request is created from its descriptor under admin/command. The others are here:
// a small command group is one file in this package, and a large group has its own subpackage, with one file per
// subcommand. The CLI changes the CIB only through requests. It makes no decisions for the cluster, and it never
// imports the daemon or the engine's runtime packages.
package cli
