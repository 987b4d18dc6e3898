package agents

import (
	"os"
	"path/filepath"
)

// ProtectSecretDir creates the directory of a resource below SecretsDir. It closes both directories to everybody but
// root, also if they exist already.
func ProtectSecretDir(dir string) error {
	secrets := filepath.Dir(dir)
	if err := os.MkdirAll(filepath.Dir(secrets), 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := os.Chmod(secrets, 0o700); err != nil {
		return err
	}
	return os.Chmod(dir, 0o700)
}
