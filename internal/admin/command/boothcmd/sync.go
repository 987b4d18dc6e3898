package boothcmd

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// SyncBooth copies the configuration and the key of a booth instance from this node to all nodes.
type SyncBooth struct {
	Instance string
	// ConfFile and KeyFile, if not nil, replace this node's files. Only the CLI's front end sets them.
	ConfFile, KeyFile *string `json:"-"`
	command.NodeOverrides
}

// Run implements Change.
func (r SyncBooth) Run(ctx context.Context, env command.Env) error {
	if err := env.Conclude(conf.ValidateBoothName(r.Instance)); err != nil {
		return err
	}
	_, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	files, err := r.readFiles(env)
	if err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.Booth(cluster, r.Instance, files) })
}

// readFiles returns the booth configuration and the key that it refers to, encoded for sending to other nodes.
func (r SyncBooth) readFiles(env command.Env) (api.BoothFiles, error) {
	name, dir := r.Instance+".conf", env.RootDir().BoothDir()
	booth, err := ReadBooth(env, *cmp.Or(r.ConfFile, new(filepath.Join(dir, name))))
	if err != nil {
		return api.BoothFiles{}, err
	}
	files := api.BoothFiles{Config: api.BoothFile{Name: &name, Data: new(string(booth.Bytes()))}}
	key := booth.Authfile()
	if key == "" {
		return files, nil
	}
	if r.KeyFile == nil && filepath.Dir(key) != "/etc/booth" {
		env.Report(BoothKeyOutsideDir(key))
		return files, nil
	}
	keyName := filepath.Base(key)
	file := *cmp.Or(r.KeyFile, new(filepath.Join(dir, keyName)))
	data, err := bounded.ReadFile(file, bounded.SmallFile)
	if err != nil {
		return files, command.Errorf("FILE_IO_ERROR", nil, "Unable to read Booth key '%s': %s", file, command.PathReason(err))
	}
	files.Authfile = &api.BoothFile{Name: &keyName, Data: new(base64.StdEncoding.EncodeToString(data))}
	return files, nil
}

// AffectsResources implements NodeChange.
func (SyncBooth) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *SyncBooth) command.Descriptor {
	return command.Descriptor{
		Name:       "booth sync",
		Usage:      "[--skip-offline]",
		Summary:    "Copy the booth configuration and key from this node to all cluster nodes.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Flag(opt.SkipOffline, &r.SkipOffline), command.Accepts(opt.RequestTimeout, opt.BoothConf, opt.BoothKey),
			boothInstanceOption(&r.Instance)},
		API: []command.API{command.NewAPI("booth.config_sync", auth.Full,
			boothInstanceParam(&r.Instance), command.SkipOfflineParam(&r.NodeOverrides)).ReadsRootFiles()},
	}
})

// boothInstanceOption returns the term for --name. Without the option, it selects the default instance.
func boothInstanceOption(field *string) command.Term {
	name := opt.BoothName.Name()
	return command.Term{Options: opt.List{opt.BoothName},
		Parse: func(_ context.Context, in *command.Input) error {
			instance, given := in.Value(name)
			*field = command.Choose(given, instance, rollout.DefaultBooth)
			return nil
		},
		Print: func(l command.Line) command.Line {
			return l.Option(name, command.Choose(*field == rollout.DefaultBooth, "", *field))
		}}
}

func boothInstanceParam(field *string) param.Param {
	return param.Custom("instance_name", api.ParamString, func(p *param.Values, name string) {
		*field = cmp.Or(p.Text(name), rollout.DefaultBooth)
	}).Optional().Default(rollout.DefaultBooth)
}

// ReadBooth reads and parses a booth configuration.
func ReadBooth(env command.Env, file string) (*conf.Booth, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, command.Errorf("FILE_IO_ERROR", nil, "Unable to read Booth configuration '%s': %s", file, command.PathReason(err))
	}
	parsed, err := conf.ParseBooth(data)
	var lines conf.BoothLinesError
	if errors.As(err, &lines) {
		return nil, env.Conclude(report.List{report.NewError("BOOTH_CONFIG_UNEXPECTED_LINES", lines.In(file))})
	}
	return parsed, err
}

// BoothKeyOutsideDir returns the warning for a key that is ignored because it is not in /etc/booth.
func BoothKeyOutsideDir(key string) report.Report {
	return report.NewWarning("BOOTH_UNSUPPORTED_FILE_LOCATION", fmt.Sprintf(
		"Booth key '%s' is outside of supported booth config directory '/etc/booth', ignoring the file", key))
}
