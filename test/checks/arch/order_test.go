package arch

import (
	"slices"
	"strings"
	"testing"
)

// importOrder lists the directories of internal/. Each may import only itself and those before it.
var importOrder = []string{
	"base", "sandbox", "auth", "cib", "conf", "agent", "api", "cluster", "fence", "engine", "history", "status", "admin",
	"remote", "webui", "server", "daemon", "cli",
}

func topDirectory(pkg string) string {
	top, _, _ := strings.Cut(pkg, "/")
	return top
}

func TestImportOrder(t *testing.T) {
	for _, file := range parseSources(t) {
		from := topDirectory(file.pkg)
		position := slices.Index(importOrder, from)
		if position < 0 {
			t.Errorf("%s: directory %s is not in importOrder", file.name, from)
			continue
		}
		for _, path := range file.imports() {
			pkg, internal := strings.CutPrefix(path, "gpcs/internal/")
			switch to := topDirectory(pkg); {
			case strings.HasPrefix(path, "gpcs/") && !internal:
				t.Errorf("%s imports %s, which is outside internal/", file.name, path)
			case !internal:
			case slices.Index(importOrder, to) > position:
				t.Errorf("%s imports %s, but %s comes after %s", file.name, path, to, from)
			case from == "cli" && (to == "daemon" || to == "server"):
				t.Errorf("%s imports %s, but the CLI must reach the daemon through the API", file.name, path)
			}
		}
	}
}
