package status

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/statuscmd"
	"gpcs/internal/auth"
	"gpcs/internal/base/wrap"
	"gpcs/internal/cib/option"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
	"gpcs/internal/status"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/replication"
)

// SharedHandlers holds the handlers of the status subcommands that other command groups implement.
type SharedHandlers struct{ Quorum, Booth, Qdevice subcommand.Handler }

// New returns the "status" command group.
func New(shared SharedHandlers) *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "status", Summary: "Show the state of the cluster."},
		newStatusResources(), newStatusCluster(), newStatusCorosync(),
		subcommand.New(command.Descriptor{
			Name:       "status quorum",
			Summary:    "Show the current votes and quorum.",
			Examples:   []string{""},
			Permission: auth.Read,
			Delegate:   command.ToDaemon,
		}, subcommand.WithoutArgs(shared.Quorum)),
		newStatusNodes(), newStatusPcsd(),
		subcommand.New(command.Descriptor{
			Name:       "status booth",
			Summary:    "Show the status of the booth daemon on this node, its tickets and its peers.",
			Syntax:     command.Options(opt.Name.WithHelp("Use this booth instance instead of 'booth'.")),
			Examples:   []string{""},
			Permission: auth.Super,
			ReadOnly:   true,
		}, subcommand.WithoutArgs(shared.Booth)),
		subcommand.New(command.Descriptor{
			Name:       "status qdevice",
			Usage:      "<device model> [--full] [<cluster name>]",
			Summary:    "Show the status of the local qnetd server and its connected clusters.",
			Syntax:     command.Options(opt.Full.WithHelp("Show more details of each client.")),
			Examples:   []string{"net"},
			Permission: auth.Super,
			ReadOnly:   true,
		}, shared.Qdevice),
		newStatusXml(), newStatusWait(), newStatusQuery(),
	)
}

func newStatusResources() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "status resources",
		Usage:      "[<resource id | tag id>] [node=<node>] [--hide-inactive]",
		Summary:    "Show the state of resources, optionally of one resource, tag or node.",
		Syntax:     command.Options(opt.HideInactive, opt.File),
		Examples:   []string{"node=node1"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, ResourceStatus)
}

func newStatusCluster() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "status cluster",
		Summary:    "Show the cluster summary and the nodes, without the resources.",
		Syntax:     command.Options(opt.File, opt.RequestTimeout),
		Examples:   []string{""},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(ClusterStatus))
}

func newStatusCorosync() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "status corosync",
		Summary:    "Show the current cluster membership.",
		Examples:   []string{""},
		Permission: auth.Read,
		Delegate:   command.ToDaemon,
	}, subcommand.WithoutArgs(corosync))
}

func newStatusNodes() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "status nodes",
		Usage:   "[corosync | both | config]",
		Summary: "Show the state of the nodes.",
		Details: "By default, the state comes from the CIB. 'corosync' shows the membership, 'both' shows both, " +
			"and 'config' lists the configured nodes.",
		Syntax:     command.Options(opt.File, opt.CorosyncConf),
		Examples:   []string{"", "config"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.AtMost(1, nodes))
}

func newStatusPcsd() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "status pcsd",
		Usage:      "[<node>]...",
		Summary:    "Check that the daemon responds on the named nodes, or on all cluster nodes.",
		Syntax:     command.Options(opt.RequestTimeout),
		Examples:   []string{"node1 node2"},
		Permission: auth.None,
		ReadOnly:   true,
		Delegate:   command.ToDaemon,
	}, PcsdStatus)
}

func newStatusXml() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "status xml",
		Summary:    "Print the state of the cluster as XML, in the format of crm_mon.",
		Syntax:     command.Options(opt.File),
		Examples:   []string{""},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(showXML))
}

func newStatusWait() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "status wait",
		Usage:      "[<timeout>]",
		Summary:    "Wait until the cluster has no pending actions.",
		Details:    "The timeout is in seconds.",
		Syntax:     command.Options(opt.RequestTimeout),
		Examples:   []string{"60"},
		Permission: auth.Read,
	}, wait)
}

func newStatusQuery() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "status query", Summary: "Query the state of the cluster from scripts."},
		newStatusQueryResource(),
	)
}

