package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"time"

	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// addNodeTimeout is the default time that the cluster node has to add the node, not counting --wait.
const addNodeTimeout = 5 * time.Minute

var _ = subcommand.FrontEnd(addNodeFromOutside)

func addNodeFromOutside(ctx context.Context, c *console.Call, r clustercmd.AddNodeFromOutside) error {
	nodes, err := c.Rollout()
	if err != nil {
		return err
	}
	members, reports := nodes.Members([]string{r.Member}, false)
	if reports.Failed() {
		return c.Conclude(reports)
	}
	request, err := json.Marshal(addNodeParams(r.Add))
	if err != nil {
		return err
	}
	timeout := addNodeTimeout + max(r.Add.Node.Wait, 0)
	if c.Has("--request-timeout") {
		timeout = 0 // the client applies the option
	}
	member := members[0]
	text, err := member.RemoteWithin(ctx, timeout, "cluster_add_nodes", url.Values{"data_json": {string(request)}})
	var response addNodeResponse
	switch {
	case err != nil && !client.MayHaveRun(err):
		return err
	case err != nil:
		return console.Fail("%v. The node may have been added. Run 'pcs status nodes' on %s to check", err, member.Name)
	case json.Unmarshal([]byte(text), &response) != nil || response.Status == "":
		return console.Fail("%s: Invalid format of response", member.Name)
	}
	return c.Conclude(response.reports())
}

// addNodeParams returns the parameters of /remote/cluster_add_nodes.
func addNodeParams(r clustercmd.AddNode) map[string]any {
	node := r.Node
	entry := map[string]any{"name": node.Name}
	if len(node.Addrs) > 0 {
		entry["addrs"] = node.Addrs
	}
	if len(node.SBD.Devices) > 0 {
		entry["devices"] = node.SBD.Devices
	}
	if node.SBD.Watchdog != nil {
		entry["watchdog"] = *node.SBD.Watchdog
	}
	flags := []string{}
	if r.Force {
		flags = append(flags, "FORCE")
	}
	if r.SkipOffline {
		flags = append(flags, "SKIP_OFFLINE_NODES")
	}
	var wait any = false
	if node.Wait >= 0 {
		wait = int(node.Wait.Seconds())
	}
	return map[string]any{"nodes": []any{entry}, "wait": wait, "start": node.Start, "enable": node.Enable,
		"no_watchdog_validation": node.SBD.SkipWatchdogCheck, "force_flags": flags}
}

// addNodeResponse is the response of /remote/cluster_add_nodes.
type addNodeResponse struct {
	Status  string `json:"status"`
	Message string `json:"status_msg"`
	Reports []struct {
		Severity string `json:"severity"`
		Code     string `json:"code"`
		Force    string `json:"forceable"`
		Text     string `json:"report_text"`
	} `json:"report_list"`
}

// reports returns the reports of the response. They include an error unless the node was added.
func (r addNodeResponse) reports() report.List {
	severities := map[string]report.Severity{"ERROR": report.Error, "WARNING": report.Warning, "DEPRECATION": report.Deprecation}
	overrides := map[string]report.OverrideFlag{"FORCE": report.Force, "SKIP_OFFLINE_NODES": report.SkipOffline}
	var list report.List
	for _, item := range r.Reports {
		if item.Severity != "DEBUG" {
			list = append(list, report.Report{Severity: severities[item.Severity], Code: item.Code, Text: item.Text,
				Override: overrides[item.Force]})
		}
	}
	if r.Status != "success" && !list.Failed() {
		list = append(list, report.NewError("NODE_ADD_FAILED", cmp.Or(r.Message, "the node was not added: "+r.Status)))
	}
	return list
}
