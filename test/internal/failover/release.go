package failover

import (
	"fmt"
	"os/exec"
)

// BuildRelease builds the programs of a commit in the existing directory dir, with that commit's own build script.
func BuildRelease(commit, dir string) error {
	const script = `set -e; dir=$(realpath "$2"); source=$(mktemp -d); trap 'rm -r "$source"' EXIT
		git -C "$(git rev-parse --show-toplevel)" archive -o "$source/all.tar" "$1"
		tar -xf "$source/all.tar" -C "$source"
		chmod 755 "$dir"; CGO_ENABLED=0 "$source/scripts/build" "$dir"`
	if output, err := exec.Command("sh", "-c", script, "sh", commit, dir).CombinedOutput(); err != nil {
		return fmt.Errorf("build release %s: %w\n%s", commit, err, output)
	}
	return nil
}
