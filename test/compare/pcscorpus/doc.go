// Package pcscorpus replays recorded pcs calls against gpcs's CLI, in process. expected.txt lists the calls that match
// their recordings, and the test fails if one of them stops matching. To regenerate the list, run go test
// ./test/compare/pcscorpus -update.
//
// The recordings are not part of the repository. The tests that need them are skipped without them; see package
// recordings.
//
// With the flag -pcs, further tests compare gpcs with an installed pcs. They compare speed, calls with scrambled
// arguments, small variations of recorded calls, and calls generated from the grammar in testdata/forms.txt.
package pcscorpus
