package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/boothcmd"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

// NewBooth returns the command group "pcs booth".
func NewBooth() *subcommand.Command {
	service := func(action, help string) *subcommand.Command {
		return subcommand.New(command.Descriptor{
			Name:       "booth " + action,
			Summary:    help,
			Syntax:     command.Options(opt.BoothName),
			Examples:   []string{""},
			Permission: auth.Super,
			Exempt:     command.LocalService,
		}, subcommand.WithoutArgs(func(ctx context.Context, c *console.Call) error { return boothService(ctx, c, action) }))
	}
	return subcommand.Group(command.Descriptor{
		Name:    "booth",
		Summary: "Manage booth, the ticket manager for multi-site clusters.",
	},
		newBoothSetup(), newBoothDestroy(), newBoothTicket(), newBoothConfig(),
		newBoothEnableAuthfile(), newBoothCleanEnableAuthfile(), newBoothDelete(), newBoothRestart(),
		newBoothStatus(), newBoothPull(),
		service("enable", "Start the booth daemon at boot on this node. Use this on arbitrators."),
		service("disable", "Do not start the booth daemon at boot on this node."),
		service("start", "Start the booth daemon on this node. Use this on arbitrators."),
		service("stop", "Stop the booth daemon on this node."),
	)
}

func newBoothSetup() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "booth setup",
		Usage:   "sites <address> <address> [<address>...] [arbitrators <address> ...] [--force]",
		Summary: "Create a booth configuration and key on this node.",
		Details: "The total number of sites and arbitrators must be odd.",
		Syntax: command.Options(
			opt.Force.WithHelp("Overwrite an existing configuration and key."),
			opt.BoothConf, opt.BoothKey, opt.BoothName,
		),
		Examples:   []string{"sites 192.0.2.10 198.51.100.10 arbitrators 203.0.113.10"},
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
	}, boothSetup)
}

func newBoothDestroy() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "booth destroy",
		Summary:    "Delete the booth configuration and key from this node.",
		Syntax:     command.Options(opt.Force.WithHelp("Continue even if the configuration cannot be read."), opt.BoothName),
		Examples:   []string{""},
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
	}, subcommand.WithoutArgs(subcommand.With(selectBooth, boothDestroy)))
}

func newBoothConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "booth config",
		Usage:      "[<node>]",
		Summary:    "Show the booth configuration of this node or of another node.",
		Syntax:     command.Options(opt.BoothName, opt.RequestTimeout),
		Examples:   []string{"", "node2"},
		Permission: auth.Super,
		ReadOnly:   true,
	}, subcommand.AtMost(1, subcommand.With(selectBooth, boothConfig)))
}

func newBoothEnableAuthfile() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "booth enable-authfile",
		Summary:    "Add the option enable-authfile to the booth configuration.",
		Syntax:     command.Options(opt.BoothConf, opt.BoothKey, opt.BoothName),
		Examples:   []string{""},
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
	}, subcommand.WithoutArgs(func(ctx context.Context, c *console.Call) error { return boothAuthfile(c, true) }))
}

func newBoothCleanEnableAuthfile() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "booth clean-enable-authfile",
		Summary:    "Remove the option enable-authfile from the booth configuration.",
		Syntax:     command.Options(opt.BoothConf, opt.BoothKey, opt.BoothName),
		Examples:   []string{""},
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
	}, subcommand.WithoutArgs(func(ctx context.Context, c *console.Call) error { return boothAuthfile(c, false) }))
}

func newBoothDelete() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "booth delete",
		Synonym: "remove",
		Summary: "Delete the resources that 'pcs booth create' created.",
		Syntax: command.Options(
			opt.Force.WithHelp("Delete all resources of the booth instance if there are several, without stopping them "+
				"first."),
			opt.File, opt.BoothName, opt.NoStop, opt.Future.Ignored(),
		),
		Examples:   []string{""},
		Permission: auth.Write,
		Via:        []string{"resource.delete"},
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(boothDelete))
}

