// Package arch tests the rules in ARCHITECTURE.md. It also checks that the code names only options that exist, and
// that gpcs and gpcsd are linked statically.
package arch
