// Package packaging contains only tests. They run the scripts that verify the packages.
package packaging

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/version"
)

// exitMissingPrerequisite is the exit status of a check that cannot run on this machine.
const exitMissingPrerequisite = 3

func TestPackages(t *testing.T) {
	for _, check := range []string{"verify-selinux", "verify-rpm", "verify-deb"} {
		t.Run(check, func(t *testing.T) {
			out, err := exec.Command("./" + check).CombinedOutput()
			var exit *exec.ExitError
			if errors.As(err, &exit) && exit.ExitCode() == exitMissingPrerequisite {
				t.Skipf("NOT RUN: %s", out)
			}
			if err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// dlm_controld must have the same PATH whether the cluster or systemd starts it.
func TestDLMDropIn_UsesAgentPath(t *testing.T) {
	text, err := os.ReadFile("systemd/dlm.service.d/gpcs.conf")
	if err != nil || !strings.Contains(string(text), "\nEnvironment=PATH="+paths.AgentPath+"\n") {
		t.Errorf("the PATH is not %s (%v):\n%s", paths.AgentPath, err, text)
	}
}

// Automation reads these versions from the package manager, and must get those that the programs print.
func TestTransitionalPackages_HaveCompatibleVersions(t *testing.T) {
	table, err := os.ReadFile("transitional/packages")
	if err != nil {
		t.Fatal(err)
	}
	versions := map[string]string{"pcs": version.PCS, "corosync": version.Corosync, "pacemaker": version.Pacemaker}
	for line := range strings.Lines(string(table)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		row := strings.Fields(line)
		name := row[1]
		if strings.HasPrefix(name, "pacemaker-") {
			name = "pacemaker"
		}
		if want, ok := versions[name]; ok && row[2] != want {
			t.Errorf("the %s package %s has version %s, want %s", row[0], row[1], row[2], want)
		}
	}
}