func newBoothRestart() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "booth restart",
		Summary: "Restart the booth resource of this cluster.",
		Syntax: command.Options(
			opt.Force.WithHelp("Restart all resources of the booth instance if there are several."),
			opt.BoothName,
		),
		Examples:   []string{""},
		Permission: auth.Write,
		Plan:       command.PlanEffects,
		Via:        []string{"resource.restart"},
	}, subcommand.WithoutArgs(boothRestart))
}

func newBoothStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "booth status",
		Summary:    "Show the status of the booth tickets, peers and daemon on this node.",
		Syntax:     command.Options(opt.BoothName),
		Examples:   []string{""},
		Permission: auth.Super,
		ReadOnly:   true,
	}, subcommand.WithoutArgs(BoothStatus))
}

func newBoothPull() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "booth pull",
		Usage:      "<node>",
		Summary:    "Copy the booth configuration and key from another node to this node.",
		Syntax:     command.Options(opt.BoothName, opt.RequestTimeout),
		Examples:   []string{"node2"},
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
	}, subcommand.Exactly(1, subcommand.With(selectBooth, boothPull)))
}

// boothFiles holds the file paths of one booth instance.
type boothFiles struct {
	instance   string
	conf, key  string // local paths of the configuration and the key
	confOnNode string // path of the configuration as the cluster nodes refer to it
	keyOnNode  string
	overridden bool // true if --booth-conf and --booth-key replace this node's files
}

// selectBooth returns the file paths of the booth instance that the command line selects.
func selectBooth(c *console.Call) (boothFiles, error) {
	instance, named := c.Value("--name")
	if !named {
		instance = rollout.DefaultBooth
	}
	b := boothFiles{instance: instance, confOnNode: "/etc/booth/" + instance + ".conf", keyOnNode: "/etc/booth/" + instance + ".key",
		conf: filepath.Join(c.Root.BoothDir(), instance+".conf"), key: filepath.Join(c.Root.BoothDir(), instance+".key")}
	if err := c.Conclude(conf.ValidateBoothName(instance)); err != nil {
		return b, err
	}
	confFile, hasConf := c.Value("--booth-conf")
	keyFile, hasKey := c.Value("--booth-key")
	switch {
	case hasConf && !hasKey:
		return b, console.Fail("When --booth-conf is specified, --booth-key must be specified as well")
	case hasKey && !hasConf:
		return b, console.Fail("When --booth-key is specified, --booth-conf must be specified as well")
	case hasConf:
		b.conf, b.key, b.keyOnNode, b.overridden = confFile, keyFile, keyFile, true
	}
	return b, nil
}

func writeBooth(b boothFiles, booth *conf.Booth) error {
	if err := atomicfile.Rewrite(b.conf, booth.Bytes(), 0o644); err != nil {
		return console.Fail("Unable to write Booth configuration '%s': %s", b.conf, console.PathReason(err))
	}
	return nil
}

// writeBoothKey writes a booth key so that the booth daemon, which runs as hacluster, can read it.
func writeBoothKey(c *console.Call, file string, key []byte) error {
	if err := auth.WriteFile(c.Root, file, key, 0o600, true); err != nil {
		return console.Fail("Unable to write Booth key '%s': %s", file, console.PathReason(err))
	}
	return nil
}

// editBooth reads the booth configuration and applies edit. It writes the result unless edit reports an error.
func editBooth(c *console.Call, edit func(*conf.Booth) report.List) error {
	b, err := selectBooth(c)
	if err != nil {
		return err
	}
	booth, err := boothcmd.ReadBooth(c, b.conf)
	if err != nil {
		return err
	}
	if err := c.Conclude(edit(booth)); err != nil {
		return err
	}
	return writeBooth(b, booth)
}

