package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/version"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

func newVersion() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "version",
		Summary:    "Show the gpcs version of this program and of each node.",
		Details:    "The output also lists the compatible pcs, Pacemaker and Corosync versions.",
		Syntax:     command.Options(opt.RequestTimeout, opt.TextOrJSON),
		Examples:   []string{""},
		Permission: auth.None,
		ReadOnly:   true,
		Delegate:   command.ToDaemon,
		NotInPcs:   true,
	}, subcommand.WithoutArgs(showVersion))
}

// versions is the JSON output of "pcs version".
type versions struct {
	version.Build
	Nodes     []nodeBuild `json:"nodes"`
	StandsFor struct {
		PCS       string `json:"pcs"`
		Pacemaker string `json:"pacemaker"`
		Features  string `json:"crm_feature_set"`
		Schema    string `json:"newest_schema"`
		Corosync  string `json:"corosync"`
	} `json:"stands_for"`
}

// nodeBuild is the version that a node's daemon reports. A daemon that is too old to report one is listed as online
// without a version.
type nodeBuild struct {
	Node   string `json:"node"`
	Daemon string `json:"daemon"` // "online", "offline", "unable to authenticate"
	version.Build
}

func showVersion(ctx context.Context, c *console.Call) error {
	var answers []status.DaemonStatus
	if conf, err := c.CorosyncConf(); err == nil { // without corosync.conf, this node is not in a cluster
		answers = status.QueryBuilds(ctx, c, conf.NodeNames())
	}
	switch format, _ := c.Value("--output-format"); format {
	case "", "text":
	case "json":
		return versionJSON(c, answers)
	default:
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	}
	fmt.Fprintf(c.Stdout, "gpcs %s\n", version.Current())
	if len(answers) > 0 {
		fmt.Fprintf(c.Stdout, "\nNodes:\n%s", status.BuildLines(answers))
	}
	fmt.Fprintf(c.Stdout, "\nStands for:\n  pcs %s\n  Pacemaker %s, feature set %s, schemas up to %s\n  Corosync %s\n",
		version.PCS, version.Pacemaker, version.Features, version.NewestSchema, version.Corosync)
	return nil
}

func versionJSON(c *console.Call, answers []status.DaemonStatus) error {
	v := versions{Build: version.Current(), Nodes: []nodeBuild{}}
	for _, a := range answers {
		v.Nodes = append(v.Nodes, nodeBuild{a.Node, strings.ToLower(a.State), a.Build})
	}
	s := &v.StandsFor
	s.PCS, s.Pacemaker, s.Features, s.Schema, s.Corosync = version.PCS, version.Pacemaker, version.Features, version.NewestSchema, version.Corosync
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(c.Stdout, string(text))
	return err
}
