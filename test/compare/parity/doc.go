// Package parity compares gpcs's scheduler with the recorded results of Pacemaker's scheduler regression suite. The
// recordings are not part of the repository; see package recordings.
//
// `make parity` runs TestParity, which prints the number of passing cases by level and tier, and lists the failing
// cases. The test fails if a case no longer passes at a level that expected.tsv lists for it.
package parity
