// Package arch tests the four rules in ARCHITECTURE.md: the directories of internal/ import each other in one order,
// the packages that make decisions are deterministic, code outside cib reads the CIB through typed accessors, and gpcsd
// starts children only through the launcher.
package arch
