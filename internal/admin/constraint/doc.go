// Package constraint adds, removes and formats the constraints in a CIB. Each constraint type has its own file. It
// performs no I/O.
package constraint
