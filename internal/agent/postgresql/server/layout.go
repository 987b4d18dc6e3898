package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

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

// FindLayout locates a database. pgdata and bindir are the resource's parameters, and may be empty. After an error, DataDir
// is still set if it is known.
func FindLayout(root paths.Root, pgdata, bindir string) (l Layout, err error) {
	if l.ConfigDir = filepath.Clean(pgdata); pgdata == "" {
		if l.ConfigDir, err = findConfigDir(root); err != nil {
			return Layout{}, err
		}
	}
	config, err := os.ReadFile(l.configFile())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Layout{}, err
	}
	l.DataDir = l.ConfigDir
	if found := regexp.MustCompile(`(?m)^\s*data_directory\s*=?\s*'([^']+)'`).FindAllSubmatch(config, -1); found != nil {
		l.DataDir = filepath.Clean(string(found[len(found)-1][1]))
	}
	if resolved, err := filepath.EvalSymlinks(l.DataDir); err == nil {
		if l.DataDir == l.ConfigDir {
			l.ConfigDir = resolved
		}
		l.DataDir = resolved
	}
	var version string
	if m := regexp.MustCompile(debianConfigDir).FindStringSubmatch(l.ConfigDir); m != nil {
		version, l.LogFile = m[1], root.Join("/var/log/postgresql/postgresql-"+m[1]+"-"+m[2]+".log")
	} else if m := regexp.MustCompile(`/var/lib/pgsql/(\d+)/`).FindStringSubmatch(l.ConfigDir); m != nil {
		version = m[1]
	}
	if text, err := os.ReadFile(filepath.Join(l.DataDir, "PG_VERSION")); err == nil && len(text) > 0 {
		version = strings.TrimSpace(string(text))
	}
	if major, err := strconv.ParseFloat(version, 64); err == nil && major < oldestVersion {
		return l, fmt.Errorf("%s belongs to PostgreSQL %s, and the agent needs %d or later", l.ConfigDir, version, oldestVersion)
	}
	l.BinDir, err = findBinDir(root, bindir, version)
	return l, err
}

func (l Layout) configFile() string { return filepath.Join(l.ConfigDir, "postgresql.conf") }

// IsSameDir reports whether two paths name one directory.
func IsSameDir(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return a == b || errA == nil && errB == nil && os.SameFile(x, y)
}

// CheckLayout returns an error if the configuration files would prevent a start, or select another data directory.
func (s *Server) CheckLayout(ctx context.Context) error {
	dir, err := s.configured(ctx, "data_directory")
	if err != nil {
		return fmt.Errorf("PostgreSQL would not start: %w", err)
	}
	if !IsSameDir(dir, s.DataDir) {
		return fmt.Errorf("PostgreSQL uses %s instead of %s. Set data_directory in %s itself", dir, s.DataDir, s.configFile())
	}
	return nil
}

// Version returns the major version of the programs.
func (s *Server) Version(ctx context.Context) (string, error) {
	text, err := run(s.command(ctx, "postgres", "--version"))
	return regexp.MustCompile(`\d+`).FindString(text), err
}

func glob(root paths.Root, patterns ...string) (found []string) {
	for _, pattern := range patterns {
		matches, _ := filepath.Glob(root.Join(pattern)) // the patterns are valid
		found = append(found, matches...)
	}
	return found
}

// findConfigDir returns the only standard location that has a configuration. On RHEL, an empty node has none, and then
// the directory that the package has created counts.
func findConfigDir(root paths.Root) (string, error) {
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
		return "", errors.New("no PostgreSQL was found in /etc/postgresql or /var/lib/pgsql. Install the server, or set pgdata")
	case 1:
		return dirs[0], nil
	}
	return "", fmt.Errorf("there are several databases (%s). Set pgdata to one of them", strings.Join(dirs, ", "))
}

func findBinDir(root paths.Root, bindir, version string) (string, error) {
	candidates := []string{filepath.Join(bindir, "postgres")}
	if bindir == "" {
		version = cmp.Or(version, "*")
		if candidates = glob(root, "/usr/lib/postgresql/"+version+"/bin/postgres", "/usr/pgsql-"+version+"/bin/postgres"); len(candidates) > 1 {
			return "", fmt.Errorf("several versions of PostgreSQL are installed (%s). Set bindir", strings.Join(candidates, ", "))
		}
		candidates = append(candidates, root.Join("/usr/bin/postgres"))
	}
	dir := filepath.Dir(candidates[0])
	for _, program := range programs {
		if _, err := os.Stat(filepath.Join(dir, program)); err != nil {
			return "", fmt.Errorf("%s is missing in %s. Install PostgreSQL's server and client, or set bindir", program, dir)
		}
	}
	return dir, nil
}
