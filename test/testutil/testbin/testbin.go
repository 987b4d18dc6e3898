// Package testbin provides the programs gpcs, gpcsd and gpcs-pam to the tests that run them.
package testbin

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Env is the environment variable that names a directory with up-to-date programs. "make test" sets it, so that the
// programs are linked only once.
const Env = "GPCS_TEST_BIN"

// Install puts the programs into dir. It copies them from the directory that Env names, or builds them if Env is not
// set.
func Install(dir string) error {
	cmd := exec.Command("go", "build", "-o", dir+"/", "gpcs/cmd/...")
	// Link statically, as the packages do, because the tests also run the programs in containers.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if built := os.Getenv(Env); built != "" {
		// Copy in a child process. If this process had the files open for writing, a concurrent fork could inherit
		// them, and running the programs would fail with ETXTBSY.
		cmd = exec.Command("install", "-m", "755", filepath.Join(built, "gpcs"), filepath.Join(built, "gpcsd"),
			filepath.Join(built, "gpcs-pam"), dir)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
