package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"gpcs/internal/base/paths"
)

// oldestVersion is the first major version that the agent supports.
const oldestVersion = 15

// programs lists the programs that the agent runs.
var programs = []string{"postgres", "psql", "pg_ctl", "pg_isready", "pg_controldata", "pg_basebackup", "pg_rewind"}

// debianConfigDir matches the version and the name of a server in Debian's layout.
const debianConfigDir = `/etc/postgresql/(\d+)/([^/]+)$`

// Layout says where a database and its programs are.
type Layout struct {
	ConfigDir, DataDir, BinDir string
	LogFile                    string // Debian's log file, or "" for other layouts
}

// Locator finds a database.
type Locator struct {
	Root           paths.Root
	Owner          Owner
	PGData, BinDir string // the resource's parameters, which may be empty
	// Last is the layout of the last start, if that is known. It applies if a package has added a second database, or
	// if the configuration has an error.
	Last Layout
}

// Find returns the layout. After an error, DataDir is still set if it is known.
func (f Locator) Find(ctx context.Context) (l Layout, err error) {
	l.ConfigDir = filepath.Clean(f.PGData)
	if f.PGData == "" {
		l.ConfigDir, err = findConfigDir(f.Root, f.Last.ConfigDir)
		if err != nil {
			return Layout{}, err
		}
	}
	var version string
	if m := regexp.MustCompile(debianConfigDir).FindStringSubmatch(l.ConfigDir); m != nil {
		version, l.LogFile = m[1], f.Root.Join("/var/log/postgresql/postgresql-"+m[1]+"-"+m[2]+".log")
	} else if m := regexp.MustCompile(`/var/lib/pgsql/(\d+)/`).FindStringSubmatch(l.ConfigDir); m != nil {
		version = m[1]
	}
	l.DataDir, err = f.dataDir(ctx, l, cmp.Or(versionIn(l.ConfigDir), version))
	if err != nil {
		return Layout{}, err
	}
	if resolved, err := filepath.EvalSymlinks(l.DataDir); err == nil {
		if IsSameDir(l.DataDir, l.ConfigDir) {
			l.ConfigDir = resolved
		}
		l.DataDir = resolved
	}
	version = cmp.Or(versionIn(l.DataDir), version)
	if major, err := strconv.ParseFloat(version, 64); err == nil && major < oldestVersion {
		return l, fmt.Errorf("%s belongs to PostgreSQL %s, and the agent needs %d or later",
			l.ConfigDir, version, oldestVersion)
	}
	l.BinDir, err = findBinDir(f.Root, f.BinDir, version)
	return l, err
}

func versionIn(dir string) string {
	text, _ := os.ReadFile(filepath.Join(dir, "PG_VERSION")) // an empty node has no version
	return strings.TrimSpace(string(text))
}

// dataDir returns the data directory that belongs to l.ConfigDir. It may be set in any included file, so PostgreSQL is
// asked.
func (f Locator) dataDir(ctx context.Context, l Layout, version string) (dir string, err error) {
	if !exists(l.configFile()) {
		return l.ConfigDir, nil
	}
	if dir := f.runningDataDir(l); dir != "" { // the files may have changed since its start
		return dir, nil
	}
	for _, program := range serverPrograms(f.Root, f.BinDir, version) {
		guess := Layout{ConfigDir: l.ConfigDir, DataDir: l.ConfigDir, BinDir: filepath.Dir(program)}
		dir, err = New(Options{Layout: guess, Owner: f.Owner}).Config.value(ctx, "data_directory")
		if err == nil {
			return dir, nil
		}
	}
	switch {
	case IsSameDir(f.Last.ConfigDir, l.ConfigDir):
		return f.Last.DataDir, nil
	case versionIn(l.ConfigDir) != "":
		return l.ConfigDir, nil
	}
	_, missing := findBinDir(f.Root, f.BinDir, version)
	return "", cmp.Or(missing, fmt.Errorf("PostgreSQL would not start: %w", err))
}

