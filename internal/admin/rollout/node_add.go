package rollout

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/charset"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
)

// NewNode is a node to be added to this node's cluster.
type NewNode struct {
	conf.NewNode
	SBD NewNodeSBD
	Startup
}

// nodeAdd is the state of a node addition. corosync.conf is distributed last, after the new node has all other files,
// because that file makes the node a member.
type nodeAdd struct {
	*group                   // the new node
	base              []byte // the current corosync.conf
	cluster           *conf.Corosync
	node              NewNode
	members           []*client.Target // existing members that are reachable
	inCluster         bool             // the new node is already in a cluster
	sbd               *conf.SBD        // SBD configuration for the new node; nil if the cluster does not use SBD
	enableTieBreaker  bool             // auto_tie_breaker must be enabled
	addedConcurrently bool             // a concurrent command has added the same node
}

// AddNode validates a new node and returns a plan that adds it to the cluster. base and cluster are the raw and the
// parsed content of the current corosync.conf.
func (e *Env) AddNode(ctx context.Context, base []byte, cluster *conf.Corosync, node NewNode) (*Plan, error) {
	a := &nodeAdd{base: base, cluster: cluster, node: node}
	if err := a.check(ctx, e); err != nil {
		return nil, err
	}
	files, err := a.clusterFiles()
	if err != nil {
		return nil, err
	}
	secrets, err := a.secretSteps()
	if err != nil {
		return nil, err
	}
	p := &Plan{deliver: e.Report, Steps: []Step{
		a.step("remove old cluster configuration", a.clean, a.rollBack),
		a.step("store the tokens of all nodes", func(ctx context.Context) error { return a.shareHosts(ctx, append(cluster.NodeNames(), node.Name)) }, nil),
		a.step("configure SBD to match the other nodes", a.shareSBD, a.undoSBD),
	}}
	if d := cluster.Device(); d != nil && d.Model == "net" {
		if host := d.ModelOpts["host"]; host == node.Name || slices.Contains(node.Addrs, host) {
			e.Report(report.NewWarning("QDEVICE_ON_MEMBER", node.Name+" is the quorum device of this cluster. If it fails as a node, two votes are "+
				"lost, and the other nodes can lose quorum. Move the device to another host, or run 'pcs quorum device remove'"))
		}
		p.Steps = append(p.Steps, a.step("store the qdevice certificate", func(ctx context.Context) error { return a.shareCertificate(ctx, cluster) }, nil))
	}
	if len(files) > 0 {
		p.Steps = append(p.Steps, a.step("store the cluster keys", func(ctx context.Context) error { return a.put(ctx, files) }, nil))
	}
	p.Steps = append(p.Steps, secrets...)
	next := cluster.Copy()
	next.AddNodes([]conf.NewNode{a.node.NewNode})
	if a.enableTieBreaker {
		next.SetQuorumOptions(map[string]string{"auto_tie_breaker": "1"})
	}
	c := &confChange{Env: e, base: base, next: next, targets: append(slices.Clone(a.members), a.targets...)}
	p.Steps = append(p.Steps, Step{Description: "store corosync.conf", Nodes: namesOf(c.targets), do: c.do,
		undo: func(ctx context.Context) { a.undoConfChange(ctx, c) }})
	p.Then = []Step{e.withNetworkCheck(e.reloadStep(a.members, &a.members), next.NodeNames(), node.Name)}
	if booth := e.boothFiles(); len(booth) > 0 {
		p.Then = append(p.Then, Step{Description: "store the booth configuration", Nodes: a.names, manualCommand: "pcs booth sync",
			do: func(ctx context.Context) error { return a.shareBooth(ctx, booth) }})
	}
	p.Then = append(p.Then, a.startup(node.Startup)...)
	return p, nil
}

// checkCanGrow refuses to add a host to a cluster whose sole node is identified only by a loopback address. That node
// would not find itself in the longer nodelist, and could no longer start.
func checkCanGrow(m machine.Network, cluster *conf.Corosync, host string, added []string) report.List {
	nodes := cluster.Nodes()
	if len(nodes) != 1 || nodes[0].ClusterName() == host {
		return nil
	}
	var own []string
	for _, a := range nodes[0].Addrs {
		own = append(own, a.Addr)
	}
	isLoopbackOnly := func(addresses []string) bool {
		return client.IsLocal(m, addresses, true) && !client.IsLocal(m, addresses, false)
	}
	if !isLoopbackOnly(own) || isLoopbackOnly(added) {
		return nil
	}
	return report.List{report.NewError("NODE_ADDRESS_IS_LOOPBACK", fmt.Sprintf("Node '%s' has only a loopback address, which "+
		"other hosts cannot reach. Set up a new cluster with the hosts' real names", nodes[0].ClusterName()))}
}

