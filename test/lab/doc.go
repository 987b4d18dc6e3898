// Package lab tests the installed packages on systemd-nspawn nodes, each with its own systemd. The script lab in this
// directory creates the nodes. Run it without arguments to see how to use it interactively.
//
// The tests need root, Debian and the package from `make packages`, and are skipped with a message otherwise. Run them
// with `make lab`. Each test has its own cluster. The first run builds the root file systems from a Debian mirror, and
// stores them in /var/lib/gpcs-test.
package lab
