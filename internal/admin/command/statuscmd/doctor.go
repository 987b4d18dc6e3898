package statuscmd

import (
	"context"
	"fmt"
	"slices"

	"gpcs/internal/admin/checkup"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
	"gpcs/internal/status/doctor"
)

// RunDoctor runs the checks of "pcs doctor".
type RunDoctor struct {
	// NewHosts, if not empty, are checked as the members of a future cluster, instead of this node's cluster.
	NewHosts []conf.NewNode
	// SkipAgents omits the checks that run resource agents.
	SkipAgents bool
}

// DoctorResult is the result of RunDoctor.
type DoctorResult = doctor.Report

// Query implements Query. The result is a DoctorResult.
func (r RunDoctor) Query(ctx context.Context, env command.Env) (any, error) {
	nodes, err := env.Rollout()
	if err != nil {
		return nil, err
	}
	if len(r.NewHosts) > 0 {
		findings, err := checkup.NewHosts(ctx, nodes, r.NewHosts, env.Clock)
		return DoctorResult{Findings: findings}, err
	}
	_, corosync, err := command.ReadCorosyncConf(env)
	if err != nil {
		return nil, err
	}
	cluster, err := checkup.New(nodes, corosync, env.Clock)
	if err != nil {
		return nil, err
	}
	cluster.SkipAgents = r.SkipAgents
	return cluster.Run(ctx)
}

var _ = command.Declare(command.Plain, func(r *RunDoctor) command.Descriptor {
	return command.Descriptor{
		API: []command.API{command.NewAPI("doctor.check", auth.Full,
			param.Custom("nodes", api.ParamJSON, r.readHosts).Optional(),
			param.Bool("skip_agents", &r.SkipAgents).Optional()).RequireWholeCIB()},
	}
})

func (r *RunDoctor) readHosts(p *param.Values, name string) {
	for _, n := range clustercmd.ReadNewNodes(p, name) {
		repeated := slices.ContainsFunc(r.NewHosts, func(other conf.NewNode) bool { return other.Name == n.Name })
		if repeated || len(r.NewHosts) == api.MaxPlannedNodes || len(n.Addrs) > conf.MaxLinks {
			p.WrongType(name, fmt.Sprintf("list of up to %d different nodes, each with up to %d addresses",
				api.MaxPlannedNodes, conf.MaxLinks))
			return
		}
		r.NewHosts = append(r.NewHosts, n.NewNode)
	}
}

// CheckAndRepair runs the checks of RunDoctor, and prints the findings.
type CheckAndRepair struct {
	SkipAgents bool
	Fix        bool   // apply the repairs, and then run the checks again
	Ignore     string // comma-separated findings to omit
}

// DoctorExitUnknown is the exit status of "pcs doctor" if the cluster could not be checked.
const DoctorExitUnknown = 3

var _ = command.Declare(command.Plain, func(r *CheckAndRepair) command.Descriptor {
	return command.Descriptor{
		Name: "doctor",
		Usage: "[--fix] [--skip-agents] [--ignore <findings>] [--accept <findings> --reason <text>] " +
			"[--unaccept <findings>] [--output-format text|json]",
		Summary: "Check the nodes, the network and the configuration, and show how to fix each problem.",
		Details: "The command also works if the cluster is stopped or split. The exit status is 0 without problems, " +
			"1 with warnings, 2 with errors, and 3 if the cluster could not be checked. A finding is named by its " +
			"code, or by its code and a resource or node, as in file-differs:web.",
		Examples: []string{"", "--fix", "--ignore file-differs,node-standby --output-format json",
			"--accept no-failover-target:backup --reason 'runs only on node1'"},
		Permission: auth.Full, Delegate: command.ToDaemon, DeniedStatus: DoctorExitUnknown, NotInPcs: true, Prose: true,
		InsteadOfFile: "To check a CIB file or a report, run 'gpcs explain FILE'",
		Via:           []string{"doctor.repair", "doctor.accept", "doctor.unaccept"},
		Exempt:        command.Exemptions{Plan: "it lists its repairs if it is run without --fix"},
		Syntax: command.Syntax{command.Check(parseAcceptance),
			command.Flag(opt.Fix, &r.Fix), command.Flag(opt.SkipAgents, &r.SkipAgents), command.ValueOption(opt.Ignore, &r.Ignore),
			command.Accepts(opt.Accept, opt.Unaccept, opt.Reason.WithHelp("Record why the findings are accepted."),
				opt.TextOrJSON)},
	}
})

// Ignored returns the findings in r.Ignore.
func (r CheckAndRepair) Ignored() ([]doctor.Acceptance, error) {
	return ParseFindings(splitList(r.Ignore))
}

// RepairNodes runs the repair for one "pcs doctor" finding on the affected nodes.
type RepairNodes struct {
	Nodes  []string
	Repair api.Repair
}

var _ = command.Declare(command.Plain, func(r *RepairNodes) command.Descriptor {
	return command.Descriptor{
		// The line is approximate, because that command repairs all findings.
		Print: func() command.Line { return command.NewLine("doctor").Flag("--fix", true) },
		API: []command.API{command.NewAPI("doctor.repair", auth.Full,
			param.ID("repair", &r.Repair.Do), param.Text("unit", &r.Repair.Unit).Optional(),
			param.Text("zone", &r.Repair.Zone).Optional(), command.NodeNamesParam(&r.Nodes)).RequireWholeCIB()},
	}
})

// AffectsResources implements NodeChange.
func (RepairNodes) AffectsResources() bool { return false }

// Run implements Change.
func (r RepairNodes) Run(ctx context.Context, env command.Env) error {
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) { return e.Repair(r.Nodes, r.Repair) })
}
