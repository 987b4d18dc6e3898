// Package subcommand builds the pcs command tree. Each command has a command.Descriptor, which gives its options, help,
// permission and dry-run support. AddDeclared adds the commands that have a request type in the registry, and
// FrontEnd adds prompts and output to them. New adds a command that has only a handler, such as a listing.
package subcommand