// runningDataDir returns the working directory of a server whose command line names the configuration, or "".
func (f Locator) runningDataDir(l Layout) (found string) {
	_ = AsRoot(func() error { // only a process that runs as root can fail to become root
		dirs, _ := filepath.Glob("/proc/[0-9]*")
		for _, dir := range dirs {
			line, _ := os.ReadFile(dir + "/cmdline") // fails for a process that has exited
			args := strings.Split(string(line), "\x00")
			if !slices.Contains(args, "config_file="+l.configFile()) && !slices.Contains(args, l.ConfigDir) {
				continue
			}
			var info syscall.Stat_t
			if syscall.Stat(dir, &info) != nil || info.Uid != f.Owner.credential.Uid {
				// Any user can choose a command line.
				continue
			}
			cwd, _ := os.Readlink(dir + "/cwd")
			pid := New(Options{Layout: Layout{DataDir: cwd}}).Processes.postmaster()
			if strconv.Itoa(pid) == filepath.Base(dir) {
				found = cwd
			}
		}
		return nil
	})
	return found
}

func (l Layout) configFile() string { return filepath.Join(l.ConfigDir, "postgresql.conf") }

// IsSameDir reports whether two paths name one directory.
func IsSameDir(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	isSameFile := errA == nil && errB == nil && os.SameFile(x, y)
	return a == b || isSameFile
}

// debianEnvironment returns the variables that Debian's file "environment" sets for the server.
func (l Layout) debianEnvironment() (pairs []string) {
	if !regexp.MustCompile(debianConfigDir).MatchString(l.ConfigDir) {
		return nil
	}
	text, _ := os.ReadFile(filepath.Join(l.ConfigDir, "environment")) // the file is optional
	line := regexp.MustCompile(`(?m)^[ \t]*(\w+)[ \t=]+(?:'((?:[^'\\\n]|''|\\.)*)'|([^\s#]+))`)
	for _, m := range line.FindAllStringSubmatch(string(text), -1) {
		pairs = append(pairs, m[1]+"="+regexp.MustCompile(`['\\](.)`).ReplaceAllString(m[2], "$1")+m[3])
	}
	return pairs
}

// DataVersion returns the major version of the data, or "" if there is none.
func (l Layout) DataVersion() string { return versionIn(l.DataDir) }

func glob(root paths.Root, patterns ...string) (found []string) {
	for _, pattern := range patterns {
		matches, _ := filepath.Glob(root.Join(pattern)) // the patterns are valid
		found = append(found, matches...)
	}
	return found
}

// findConfigDir returns the only standard location that has a configuration. On RHEL, an empty node has none, and then
// the directory that the package has created counts. Among several, last counts.
func findConfigDir(root paths.Root, last string) (string, error) {
	redHat := []string{"/var/lib/pgsql/data", "/var/lib/pgsql/[0-9]*/data"}
	dirs := slices.DeleteFunc(glob(root, append(redHat, "/etc/postgresql/*/*")...), func(dir string) bool {
		_, err := os.Stat(Layout{ConfigDir: dir}.configFile())
		return err != nil
	})
	if len(dirs) == 0 {
		dirs = glob(root, redHat...)
	}
	switch len(dirs) {
	case 0:
		return "", errors.New("no PostgreSQL was found in /etc/postgresql or /var/lib/pgsql. Install the server, " +
			"or set pgdata")
	case 1:
		return dirs[0], nil
	}
	if at := slices.IndexFunc(dirs, func(dir string) bool { return IsSameDir(dir, last) }); at >= 0 {
		return dirs[at], nil
	}
	return "", fmt.Errorf("there are several databases (%s). Set pgdata to one of them", strings.Join(dirs, ", "))
}

// serverPrograms returns at least one path at which the program postgres may be. version is "" if it is unknown.
func serverPrograms(root paths.Root, bindir, version string) []string {
	if bindir != "" {
		return []string{filepath.Join(bindir, "postgres")}
	}
	version = cmp.Or(version, "*")
	found := glob(root, "/usr/lib/postgresql/"+version+"/bin/postgres", "/usr/pgsql-"+version+"/bin/postgres")
	if found != nil {
		return found
	}
	return []string{root.Join("/usr/bin/postgres")}
}

func findBinDir(root paths.Root, bindir, version string) (string, error) {
	candidates := serverPrograms(root, bindir, version)
	if len(candidates) > 1 {
		return "", fmt.Errorf("several versions of PostgreSQL are installed (%s). Set bindir",
			strings.Join(candidates, ", "))
	}
	dir := filepath.Dir(candidates[0])
	for _, program := range programs {
		if _, err := os.Stat(filepath.Join(dir, program)); err != nil {
			return "", fmt.Errorf("%s is missing in %s. Install PostgreSQL's server and client, or set bindir",
				program, dir)
		}
	}
	return dir, nil
}
