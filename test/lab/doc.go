// Package lab tests the installed Debian package on systemd-nspawn nodes, each with its own systemd. An external tool,
// called the lab, creates the nodes; the function boot shows where it is installed.
//
// The tests need root, Debian, the lab and the package from `make packages`, and are skipped with a message otherwise.
// Run them with `make lab`. Each test has its own cluster.
package lab
