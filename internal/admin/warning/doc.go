// Package warning finds the risks in a valid configuration change, such as an ordering cycle or a possible split brain.
package warning
