// Package switchovercmd declares the command that moves the promoted role of a resource to another node.
package switchovercmd