// check reports all problems that prevent adding the node, and returns an error if there are any.
func (a *nodeAdd) check(ctx context.Context, e *Env) error {
	failed := false
	deliver := func(reports report.List) {
		e.Report(reports...)
		failed = failed || reports.Failed()
	}
	deliver(a.cluster.MissingNames())
	members, reports := e.Members(a.cluster.NodeNames(), true)
	deliver(reports)
	added, reports := e.Members([]string{a.node.Name}, false)
	deliver(reports)
	a.group = e.group(added)
	a.names = []string{a.node.Name}
	a.node.Addrs = e.DefaultAddresses([]conf.NewNode{a.node.NewNode}, false)[0].Addrs
	others, reports := e.OtherNodes(ctx)
	deliver(reports)
	deliver(a.cluster.ValidateAddNodes([]conf.NewNode{a.node.NewNode}, others, Resolves(ctx, e.Peers.Machine), e.Force))
	host, _ := os.Hostname() // without a name, only the addresses identify this host
	deliver(checkCanGrow(e.Peers.Machine, a.cluster, host, a.node.Addrs))
	deliver(a.checkSBDOptions())
	deliver(a.node.check())
	if len(members) > 0 {
		a.members, reports = e.online(ctx, members)
		deliver(reports)
		if len(a.members) == 0 {
			deliver(report.List{errNoNodeLeft})
		}
	}
	deliver(a.checkTieBreaker(ctx))
	hosts, inCluster := e.checkHosts(ctx, added)
	deliver(hosts)
	a.inCluster = inCluster
	if a.sbd != nil && !failed {
		_, err := e.checkSBD(ctx, *a.sbd, added, a.node.SBD.SkipWatchdogCheck)
		return err
	}
	if failed {
		return ErrFailed
	}
	return nil
}

// clusterFiles reads the keys and the pcsd settings that the new node needs in addition to corosync.conf.
func (a *nodeAdd) clusterFiles() ([]file, error) {
	var files []file
	for _, f := range []struct {
		path string
		of   func([]byte) file
	}{{a.Root.CorosyncAuthkey(), corosyncKey}, {a.Root.PacemakerAuthkey(), pacemakerKey}, {a.Root.PcsSettings(), pcsdSettings}} {
		data, err := os.ReadFile(f.path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, pcsErrorf("Unable to read %s '%s': %w", f.of(nil).name, f.path, err)
		}
		files = append(files, f.of(data))
	}
	return files, nil
}

// clean removes old cluster configuration from the new node. If the node is still in a cluster, which requires Force,
// clean also reports that it destroys that cluster.
func (a *nodeAdd) clean(ctx context.Context) error {
	var err error
	if a.inCluster {
		err = a.destroy(ctx)
	} else {
		err = a.all(ctx, "cluster_destroy", nil, nil)
	}
	if err != nil {
		return err
	}
	// Delete the node's old permissions. If their version were higher, they would overwrite the cluster's permissions.
	return a.all(ctx, "remove_file", dataJSON(map[string]api.File{"pcsd settings": {Type: "pcsd_settings"}}), func(node, text string) report.List {
		results, err := fileResults(text)
		if err != nil {
			return invalidResponse(node)
		}
		if r := removeResult(node, "pcsd settings", results["pcsd settings"]); r.Severity == report.Error {
			return report.List{r}
		}
		return nil
	})
}

func pcsdSettings(data []byte) file {
	return file{"pcs_settings.conf", "pcs_settings.conf", api.File{Type: "pcs_settings_conf", Data: string(charset.Text(data)), Rewrite: true}}
}

// rollBack removes the files that were written to the new node.
func (a *nodeAdd) rollBack(ctx context.Context) {
	if a.addedConcurrently {
		return
	}
	if a.inCluster {
		a.Report(report.NewError("", fmt.Sprintf("The node has not been added. The previous cluster configuration on '%s' was destroyed, "+
			"because --force was specified", a.node.Name)))
	}
	a.removeWritten(ctx)
}

// undoConfChange restores corosync.conf on the existing members. If a concurrent command added the same node first, the
// node is not rolled back, because both commands wrote the same files to it. This command may have deleted the node's
// corosync.conf, however, so undoConfChange sends it the current file.
func (a *nodeAdd) undoConfChange(ctx context.Context, c *confChange) {
	isNew := func(t *client.Target) bool { return t.Name == a.node.Name }
	c.targets, c.updated, c.maybeUpdated = a.members, slices.DeleteFunc(c.updated, isNew), slices.DeleteFunc(c.maybeUpdated, isNew)
	c.undo(ctx)
	if !c.conflict {
		return
	}
	file, now, err := c.fetchCurrent(ctx)
	if err == nil && slices.Contains(now.NodeNames(), a.node.Name) {
		a.addedConcurrently = a.all(ctx, "set_corosync_conf", url.Values{"corosync_conf": {string(file)}}, nil) == nil
	}
}

