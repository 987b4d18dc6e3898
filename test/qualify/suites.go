package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// suite is one row of the table.
type suite struct {
	name    string
	command []string
	// needs holds the checks of the prerequisites without which the command would fail, instead of saying NOT RUN.
	needs []func() error
}

// allSuites returns the suites in the order in which they run. stackRoot is the directory with the real stack, which
// the first suite creates. roles is the directory with the checkouts of the Ansible roles and the Puppet module.
func allSuites(stackRoot, roles string) []suite {
	define := func(name, command string, needs ...func() error) suite {
		return suite{name, strings.Fields(command), needs}
	}
	stack := needsPath(filepath.Join(stackRoot, "usr/sbin/pacemakerd"), "Run the suite setup, which installs the real stack")
	role := func(name, project string, dependencies ...string) suite {
		needs := []func() error{needsRoot}
		for _, checkout := range append([]string{project}, dependencies...) {
			needs = append(needs, needsPath(filepath.Join(roles, checkout), "Set ROLES to a directory that has a checkout of "+checkout))
		}
		return suite{name, []string{"make", "roles", "CHECKOUT=" + filepath.Join(roles, project)}, needs}
	}
	return []suite{
		define("setup", "make setup-full", needsRoot),
		define("ci", ".ci/run", needsRoot, stack),
		define("race", "make race", needsRoot, stack),
		define("full", "make test TIER=full", needsRoot, stack),
		define("compat", "make compat", needsRoot),
		define("parity", "make parity"),
		define("parity-cli", "make parity-cli"),
		define("compare-cli", "make compare-cli", needsPath("/usr/sbin/pcs", "Run the suite setup, which installs pcs")),
		define("compare-scheduler", "make compare-scheduler", needsRoot, stack),
		define("compare-tools", "make compare-tools", needsRoot, stack),
		define("twin", "make twin", needsRoot, stack),
		define("twin-timed", "make twin KIND=timed", needsRoot, stack),
		define("twin-fencing", "make twin KIND=fencing", needsRoot, stack),
		define("models", "make models", needsRoot),
		define("sim", "make sim"),
		define("sim-fencing", "make sim KIND=fencing"),
		define("nemesis", "make nemesis SETUP=all", needsRoot),
		define("nemesis-postgresql", "make nemesis-postgresql", needsRoot),
		define("nemesis-postgresql-witness", "make nemesis-postgresql ARGS=-witness", needsRoot),
		define("nemesis-consumers", "make nemesis-consumers", needsRoot, stack),
		define("nemesis-verdict", "make nemesis-verdict", needsRoot),
		define("nemesis-files", "make nemesis-files", needsRoot),
		define("mutants", "make sim-mutants", needsRoot),
		define("release", "make check-release", needsRoot),
		define("packages", "make packages lint-packages", needsRoot),
		define("lab", "make lab", needsRoot),
		role("roles-ha-cluster", "ha_cluster", "firewall", "selinux", "certificate"),
		role("roles-ha-cluster-pacemaker", "ansible.ha-cluster-pacemaker", "ansible.pcs-modules-2"),
		role("roles-puppet", "puppet-corosync"),
		define("vmlab", "make vmlab", needsRoot),
		define("bench", "make bench", needsRoot),
		define("bench-large", "make bench-large", needsRoot),
		define("bench-files", "make bench-files", needsRoot),
		define("bench-web", "make bench-web", needsRoot),
		define("bench-compare", "make bench-compare", needsRoot, stack),
	}
}

func needsRoot() error {
	if os.Geteuid() != 0 {
		return errors.New("needs root. Run 'sudo make qualify'")
	}
	return nil
}

func needsPath(path, remedy string) func() error {
	return func() error {
		if _, err := os.Stat(path); err != nil {
			return fmt.Errorf("needs %s. %s", path, remedy)
		}
		return nil
	}
}

// checkPrerequisites returns the error for the first prerequisite that is missing.
func (s suite) checkPrerequisites() error {
	for _, check := range s.needs {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}
