// Package grammar parses the building blocks of pcs command lines: name=value pairs, and keywords that introduce their
// own arguments. Its error messages match pcs.
package grammar
