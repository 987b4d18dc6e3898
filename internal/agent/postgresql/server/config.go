package server

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"gpcs/internal/agent/postgresql"
)

// Config reads the administrator's configuration files, and never changes them. Settings writes the agent's own.
type Config struct {
	*installation
}

// CheckStart is like Check, with an error that can stand alone.
func (c *Config) CheckStart(ctx context.Context) error {
	if err := c.Check(ctx); err != nil {
		return fmt.Errorf("PostgreSQL would not start: %w", err)
	}
	return nil
}

// settingFiles returns the files and directories from which the server reads settings.
func (c *Config) settingFiles() []string {
	return append(withIncludes(c.configFile()), c.inData("postgresql.auto.conf"))
}

// withIncludes returns a configuration file with the files and directories that it includes. Only a running server
// could list them, and it would omit the empty ones, without which it does not start.
func withIncludes(file string) []string {
	directive := regexp.MustCompile(`(?mi)^[ \t]*include(?:_if_exists|_dir)?\b[ \t=]*(?:'([^'\n]+)'|"([^"\n]+)"|([^\s#]+))`)
	files := []string{file}
	add := func(dir, name string) {
		if !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		if !slices.Contains(files, name) {
			files = append(files, name)
		}
	}
	for n := 0; n < len(files); n++ {
		for _, name := range listDir(files[n]) {
			if strings.HasSuffix(name, ".conf") {
				add(files[n], name)
			}
		}
		text, _ := os.ReadFile(files[n]) // it may be a directory, or missing
		for _, m := range directive.FindAllStringSubmatch(string(text), -1) {
			add(filepath.Dir(files[n]), m[1]+m[2]+m[3])
		}
	}
	return files
}

// isAltered reports whether ALTER SYSTEM has set a setting. That value overrides the agent's file.
func (c *Config) isAltered(name string) bool {
	text, _ := os.ReadFile(c.inData("postgresql.auto.conf")) // an empty node has none
	isMatch := func(line string) bool { return postgresql.SettingIn(line) == name }
	return slices.ContainsFunc(slices.Collect(strings.Lines(string(text))), isMatch)
}

// targetSettings are the settings that end a recovery early.
var targetSettings = []string{"recovery_target", "recovery_target_lsn", "recovery_target_name", "recovery_target_time",
	"recovery_target_xid"}

// ownValue is like value, but does not override the settings for a recovery.
func (c *Config) ownValue(ctx context.Context, name string) (string, error) {
	args := []string{"-C", name, "-D", c.DataDir, "-c", "config_file=" + c.configFile(), "-c", "log_line_prefix="}
	return run(c.command(ctx, "postgres", args...))
}

// RecoveryTarget returns the configured target as NAME=VALUE, or "" if there is none.
func (c *Config) RecoveryTarget(ctx context.Context) (string, error) {
	for _, name := range targetSettings {
		if value, err := c.ownValue(ctx, name); value != "" || err != nil {
			return name + "=" + value, err
		}
	}
	return "", nil
}

// value returns the value of a setting according to the configuration files. It fails if they have an error.
func (c *Config) value(ctx context.Context, name string) (string, error) {
	return run(c.valueCommand(ctx, name))
}

func (c *Config) valueCommand(ctx context.Context, name string) *exec.Cmd {
	// Without a prefix, the messages have no time, and the status that quotes them stays the same.
	args := []string{"-C", name, "-D", c.DataDir, "-c", "config_file=" + c.configFile(), "-c", "log_line_prefix="}
	for _, setting := range recoverySettings {
		args = append(args, "-c", setting)
	}
	return c.command(ctx, "postgres", args...)
}

// recoverySettings make a standby replay all of its WAL, and no other. A restore leaves a target in the configuration.
// With restore_command, a sealed node could still advance, and a diverged one would fetch WAL that it cannot replay.
var recoverySettings = []string{
	"recovery_target=", "recovery_target_lsn=", "recovery_target_name=", "recovery_target_time=",
	"recovery_target_xid=", "recovery_target_timeline=latest", "restore_command=",
}

// Check returns an error if the configuration files would prevent a start.
func (c *Config) Check(ctx context.Context) error {
	dir, err := c.value(ctx, "data_directory")
	if err == nil && !IsSameDir(dir, c.DataDir) {
		err = fmt.Errorf("data_directory is %s instead of %s. Stop the instance before you move its data",
			dir, c.DataDir)
	}
	return err
}

// CheckRestart is like Check for a server that runs. It also returns an error if the kernel would refuse the shared memory. A start leaves
// that to the kernel.
func (c *Config) CheckRestart(ctx context.Context) error {
	if err := c.Check(ctx); err != nil {
		return err
	}
	const blockSize, alwaysOvercommit = 8192 + 128, "1\n" // each buffer also has a descriptor and an entry in a hash table
	var host syscall.Sysinfo_t
	if policy, _ := os.ReadFile("/proc/sys/vm/overcommit_memory"); string(policy) == alwaysOvercommit || syscall.Sysinfo(&host) != nil {
		return nil
	}
	value, _ := c.value(ctx, "shared_buffers") // Check has read the files
	blocks, _ := strconv.ParseUint(value, 10, 64)
	if need, have := blocks*blockSize, uint64(host.Totalram+host.Totalswap)*uint64(host.Unit); need > have {
		return fmt.Errorf("shared_buffers needs %d MB, but this host has only %d MB of memory and swap", need>>20, have>>20)
	}
	return nil
}

// list returns the items of a setting that is a list. The configuration must be free of errors.
func (c *Config) list(ctx context.Context, name string) (items []string) {
	value, _ := c.value(ctx, name)
	for item := range strings.SplitSeq(value, ",") {
		item = strings.Trim(item, ` "`)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

// restoreCommand returns the administrator's restore_command, which the agent's server does not use.
func (c *Config) restoreCommand(ctx context.Context) (string, error) {
	return c.ownValue(ctx, "restore_command")
}
