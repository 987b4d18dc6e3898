package server

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"gpcs/internal/base/paths"
)

// Service is the way in which the distribution runs a server outside the cluster. It takes the server over from
// systemd, and gives it back after the resource has been deleted.
type Service struct {
	*installation
	processes *Processes
	data      *Data
	config    *Config
	guard     *upstreamGuard
	slots     *Slots
	lifecycle *Lifecycle

	root paths.Root
}

// autoStart matches the line of Debian's start.conf that starts a server at boot and after a package upgrade.
const autoStart = `(?m)^[ \t]*auto\b`

func (s *Service) hasSystemd() bool { return exists(s.root.Join("/run/systemd/system")) }

func (s *Service) systemctl(ctx context.Context, args ...string) (string, error) {
	return run(exec.CommandContext(ctx, s.root.Join("/usr/bin/systemctl"), args...))
}

// debianName returns a name such as 15-main, or "" for another layout.
func (l Layout) debianName() string {
	if m := regexp.MustCompile(debianConfigDir).FindStringSubmatch(l.ConfigDir); m != nil {
		return m[1] + "-" + m[2]
	}
	return ""
}

// ActiveUnit returns the PostgreSQL unit in which the server runs, or "".
func (s *Service) ActiveUnit() string {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", s.processes.postmaster())) // fails if the server is stopped
	if m := regexp.MustCompile(`(?m)/(postgres[^/\n]*\.service)$`).FindSubmatch(groups); m != nil && s.hasSystemd() {
		return string(m[1])
	}
	return ""
}

// enabledUnits returns the enabled units that start this server and no other.
func (s *Service) enabledUnits(ctx context.Context) (units []string) {
	if !s.hasSystemd() {
		return nil
	}
	for _, link := range glob(s.root, "/etc/systemd/system/*.wants/postgres*.service") {
		if unit := filepath.Base(link); !slices.Contains(units, unit) && s.isOwnUnit(ctx, unit) {
			units = append(units, unit)
		}
	}
	return units
}

func (s *Service) isOwnUnit(ctx context.Context, unit string) bool {
	if unit == s.ActiveUnit() {
		return true
	}
	if name := s.debianName(); name != "" { // postgresql.service starts all servers of the host
		return unit == "postgresql@"+name+".service" ||
			(unit == "postgresql.service" && len(glob(s.root, "/etc/postgresql/*/*/postgresql.conf")) == 1)
	}
	// If systemd does not respond, "pcs doctor" still reports the unit.
	environment, _ := s.systemctl(ctx, "show", "--property=Environment", "--value", "--", unit)
	m := regexp.MustCompile(`"PGDATA=([^"]+)"|\bPGDATA=(\S+)`).FindStringSubmatch(environment)
	return m != nil && IsSameDir(m[1]+m[2], s.ConfigDir)
}

// autoStartFile returns Debian's start.conf if that starts the server, which a missing file does too. Otherwise it
// returns "".
func (s *Service) autoStartFile() string {
	file := filepath.Join(s.ConfigDir, "start.conf")
	text, err := os.ReadFile(file)
	isDisabled := err == nil && !regexp.MustCompile(autoStart).Match(text)
	if s.debianName() == "" || isDisabled {
		return ""
	}
	return file
}

// StartedBy returns the units and the file that Disable would change.
func (s *Service) StartedBy(ctx context.Context) []string {
	found := s.enabledUnits(ctx)
	if file := s.autoStartFile(); file != "" {
		found = append(found, file)
	}
	return found
}

// Disable keeps the server from starting at boot and after a package upgrade. Other servers are not affected.
func (s *Service) Disable(ctx context.Context) (err error) {
	file := s.autoStartFile()
	if file != "" {
		_, err = editFile(file, func(old string) string {
			if old == "" {
				return "manual\n"
			}
			return regexp.MustCompile(autoStart).ReplaceAllString(old, "manual")
		})
		if err != nil {
			return fmt.Errorf("write 'manual' into %s: %w", file, err)
		}
	}
	if units := s.enabledUnits(ctx); len(units) > 0 {
		_, err = s.systemctl(ctx, append([]string{"disable", "--"}, units...)...)
	} else if file != "" && s.hasSystemd() { // a generator reads start.conf
		_, err = s.systemctl(ctx, "daemon-reload")
	}
	return err
}

// Stop is like Lifecycle.Stop, but first stops the server's unit. Otherwise systemd could restart the server, or run
// the unit's stop command on the next one.
func (s *Service) Stop(ctx context.Context, limit time.Duration) error {
	if unit := s.ActiveUnit(); unit != "" {
		s.guard.withdrawManualUpstream()
		began := time.Now()
		limited, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		_, _ = s.systemctl(limited, "stop", "--", unit) // Lifecycle.Stop handles whatever is left
		limit -= time.Since(began)
	}
	return s.lifecycle.Stop(ctx, limit)
}
