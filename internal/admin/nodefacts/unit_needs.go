package nodefacts

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/base/launch"
	"gpcs/internal/status/doctor"
)

// unitNeedsProperties lists the properties that missingForUnit reads.
const unitNeedsProperties = "User,Group,DynamicUser,WorkingDirectory,EnvironmentFiles,StateDirectory,CacheDirectory"

// missingForUnit names an account, a directory or a file without which systemd would not start a unit, or returns "". block is the
// unit's output of "systemctl show".
func (n Node) missingForUnit(ctx context.Context, block string, needs doctor.Needs) string {
	properties := unitProperties(block)
	isMissing := func(name string) bool {
		if !filepath.IsAbs(name) || needs.IsVolatile(name) || n.leadsToMount(name, needs) {
			return false
		}
		_, err := os.Stat(n.Root.Join(name))
		return errors.Is(err, fs.ErrNotExist)
	}
	for line := range strings.Lines(block) {
		file, isFile := strings.CutPrefix(strings.TrimSpace(line), "EnvironmentFiles=")
		file, isRequired := strings.CutSuffix(file, " (ignore_errors=no)")
		if isFile && isRequired && !strings.ContainsAny(file, "*?[") && isMissing(file) {
			return "the environment file " + file
		}
	}
	// systemd may create the directory or provide it in an image. It prints an optional one with the prefix "!".
	isProvided := properties["StateDirectory"]+properties["CacheDirectory"]+properties["RootDirectory"]+properties["RootImage"] != ""
	if dir := properties["WorkingDirectory"]; !isProvided && isMissing(dir) {
		return "the working directory " + dir
	}
	switch user, group := properties["User"], properties["Group"]; {
	case properties["DynamicUser"] == "yes":
	case n.lacksAccount(ctx, "passwd", user):
		return "the user " + user
	case n.lacksAccount(ctx, "group", group):
		return "the group " + group
	}
	return ""
}

// lacksAccount reports whether a user or group certainly does not exist. Unlike package os/user, getent also knows accounts in a directory
// service. systemd accepts any number.
func (n Node) lacksAccount(ctx context.Context, database, name string) bool {
	const notFound = 2
	if strings.Trim(name, "0123456789") == "" {
		return false
	}
	_, err := launch.Command(n.Root.Join("/usr/bin/getent"), "--", database, name).Output(ctx)
	exit, hasExited := errors.AsType[*launch.ExitError](err)
	return hasExited && exit.Status.ExitStatus() == notFound
}
