// Package accesscmd declares the commands for CIB ACLs and pcsd permissions.
package accesscmd