func newStatusQueryResource() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "status query resource",
		Usage:   "<resource id> <query> [...] [--quiet]",
		Summary: "Query the type, state or placement of a resource.",
		Details: queryHelp,
		Syntax: command.Options(
			opt.Quiet.WithHelp("Print nothing. Report the result only in the exit status."),
			opt.File,
		),
		Examples:   []string{"web is-state started on-node node1", "web get-nodes"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.AtLeast(2, queryResource))
}

// showOptions returns the display settings for r. They match the options that pcs passes to crm_mon.
func showOptions(r statuscmd.ShowStatus) status.Show {
	show := status.Show{Sections: status.Default, Inactive: !r.HideInactive}
	if r.Full {
		show.Sections |= status.Attributes | status.Failcounts | status.Fencing
		show.Detail = true
	}
	return show
}

var _ = subcommand.FrontEnd(Show)

// Show prints the status of the cluster.
func Show(ctx context.Context, c *console.Call, r statuscmd.ShowStatus) error {
	s, err := c.ReadStatus(ctx, console.ErrMonStopped)
	if err == c.AdaptHint(console.ErrMonStopped) {
		printDaemonWarnings(ctx, c)
	}
	if err != nil {
		return err
	}
	view, err := s.View()
	if err != nil {
		return err
	}
	switch format, _ := c.Value("--output-format"); format {
	case "", "text":
	case "xml":
		fmt.Fprint(c.Stdout, view.XML("pcs status", status.Show{Sections: status.All, Inactive: true}))
		return nil
	case "json":
		_, err := c.Stdout.Write(view.JSON())
		return err
	default:
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text', 'xml'", format)
	}
	remote := s.Live && c.OnRemoteNode() || s.Pacemaker && len(s.State.View.Members) == 0 // a remote node has no corosync.conf
	var cluster *conf.Corosync
	name := option.Read(s.Doc, 0).Get("cluster-name")
	if !remote {
		if cluster, err = c.CorosyncConf(); err != nil {
			return err
		}
		name = cluster.ClusterName()
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Cluster name: %s\n", name)
	warnings := append(finding.Warnings(nodestate.Warnings(c.Root, s.State, s.Doc, view)), replication.Warnings(view.Databases)...)
	if s.Live && s.State.Running {
		warnings = append(finding.Warnings(nodestate.ServiceWarnings(s.State, s.Doc, s.Now)), warnings...)
	}
	if text := ignored.Summary(console.OptionsWithoutEffect(s.Doc, cluster)); text != "" && !s.Pacemaker {
		warnings = append(warnings, text)
	}
	if r.Full {
		warnings = append(warnings, linkWarnings(s)...)
	}
	columns := console.Columns(c.Stdout) // only the sections with gpcs's own messages are fitted to the terminal
	if len(warnings) > 0 {
		fmt.Fprintf(&b, "\nWARNINGS:\n%s\n\n", wrap.Text(strings.Join(warnings, "\n"), columns))
	}
	b.WriteString(view.Text(showOptions(r)) + wrap.Text(replication.Section(view.Databases)+view.OverridesText(), columns))
	if r.Full {
		b.WriteString(wrap.Text(status.FailureOutputText(s.Doc, s.Now.Location()), columns))
		fmt.Fprintf(&b, "\nTickets:\n%s", view.TicketLines("  "))
	}
	if s.Live && !remote {
		b.WriteString(wrap.Text(timeoutSection(s.State, r.Full), columns))
	}
	if s.Live && r.Full && !remote {
		b.WriteString(wrap.Text(linkSection(s.State), columns))
		results := QueryBuilds(ctx, c, cluster.NodeNames())
		fmt.Fprintf(&b, "\ngpcs Version:\n%s\nPCSD Status:\n%s", BuildLines(results), daemonLines(results))
	}
	switch {
	case s.Pacemaker:
		b.WriteString("\nRead from Pacemaker. For the state of the daemons, run 'pcs status --full'.\n")
	case remote:
		b.WriteString("\nDaemon Status:\n" + remoteServices(ctx, c))
	case s.Live:
		fmt.Fprintf(&b, "\nDaemon Status:\n%s", services(s, c.Root))
	}
	_, err = fmt.Fprint(c.Stdout, b.String())
	return err
}
