// Package configcmd declares the commands for the configuration as a whole, and for cluster properties, alerts and
// descriptions.
package configcmd
