// Package resource edits resources and fence devices in the CIB: primitives, their operations, groups and clones,
// their state, and the constraints that move or ban them.
//
// Like the other packages that edit one subject in the CIB, it is pure. Its functions take a CIB, arguments and agent
// metadata, and return reports. They modify the CIB in place, so pass a copy, and discard the copy if a report is an
// error.
package resource
