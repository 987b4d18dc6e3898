// Package auth authenticates users and stores a node's credentials. It checks passwords against /etc/shadow or
// through PAM, and validates tokens and sessions against the current state of the account. It also manages known
// hosts with their tokens and pinned certificates, the permissions of users, and the node's own certificate.
//
// Files keep pcsd's formats, paths and modes, so that pcs and pcsd can read them. Additions are either keys in
// known-hosts that pcs ignores, or separate files. The package does not use the network.
//
// DESIGN.md has the rules that span this package and the HTTP servers.
package auth
