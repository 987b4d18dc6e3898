// Package boothcmd declares the commands that configure booth and grant or revoke its tickets.
package boothcmd