func boothSetup(_ context.Context, c *console.Call) error {
	var sites, arbitrators []string
	form := grammar.Form{{Name: "sites", Once: true, Read: grammar.Args(&sites)},
		{Name: "arbitrators", Once: true, Read: grammar.Args(&arbitrators)}}
	if err := form.Read(c.Args); err != nil {
		return err
	}
	if len(sites) == 0 {
		return console.ErrUsage
	}
	if err := c.Conclude(conf.ValidateBoothPeers(sites, arbitrators)); err != nil {
		return err
	}
	b, err := selectBooth(c)
	if err != nil {
		return err
	}
	if !b.overridden {
		if err := checkBoothWritable(c, b); err != nil {
			return err
		}
	}
	key := make([]byte, conf.BoothKeySize)
	if _, err := io.ReadFull(rand.Reader, key); err != nil {
		return console.Fail("Unable to generate Booth key: %v", err)
	}
	if err := writeBoothKey(c, b.key, key); err != nil {
		return err
	}
	return writeBooth(b, conf.NewBooth(sites, arbitrators, b.keyOnNode))
}

// checkBoothWritable returns an error if the booth directory is missing, or if the configuration or the key already
// exists and --force is not given.
func checkBoothWritable(c *console.Call, b boothFiles) error {
	if _, err := os.Stat(filepath.Dir(b.conf)); err != nil {
		return c.Conclude(report.List{report.NewError("BOOTH_PATH_NOT_EXISTS", fmt.Sprintf(
			"Configuration directory for booth '%s' is missing. Is booth installed?", filepath.Dir(b.conf)))})
	}
	var out report.List
	for _, f := range [][2]string{{"Booth key", b.key}, {"Booth configuration", b.conf}} {
		if _, err := os.Stat(f[1]); err == nil {
			out = append(out, report.NewOverridable("FILE_ALREADY_EXISTS",
				fmt.Sprintf("%s file '%s' already exists", f[0], f[1]), report.Force, c.Has("--force")))
		}
	}
	return c.Conclude(out)
}

func boothAuthfile(c *console.Call, on bool) error {
	return editBooth(c, func(b *conf.Booth) report.List {
		b.EnableAuthfile(on)
		return nil
	})
}

func boothDestroy(ctx context.Context, c *console.Call, b boothFiles) error {
	doc, err := c.ReadCIB(ctx)
	if _, missing := os.Stat(c.Root.CorosyncConf()); err != nil && errors.Is(missing, os.ErrNotExist) && !c.OnRemoteNode() {
		doc, err = nil, nil // an arbitrator is not in a cluster
	}
	if err != nil {
		return err
	}
	if err := c.Conclude(checkBoothUnused(ctx, c, b, doc)); err != nil {
		return err
	}
	data, err := os.ReadFile(b.conf)
	var out report.List
	if err != nil {
		out = append(out, report.NewOverridable("FILE_IO_ERROR", fmt.Sprintf("Unable to read Booth configuration '%s': %s",
			b.conf, console.PathReason(err)), report.Force, c.Has("--force")))
	}
	booth, err := conf.ParseBooth(data)
	var lines conf.BoothLinesError
	if errors.As(err, &lines) {
		booth = &conf.Booth{}
		out = append(out, report.NewOverridable("BOOTH_CONFIG_UNEXPECTED_LINES", lines.In(b.conf), report.Force, c.Has("--force")))
	}
	if err := c.Conclude(out); err != nil {
		return err
	}
	if key := booth.Authfile(); key != "" {
		if err := removeBoothKey(c, key); err != nil {
			return err
		}
	}
	if err := os.Remove(b.conf); err != nil && !errors.Is(err, os.ErrNotExist) {
		return console.Fail("Unable to remove Booth configuration '%s': %s", b.conf, console.PathReason(err))
	}
	return nil
}

// removeBoothKey deletes a booth key. If the key is outside /etc/booth, it only prints a warning.
func removeBoothKey(c *console.Call, key string) error {
	if filepath.Dir(key) != "/etc/booth" {
		c.Report(boothcmd.BoothKeyOutsideDir(key))
		return nil
	}
	file := filepath.Join(c.Root.BoothDir(), filepath.Base(key))
	if err := os.Remove(file); err != nil && !errors.Is(err, os.ErrNotExist) {
		return console.Fail("Unable to remove Booth key '%s': %s", file, console.PathReason(err))
	}
	return nil
}
