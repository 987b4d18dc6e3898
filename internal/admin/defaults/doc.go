// Package defaults edits and prints the resource defaults and the operation defaults.
package defaults
