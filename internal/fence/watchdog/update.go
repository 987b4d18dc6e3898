package watchdog

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"gpcs/internal/base/paths"
)

// Update sets variables in the configuration file, and keeps its other lines. The values must need no quotes.
func Update(root paths.Root, values map[string]string) error {
	data, err := os.ReadFile(File(root))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var b strings.Builder
	for line := range strings.Lines(string(data)) {
		if name, _, _ := strings.Cut(line, "="); values[strings.TrimSpace(name)] == "" {
			b.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		b.WriteString(name + "=" + values[name] + "\n")
	}
	return Save(root, []byte(b.String()))
}