// NewNodeSBD holds the SBD options for a new node. A nil or empty field was not specified.
type NewNodeSBD struct {
	Watchdog          *string
	Devices           []string
	SkipWatchdogCheck bool // do not check that the watchdog device exists
}

func (s NewNodeSBD) options() (names []string) {
	if len(s.Devices) > 0 {
		names = append(names, "devices")
	}
	if s.Watchdog != nil {
		names = append(names, "watchdog")
	}
	return names
}

// checkSBDOptions validates the new node's SBD options against the SBD configuration of this node. If SBD is enabled,
// it sets a.sbd.
func (a *nodeAdd) checkSBDOptions() (reports report.List) {
	settings, err := watchdog.Load(a.Root)
	options := a.node.SBD.options()
	switch {
	case err != nil:
		return report.List{report.NewError("SBD_CONFIG", fmt.Sprintf("unable to read the SBD configuration: %v", err))}
	case !settings.Enabled && len(options) > 0:
		return report.List{report.NewError("SBD_NOT_USED_CANNOT_SET_SBD_OPTIONS", fmt.Sprintf("Cluster is not configured to use SBD, "+
			"cannot specify SBD option(s) %s for node '%s'", report.Quote(options), a.node.Name))}
	case !settings.Enabled:
		return nil
	case len(a.node.SBD.Devices) > 0 && len(settings.Disks) == 0:
		reports = append(reports, report.NewError("SBD_WITH_DEVICES_NOT_USED_CANNOT_SET_DEVICE", fmt.Sprintf(
			"Cluster is not configured to use SBD with shared storage, cannot specify SBD devices for node '%s'", a.node.Name)))
	}
	a.sbd = &conf.SBD{Options: map[string]string{}, Watchdogs: map[string]string{}, NodeDevs: map[string][]string{}}
	if len(settings.Disks) > 0 {
		a.sbd.NodeDevs[a.node.Name] = a.node.SBD.Devices // Validate rejects an empty list
	}
	if w := a.node.SBD.Watchdog; w != nil {
		a.sbd.Watchdogs[a.node.Name] = *w
	}
	reports = append(reports, a.sbd.Validate([]string{a.node.Name}, true)...)
	data, err := os.ReadFile(watchdog.File(a.Root))
	if err != nil && !os.IsNotExist(err) {
		return append(reports, report.NewError("SBD_CONFIG", fmt.Sprintf("unable to read the SBD configuration: %v", err)))
	}
	for _, o := range conf.ParseEnvironment(data) { // copy all options that are not specific to a node
		if !slices.Contains([]string{"SBD_WATCHDOG_DEV", "SBD_OPTS", "SBD_DEVICE"}, o.Name) {
			if a.sbd.Options[o.Name] = o.Value; strings.ContainsAny(o.Value, " \t") {
				a.sbd.Options[o.Name] = `"` + o.Value + `"`
			}
		}
	}
	return reports
}

// checkTieBreaker determines whether SBD needs auto_tie_breaker because the new node makes the number of nodes even. If
// so, it checks that the cluster is stopped, which that change requires.
func (a *nodeAdd) checkTieBreaker(ctx context.Context) report.List {
	next := a.cluster.Copy()
	next.AddNodes([]conf.NewNode{a.node.NewNode})
	if a.enableTieBreaker = a.sbd != nil && !a.sbd.WithDevices() && needsTieBreaker(next); !a.enableTieBreaker {
		return nil
	}
	return append(report.List{tieBreakerNeeded}, a.checkStopped(ctx, a.members)...)
}

// shareSBD configures and enables SBD on the new node if the cluster uses SBD. Otherwise it disables SBD on that node.
func (a *nodeAdd) shareSBD(ctx context.Context) error {
	if a.sbd == nil {
		a.info("Disabling sbd...")
		return a.all(ctx, "sbd_disable", nil, infoOf("sbd disabled"))
	}
	a.info("Distributing SBD config...")
	if err := a.all(ctx, "set_sbd_config", url.Values{"config": {string(a.sbd.File(a.node.Name))}}, infoOf("SBD config saved")); err != nil {
		return err
	}
	a.info("Enabling sbd...")
	return a.all(ctx, "sbd_enable", nil, infoOf("sbd enabled"))
}

// undoSBD disables SBD on the new node after a failed addition.
func (a *nodeAdd) undoSBD(ctx context.Context) {
	if a.sbd != nil && !a.addedConcurrently {
		_ = a.all(ctx, "sbd_disable", nil, infoOf("sbd disabled")) // failures have been reported
	}
}
