package stonithcmd

import (
	"context"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// EnableSBD configures SBD on all nodes.
type EnableSBD struct {
	SBD                  conf.SBD
	NoWatchdogValidation bool
	command.NodeOverrides
}

// Run implements Change.
func (r EnableSBD) Run(ctx context.Context, env command.Env) error {
	if _, err := env.ClusterNodes(); err != nil {
		return err
	}
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		p, err := e.EnableSBD(ctx, base, cluster, r.SBD, r.NoWatchdogValidation)
		if err == nil {
			warnAboutWatchdogFencing(ctx, env, "After the cluster has been restarted, set the property again")
		}
		return p, err
	})
}

// AffectsResources implements NodeChange.
func (EnableSBD) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *EnableSBD) command.Descriptor {
	s := &r.SBD
	return command.Descriptor{
		Name: "stonith sbd enable",
		Usage: "[watchdog=<path>[@<node>]]... [device=<path>[@<node>]]... [<SBD_OPTION>=<value>]... " +
			"[--no-watchdog-validation]",
		Summary: "Enable SBD on all nodes.",
		Details: "Append @<node> to a watchdog or device to use it on that node only. The change takes effect " +
			"when the cluster restarts.",
		Examples:   []string{"watchdog=/dev/watchdog SBD_WATCHDOG_TIMEOUT=10"},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Irregular(0, r.parse, r.print),
			command.Force("Allow options and devices that fail validation.",
				&r.Force, &s.AllowUnknownOptions, &s.AllowInvalidValues),
			command.Flag(opt.NoWatchdogValidation, &r.NoWatchdogValidation), command.Accepts(opt.RequestTimeout),
			command.Flag(opt.SkipOffline, &r.SkipOffline)},
		API: []command.API{command.NewAPI("sbd.enable_sbd", auth.Write,
			param.Text("default_watchdog", &s.Watchdog).Label("Watchdog").Default("/dev/watchdog"),
			param.Map("watchdog_dict", &s.Watchdogs).Label("Watchdogs of single nodes"),
			param.Custom("sbd_options", api.ParamPairs, r.readOptions).Label("Options").Options("sbd"),
			param.List("default_device_list", &s.Devices).Optional().Label("Shared disks").
				Help("Up to three disks that are initialized for SBD, separated by spaces. Leave it empty to use only watchdogs."),
			param.Custom("node_device_dict", api.ParamJSON, r.readNodeDevices).Optional(),
			param.Override("allow_unknown_opts", &s.AllowUnknownOptions), ignoreOfflineParam(&r.NodeOverrides),
			param.Bool("no_watchdog_validation", &r.NoWatchdogValidation).Optional(),
			param.Override("allow_invalid_option_values", &s.AllowInvalidValues)).InV1()},
	}
})

// ignoreOfflineParam returns the parameter ignore_offline_nodes. It also binds the options of the native API.
func ignoreOfflineParam(field *command.NodeOverrides) param.Param {
	return param.Custom("ignore_offline_nodes", api.ParamBoolean, func(p *param.Values, name string) {
		*field = command.NodeOverrides{Force: p.Force, SkipOffline: p.Bool(name) || p.SkipOffline}
	}).Optional()
}

func (r *EnableSBD) readOptions(p *param.Values, name string) {
	r.SBD.Options = map[string]string{}
	for _, option := range p.Pairs(name) {
		r.SBD.Options[strings.ToUpper(option.Name)] = option.Value
	}
}

func (r *EnableSBD) readNodeDevices(p *param.Values, name string) {
	r.SBD.NodeDevs = map[string][]string{}
	object := p.Object(name, "dict of lists")
	nested := param.NewValues(object)
	for node := range object {
		if devices := nested.List(node); len(devices) > 0 {
			r.SBD.NodeDevs[node] = devices
		}
	}
	if nested.Err != nil {
		p.WrongType(name, "dict of lists")
	}
}

func (r *EnableSBD) parse(_ context.Context, in *command.Input) error {
	s := &r.SBD
	s.Watchdogs, s.NodeDevs = map[string]string{}, map[string][]string{}
	var optionArgs []string
	for _, w := range in.Args {
		name, value, hasValue := strings.Cut(w, "=")
		value, node, ofNode := cutLast(value, "@")
		switch {
		case !hasValue:
			optionArgs = append(optionArgs, w)
		case name == "device" && ofNode:
			s.NodeDevs[node] = append(s.NodeDevs[node], value)
		case name == "device":
			s.Devices = append(s.Devices, value)
		case name == "watchdog" && ofNode:
			if _, duplicate := s.Watchdogs[node]; duplicate {
				return grammar.Fail("Multiple watchdog definitions for node '%s'", node)
			}
			s.Watchdogs[node] = value
		case name == "watchdog" && s.Watchdog != "":
			return grammar.Fail("Multiple watchdog definitions.")
		case name == "watchdog":
			s.Watchdog = value
		default:
			optionArgs = append(optionArgs, w)
		}
	}
	options, err := grammar.ParseMap(optionArgs)
	if err != nil {
		return err
	}
	s.Options = map[string]string{}
	for name, value := range options {
		s.Options[strings.ToUpper(name)] = value
	}
	return nil
}

// cutLast is like strings.Cut, but cuts at the last occurrence of sep.
func cutLast(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i >= 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

func (r *EnableSBD) print(l command.Line) command.Line {
	s := r.SBD
	l = l.Pair("watchdog", s.Watchdog)
	for _, node := range slices.Sorted(maps.Keys(s.Watchdogs)) {
		l = l.Pair("watchdog", s.Watchdogs[node]+"@"+node)
	}
	for _, device := range s.Devices {
		l = l.Pair("device", device)
	}
	for _, node := range slices.Sorted(maps.Keys(s.NodeDevs)) {
		for _, device := range s.NodeDevs[node] {
			l = l.Pair("device", device+"@"+node)
		}
	}
	return l.Values("", s.Options)
}

// DisableSBD disables SBD on all nodes.
type DisableSBD struct{ command.NodeOverrides }

// Run implements Change.
func (r DisableSBD) Run(ctx context.Context, env command.Env) error {
	nodes, err := env.ClusterNodes()
	if err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		p, err := e.DisableSBD(ctx, nodes)
		if err == nil {
			warnAboutWatchdogFencing(ctx, env, "Create a fence device to replace the watchdog")
		}
		return p, err
	})
}

// AffectsResources implements NodeChange.
func (DisableSBD) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *DisableSBD) command.Descriptor {
	return command.Descriptor{
		Name:       "stonith sbd disable",
		Summary:    "Disable SBD on all nodes.",
		Details:    "The change takes effect when the cluster restarts.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Flag(opt.Force.Ignored(), &r.Force), command.Accepts(opt.RequestTimeout),
			command.Flag(opt.SkipOffline, &r.SkipOffline)},
		API: []command.API{command.NewAPI("sbd.disable_sbd", auth.Write, ignoreOfflineParam(&r.NodeOverrides)).InV1()},
	}
})
