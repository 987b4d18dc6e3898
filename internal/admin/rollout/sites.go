package rollout

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// Sites is the content of the disaster-recovery file. It holds the role of this cluster and lists the other sites.
type Sites struct {
	Local struct {
		Role string `json:"role"`
	} `json:"local"`
	Remote []Site `json:"remote_sites"`
}

// Site is a remote cluster in a disaster-recovery configuration.
type Site struct {
	Role  string     `json:"role"`
	Nodes []siteNode `json:"nodes"`
}

type siteNode struct {
	Name string `json:"name"`
}

// The roles of a site.
const (
	primarySite  = "PRIMARY"
	recoverySite = "RECOVERY"
)

func newSites(local, remote string, nodes []string) Sites {
	var s Sites
	s.Local.Role = local
	site := Site{Role: remote}
	for _, n := range nodes {
		site.Nodes = append(site.Nodes, siteNode{n})
	}
	s.Remote = []Site{site}
	return s
}

// Names returns the sorted names of the site's nodes.
func (s Site) Names() []string {
	var names []string
	for _, n := range s.Nodes {
		names = append(names, n.Name)
	}
	slices.Sort(names)
	return names
}

// sitesType is the file type of the disaster-recovery file in requests.
const sitesType = "pcs_disaster_recovery_conf"

// RecoverySite returns a plan that configures node's cluster as the disaster-recovery site of the local cluster.
func (e *Env) RecoverySite(ctx context.Context, cluster *conf.Corosync, node string) (*Plan, error) {
	var out report.List
	if _, err := os.Stat(e.Root.DisasterRecovery()); err == nil {
		out = append(out, report.NewError("DR_CONFIG_ALREADY_EXIST", "Disaster-recovery already configured"))
	}
	local := cluster.NodeNames()
	if slices.Contains(local, node) {
		out = append(out, report.NewError("NODE_IN_LOCAL_CLUSTER", fmt.Sprintf("Node '%s' is part of local cluster", node)))
	}
	localTargets, more := e.Members(local, false)
	targets, missing := e.Members([]string{node}, false)
	if err := e.Conclude(slices.Concat(out, cluster.MissingNames(), more, missing)); err != nil {
		return nil, err
	}
	text, err := targets[0].Remote(ctx, "get_corosync_conf", nil)
	if err != nil {
		return nil, client.Legacy(err)
	}
	other, err := conf.ParseCorosync([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("%s: Unable to parse corosync config: %w", node, err)
	}
	remoteTargets, more := e.Members(other.NodeNames(), false)
	if err := e.Conclude(append(other.MissingNames(), more...)); err != nil {
		return nil, err
	}
	return &Plan{deliver: e.Report, Steps: []Step{
		e.group(remoteTargets).storeSites(newSites(recoverySite, primarySite, local)),
		e.group(localTargets).storeSites(newSites(primarySite, recoverySite, other.NodeNames())),
	}}, nil
}

// storeSites returns the step that writes the disaster-recovery file to the nodes. The file did not exist before, so
// the rollback deletes it.
func (g *group) storeSites(sites Sites) Step {
	const name = "disaster-recovery config"
	data, _ := json.MarshalIndent(sites, "", "    ") // strings always marshal
	f := file{name, name, api.File{Type: sitesType, Data: base64.StdEncoding.EncodeToString(data), Rewrite: true}}
	return g.step("store the disaster-recovery configuration", func(ctx context.Context) error { return g.put(ctx, []file{f}) }, func(ctx context.Context) {
		if g.remove(ctx, name, sitesType) != nil {
			g.Report(report.NewError("", "The disaster-recovery configuration could not be removed from all of "+strings.Join(g.names, ", ")+". "+
				"The clusters are not affected. When the failed node is reachable, run 'pcs dr destroy' on it"))
		}
	})
}

// RemoveSites returns a plan that deletes the disaster-recovery file from the nodes of this cluster and of all remote
// sites.
func (e *Env) RemoveSites(cluster *conf.Corosync, sites Sites) (*Plan, error) {
	var nodes []string
	for _, s := range sites.Remote {
		nodes = append(nodes, s.Names()...)
	}
	targets, unknown := e.Members(append(nodes, cluster.NodeNames()...), true)
	if err := e.Conclude(unknown); err != nil {
		return nil, err
	}
	g := e.group(targets)
	g.maySkip = true
	return &Plan{deliver: e.Report, Then: []Step{g.step("remove the disaster-recovery configuration", func(ctx context.Context) error {
		return g.remove(ctx, "pcs disaster-recovery config", sitesType)
	}, nil)}}, nil
}
