package cluster

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/auth"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

func newClusterUIDGID() *subcommand.Command {
	form := "[uid=<uid>] [gid=<gid>]"
	remove := subcommand.New(command.Descriptor{
		Name:       "cluster uidgid delete",
		Usage:      form,
		Synonym:    "remove",
		Summary:    "Revoke a user's or group's access to Corosync on this node.",
		Examples:   []string{"uid=monitor"},
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
	}, uidgidRemove)
	return subcommand.GroupWithHandler(command.Descriptor{
		Name:        "cluster uidgid",
		Summary:     "Show or change the users and groups that can access Corosync on this node.",
		Examples:    []string{""},
		Permission:  auth.Super,
		ReadOnly:    true,
		SharedUsage: true,
	}, uidgidList,
		subcommand.New(command.Descriptor{
			Name:       "cluster uidgid add",
			Usage:      form,
			Summary:    "Allow a user or group to access Corosync on this node.",
			Examples:   []string{"uid=monitor gid=monitor"},
			Permission: auth.Super,
			Exempt:     command.LocalFiles,
		}, uidgidAdd),
		remove,
	)
}

// parseUIDGID parses "uid=... gid=...". It also returns the path of the file in which pcs stores this pair.
func parseUIDGID(c *console.Call) (uid, gid, file string, err error) {
	options, err := grammar.ParseMap(c.Args)
	if err != nil {
		return "", "", "", err
	}
	for name := range options {
		if name != "uid" && name != "gid" {
			return "", "", "", console.Fail("uidgid options must be of the form uid=<uid> gid=<gid>")
		}
	}
	uid, gid = options["uid"], options["gid"]
	switch {
	case uid == "" && gid == "":
		return "", "", "", console.ErrUsage
	case strings.ContainsAny(uid+gid, "/{}\n\r"):
		return "", "", "", console.Fail("'%s' is not a valid user or group name or numeric ID", strings.Join(c.Args, " "))
	}
	return uid, gid, filepath.Join(c.Root.UIDGIDDir(), "pcs-uidgid-"+uid+"-"+gid), nil
}

func uidgidList(_ context.Context, c *console.Call) error {
	files, err := filepath.Glob(filepath.Join(c.Root.UIDGIDDir(), "*"))
	if err != nil {
		return err
	}
	found := false
	for _, file := range files {
		uid, gid, err := readUIDGID(file)
		if err != nil {
			c.Report(report.NewWarning("UIDGID_NOT_READ", fmt.Sprintf("Ignoring %s: %v", file, err)))
		}
		if uid != "" || gid != "" {
			found = true
			fmt.Fprintf(c.Stdout, "UID/GID: uid=%s gid=%s\n", uid, gid)
		}
	}
	if !found {
		fmt.Fprintln(c.Stderr, "No uidgids configured")
	}
	return nil
}

// readUIDGID returns the user and the group in a uidgid file. If the file has several, the last of each is returned.
func readUIDGID(file string) (uid, gid string, err error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return "", "", err
	}
	users, err := conf.ParseUsers(data)
	for _, u := range users {
		uid, gid = cmp.Or(u.UID, uid), cmp.Or(u.GID, gid)
	}
	return uid, gid, err
}

func uidgidAdd(_ context.Context, c *console.Call) error {
	uid, gid, file, err := parseUIDGID(c)
	if err != nil {
		return err
	}
	if _, err := os.Stat(file); err == nil {
		return console.Fail("uidgid file with uid=%s and gid=%s already exists", uid, gid)
	}
	text := "uidgid {\n"
	for _, o := range [][2]string{{"uid", uid}, {"gid", gid}} {
		if o[1] != "" {
			text += "  " + o[0] + ": " + o[1] + "\n"
		}
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return console.Fail("Unable to create %s: %v", filepath.Dir(file), err)
	}
	if err := atomicfile.Write(file, []byte(text+"}\n"), 0o644); err != nil {
		return console.Fail("Unable to write %s: %v", file, err)
	}
	return nil
}

// uidgidRemove implements "pcs cluster uidgid delete". It deletes every file that has the given user and group,
// whatever the file's name.
func uidgidRemove(_ context.Context, c *console.Call) error {
	uid, gid, _, err := parseUIDGID(c)
	if err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(c.Root.UIDGIDDir(), "*"))
	if err != nil {
		return err
	}
	removed := false
	for _, file := range files {
		if u, g, err := readUIDGID(file); err != nil || u != uid || g != gid {
			continue
		}
		if err := os.Remove(file); err != nil {
			return console.Fail("Unable to remove %s: %v", file, err)
		}
		removed = true
	}
	if !removed {
		return console.Fail("no uidgid files with uid=%s and gid=%s found", uid, gid)
	}
	return nil
}
