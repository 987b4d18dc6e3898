// Package clicorpus replays recorded calls of the Pacemaker tools (crm_resource, cibadmin, iso8601 and others) against
// gpcs's implementations, which run as processes under the tools' names. expected.txt lists the calls that match,
// either completely or in their exit status only. The test fails if a call matches less well than listed. Most
// remaining differences are intentional, because gpcs has its own option descriptions.
//
// The recordings are not part of the repository. The test is skipped without them; see package recordings.
//
// To regenerate the list, run go test ./test/compare/clicorpus -update.
package clicorpus
