// Package fix applies a suggested command to a CIB, so that the suggestion can be simulated before it is shown.
package fix
