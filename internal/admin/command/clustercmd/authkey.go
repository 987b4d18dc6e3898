package clustercmd

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/conf"
)

// ReplaceAuthkey replaces the Corosync key on all nodes.
type ReplaceAuthkey struct {
	// File holds the path of the key, or is empty for a random key. The APIs never set it, because the worker can read
	// files that the caller cannot.
	File []string
	command.NodeOverrides
}

// Run implements Change.
func (r ReplaceAuthkey) Run(ctx context.Context, env command.Env) error {
	key, err := r.newKey()
	if err != nil {
		return err
	}
	_, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.Authkey(ctx, cluster, key) })
}

func (r ReplaceAuthkey) newKey() ([]byte, error) {
	if len(r.File) == 0 {
		return conf.NewKey(rand.Reader)
	}
	name := r.File[0]
	key, err := bounded.ReadFile(name, bounded.SmallFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, command.Errorf("FILE_IO_ERROR", nil, "Unable to read file '%[1]s': No such file or directory: '%[1]s'", name)
	case err != nil:
		return nil, command.Errorf("FILE_IO_ERROR", nil, "Unable to read file '%s': %v", name, err)
	}
	return key, nil
}

// AffectsResources implements NodeChange.
func (ReplaceAuthkey) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *ReplaceAuthkey) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster authkey corosync",
		Usage:      "[<path>]",
		Summary:    "Replace the Corosync key on all nodes.",
		Details:    "The key is read from the file, or generated if no file is named. It takes effect immediately.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: r.Syntax("Allow a key that does not have the standard length.", command.Args(0, &r.File).AtMost(1)),
		API:    []command.API{command.NewAPI("cluster.replace_authkey", auth.Full, command.SkipOfflineParam(&r.NodeOverrides)).RequireWholeCIB()},
	}
})
