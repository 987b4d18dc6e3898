// Package alert edits and prints alerts and their recipients.
package alert
