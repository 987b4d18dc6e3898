// Package filescmd declares the commands that list, compare and copy the files of resources.
package filescmd
