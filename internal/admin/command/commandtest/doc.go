// Package commandtest provides a simulated cluster for the tests of commands.
package commandtest
