// Package shell formats command lines for a POSIX shell.
package shell
