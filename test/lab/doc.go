// Package lab tests the installed packages on systemd-nspawn nodes, each with its own systemd. The script lab in this
// directory creates the nodes. Run it without arguments to see how to use it interactively.
//
// The tests need root, Debian and the package from `make packages`, and are skipped with a message otherwise. Run them
// with `make lab`. Each test has its own cluster. The first run builds the root file systems from a Debian mirror, and
// stores them in /var/lib/gpcs-test.
//
// TestPair uses the features together, in README's cluster. To extend it, add a step to the list in pair_test.go. Runs
// with different values of LAB_SUITE can share a machine:
//
//	LAB_SUITE=trixie go test -v -timeout 1h -artifacts -run TestPair ./test/lab -args -lab
//
// The TestPatchDay tests measure rolling updates under pgbench, with gpcs and with Patroni. They log each round:
//
//	go test -v -timeout 3h -artifacts -run TestPatchDay ./test/lab -args -lab -rounds 20
//
// The containers share this machine's page cache, so a simulated power loss does not lose unsynchronized writes.
package lab
