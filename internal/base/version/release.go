// Package version defines the gpcs version, and the versions of pcs, Corosync and Pacemaker that gpcs reports to other
// software. No other package contains version numbers.
package version

import (
	"runtime/debug"
	"strings"
)

// Version is the gpcs version. scripts/build overrides it with the package version.
var Version = "0.6.0"

// commit is the Git commit of this build. scripts/build sets it.
var commit string

// The pcs and Corosync versions that gpcs reports in command output, in its packages and to other nodes. PCS is also
// the pcsd version.
const (
	PCS      = "0.12.3"
	Corosync = "3.1.9"
)

// The Pacemaker release that gpcs emulates. The package, the tools, the CIB, agents and the pcsd API all report it.
const (
	Pacemaker = "3.0.2"
	DC        = Pacemaker + "-gpcs" // dc-version
	Output    = "2.42"              // api-version of XML output

	// Features is the crm_feature_set. It is the oldest feature set of Pacemaker 3.0, because Pacemaker rejects a CIB
	// whose feature set is newer than its own.
	Features = "3.20.0"
)

// IsOwnDC reports whether a dc-version was written by any release of gpcs.
func IsOwnDC(dcVersion string) bool { return strings.Contains(dcVersion, "-gpcs") }

// CIB schemas. Schema is used for a new cluster, and NewestSchema is the newest supported one. FileSchema and
// FileFeatures describe the empty CIB that pcs creates if the file given with -f does not exist.
const (
	Schema       = "pacemaker-3.9"
	NewestSchema = "pacemaker-4.0"
	FileSchema   = "pacemaker-3.1"
	FileFeatures = "3.1.0"
)

// Build identifies a gpcs build. It is empty for a daemon that is too old to report its build.
type Build struct {
	Version string `json:"version,omitempty"`
	Commit  string `json:"commit,omitempty"` // ends in "-dirty" if files were modified; empty if built outside a repository
}

// Current returns the build of the running program.
func Current() Build {
	if commit != "" {
		return Build{Version, commit}
	}
	info, _ := debug.ReadBuildInfo()
	return Build{Version, vcsCommit(info)}
}

// vcsCommit returns the commit that the Go toolchain recorded in the executable, or "" if there is none.
func vcsCommit(info *debug.BuildInfo) string {
	if info == nil {
		return ""
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	revision := settings["vcs.revision"]
	revision = revision[:min(12, len(revision))]
	if settings["vcs.modified"] == "true" {
		revision += "-dirty"
	}
	return revision
}

// String formats the build for display.
func (b Build) String() string {
	if b.Commit == "" {
		return b.Version
	}
	return b.Version + " (commit " + b.Commit + ")"
}
