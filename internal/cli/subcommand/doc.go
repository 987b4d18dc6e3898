// Package subcommand builds the pcs command tree. A Spec gives the options, help, permission and dry-run support of a
// command. AddDeclared derives the Specs of the commands that package command declares, and FrontEnd adds
// prompts and output to them.
package subcommand
