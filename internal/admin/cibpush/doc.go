// Package cibpush replaces the CIB or one of its sections, or applies the difference between two CIBs.
package cibpush
