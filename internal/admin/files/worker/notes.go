package worker

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
)

// packagedDirectories hold the files that the installation of a package provides on each node.
var packagedDirectories = []string{"/lib", "/lib64", "/usr/lib", "/usr/lib64", "/usr/share", "/var/lib/httpd", "/etc/crypto-policies"}

// notes reports the links and includes that lead out of the resource's files, and the files that cannot be copied.
func (r *resource) notes(ctx context.Context, m *api.FileManifest) (notes []string) {
	const maxNotes, maxConfigSize = 20, 256 << 10
	isOutside := func(name string) bool {
		return !r.tree.Covers(name) && !r.tree.LeavesOut(name) && !files.AnyContains(packagedDirectories, name)
	}
	add := func(format string, args ...any) {
		if note := fmt.Sprintf(format, args...) + ", which is not one of the resource's files"; len(notes) < maxNotes && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	if r.database != nil {
		for _, name := range r.database.SharedFiles.IncludedFiles(ctx) {
			if info, err := os.Stat(name); err == nil && info.IsDir() {
				name = path.Join(name, "*.conf")
			}
			if isOutside(r.relative(name)) {
				add("the configuration includes %s", name)
			}
		}
	} else if r.Config != "" && isOutside(path.Clean(r.Config)) {
		add("the configuration is in %s", r.Config)
	}
	linked := map[string]bool{}
	for _, e := range m.Entries {
		if e.Kind == api.KindLeftOut && !r.tree.LeavesOut(e.Path) && len(notes) < maxNotes { // the administrator may not expect it
			notes = append(notes, files.DescribeLeftOut(e))
		}
		if target := path.Clean(e.Content); e.Kind == api.KindLink {
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(e.Path), target)
			}
			if linked[target] = true; isOutside(target) {
				add("%s is a link to %s", e.Path, target)
			}
		}
	}
	for _, e := range m.Entries {
		isUnused := strings.HasSuffix(path.Dir(e.Path), "-available") && !linked[e.Path] || path.Base(e.Path) == "snakeoil.conf" // as on Debian
		if r.Server == "" || r.database != nil || e.Kind != api.KindFile || !files.Contains("/etc", e.Path) || e.Size > maxConfigSize || isUnused {
			continue
		}
		text, _ := r.tree.Read([]api.FilePiece{{Path: e.Path, Length: e.Size}}) // it may have changed
		for _, name := range r.references(text) {
			if isOutside(name) && name != "/" {
				add("%s names %s", e.Path, name)
			}
		}
	}
	return notes
}
