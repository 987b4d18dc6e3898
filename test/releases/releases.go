// Package releases reads releases.txt, the only list of the earlier releases of gpcs. The Makefile and the scenarios of
// test/lab/vmlab read that file directly. This package's tests check the documents and scripts that repeat a part of it.
package releases

import (
	_ "embed"
	"fmt"
	"strings"
)

//go:embed releases.txt
var list string

// Release is an earlier release of gpcs.
type Release struct {
	Commit, Version string
	// Format is the number of the directory in test/fixtures that has the files which the release stored.
	Format int
}

// All returns the releases, oldest first. It panics if releases.txt is malformed.
func All() []Release {
	var all []Release
	for line := range strings.Lines(list) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		var r Release
		if _, err := fmt.Sscanln(line, &r.Commit, &r.Version, &r.Format); err != nil {
			panic(fmt.Sprintf("releases.txt: line %q: %v. Write a commit, a version and a format", line, err))
		}
		all = append(all, r)
	}
	return all
}

// Last returns the newest release.
func Last() Release {
	all := All()
	return all[len(all)-1]
}

// Find returns the first release that has the given commit or version.
func Find(name string) (Release, error) {
	for _, r := range All() {
		if r.Commit == name || r.Version == name {
			return r, nil
		}
	}
	return Release{}, fmt.Errorf("%s is not a release. Use a commit or a version from test/releases/releases.txt", name)
}
