// Package constraintcmd declares the commands for location, colocation, order and ticket constraints.
package constraintcmd
