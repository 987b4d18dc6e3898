package rollout

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/node"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// NewRemoteNode describes a host to add as a remote or guest node.
type NewRemoteNode struct {
	Name            string
	Members, Others []string    // the cluster's members, and its existing remote and guest nodes
	Validation      report.List // results of validating the CIB change
	AddToCIB        Step        // adds the node to the CIB
	Then            []Step
}

// remoteHosts is a group of hosts that are being set up or removed as remote or guest nodes.
type remoteHosts struct {
	*group
	skipRollback bool // do not roll the hosts back, because the node is in the CIB
}

// remoteHosts returns the reachable hosts among names, and the names of the unreachable ones. An unreachable host is an
// error unless SkipOffline is set. It also fails if validation contains an error.
func (e *Env) remoteHosts(ctx context.Context, names []string, validation report.List) (*remoteHosts, []string, error) {
	known, reports := e.Members(names, true)
	if len(reports) > 1 { // drop NONE_HOST_FOUND, which repeats the first report
		reports = reports[:1]
	}
	if err := e.Conclude(append(reports, validation...)); err != nil {
		return nil, nil, err
	}
	online, reports := e.online(ctx, known)
	if err := e.Conclude(reports); err != nil {
		return nil, nil, err
	}
	h := &remoteHosts{group: e.group(online)}
	h.maySkip, h.mayForce = true, true
	unreachable := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return slices.Contains(h.names, n) })
	return h, unreachable, nil
}

// AddRemoteNode returns a plan that adds a remote or guest node. The plan sends the cluster's Pacemaker authkey to the
// host and starts pacemaker_remote before it adds the node to the CIB. If the cluster has no key yet, one is generated.
func (e *Env) AddRemoteNode(ctx context.Context, n NewRemoteNode) (*Plan, error) {
	h, unreachable, err := e.remoteHosts(ctx, []string{n.Name}, n.Validation)
	if err != nil {
		return nil, err
	}
	if len(unreachable) > 0 {
		e.Report(node.HostsNotSetUp(unreachable, node.Unreachable)...)
	} else if err := e.Conclude(e.checkRemoteHosts(ctx, h.targets)); err != nil {
		return nil, err
	}
	key, isNew, err := e.remoteKey()
	if err != nil {
		return nil, err
	}
	members, _ := e.Members(n.Members, true)
	keyRecipients := h
	if isNew {
		all, unknown := e.Members(append(slices.Clone(n.Members), n.Others...), true)
		if err := e.Conclude(unknown); err != nil {
			return nil, err
		}
		keyRecipients = &remoteHosts{group: e.group(append(all, h.targets...))}
		keyRecipients.maySkip, keyRecipients.mayForce = true, true
	}
	p := &Plan{deliver: e.Report, Then: n.Then}
	if len(keyRecipients.targets) > 0 {
		p.Steps = append(p.Steps, keyRecipients.step("store the key for remote nodes", func(ctx context.Context) error {
			if err := keyRecipients.putKey(ctx, key); err != nil || isNew {
				return err
			}
			e.sendMissingKeys(ctx, members, key)
			return nil
		}, func(ctx context.Context) {
			if !h.skipRollback {
				keyRecipients.reportFailedRollback(keyRecipients.removeKey(ctx), "run 'pcs cluster destroy' on the new remote host, and then run the command again")
			}
		}))
	}
	if len(h.targets) > 0 {
		p.Steps = append(p.Steps, h.step("enable and start pacemaker_remote", func(ctx context.Context) error { return h.manage(ctx, "enable", "start") },
			func(ctx context.Context) {
				if !h.skipRollback {
					h.reportFailedRollback(h.manage(ctx, "disable", "stop"), "run 'pcs cluster destroy' on it")
				}
			}))
	}
	addToCIB := n.AddToCIB
	addToCIB.undo = func(ctx context.Context) { h.skipRollback = e.isRemoteNode(ctx, n.Name) }
	p.Steps = append(p.Steps, addToCIB)
	return p, nil
}

// isRemoteNode reports whether a remote or guest node is in the CIB. A node can be there after a failed addition if a
// concurrent command added it or the response was lost. Its host must not be rolled back in that case.
func (e *Env) isRemoteNode(ctx context.Context, name string) bool {
	nodes, _ := e.OtherNodes(ctx) // on error, the host is rolled back and the rollback is reported
	if !slices.ContainsFunc(nodes, func(n conf.OtherNode) bool { return n.Name == name }) {
		return false
	}
	e.info("'%[1]s' is in the cluster configuration, so its host remains configured as a remote node. To remove it, run 'pcs cluster node remove-remote %[1]s' "+
		"or 'pcs cluster node remove-guest %[1]s'", name)
	return true
}

// checkRemoteHosts checks whether the targets can become remote nodes.
func (e *Env) checkRemoteHosts(ctx context.Context, targets []*client.Target) (reports report.List) {
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (host api.Host, err error) {
		err = t.RemoteJSON(ctx, "check_host", nil, &host)
		return host, err
	}, func(t *client.Target, host api.Host, err error) {
		if err != nil {
			reports = append(reports, CallFailed(err))
			return
		}
		reports = append(reports, validateRemoteHost(t.Name, host)...)
	})
	return reports
}

func validateRemoteHost(name string, host api.Host) (reports report.List) {
	const service = "pacemaker_remote"
	if !host.Services[service].Installed {
		reports = append(reports, servicesMissing(name, []string{service}))
	}
	var running []string
	for _, s := range []string{"corosync", "pacemaker", service} {
		if host.Services[s].Running {
			running = append(running, s)
		}
	}
	if len(running) > 0 {
		text := servicesRunningText(name, running)
		if slices.Contains(running, service) {
			text += fmt.Sprintf(". To stop it, run 'pcs cluster destroy' on '%s'", name)
		}
		reports = append(reports, report.NewError("HOST_ALREADY_IN_CLUSTER_SERVICES", text))
	}
	if host.InCluster {
		reports = append(reports, report.NewError("HOST_ALREADY_IN_CLUSTER_CONFIG", configurationExistsText(name)))
	}
	return reports
}

// remoteKey returns this node's Pacemaker authkey. If there is none, it generates a key and sets isNew.
func (e *Env) remoteKey() (key []byte, isNew bool, err error) {
	key, err = os.ReadFile(e.Root.PacemakerAuthkey())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, false, pcsErrorf("Unable to read Pacemaker authkey '%s': %w", e.Root.PacemakerAuthkey(), err)
	}
	if len(key) > 0 {
		return key, false, nil
	}
	key, err = conf.NewKey(rand.Reader)
	return key, true, err
}

// putKey sends the Pacemaker authkey to the hosts, and reports the hosts that did not receive it.
func (h *remoteHosts) putKey(ctx context.Context, key []byte) error {
	if err := h.put(ctx, []file{pacemakerKey(key)}); err != nil {
		return err
	}
	without := slices.DeleteFunc(slices.Clone(h.names), func(n string) bool { return len(h.written[n]) > 0 })
	if len(without) > 0 {
		h.Report(node.KeyNotSent(without, node.Unreachable))
	}
	return nil
}

// manage runs service commands, such as "enable" or "start", for pacemaker_remote on the hosts.
func (h *remoteHosts) manage(ctx context.Context, commands ...string) error {
	request, quoted := map[string]any{}, []string{}
	for _, c := range commands {
		request["pacemaker_remote "+c] = map[string]string{"type": "service_command", "service": "pacemaker_remote", "command": c}
		quoted = append(quoted, "pacemaker_remote "+c)
	}
	h.info("Requesting %s on %s", report.Quote(quoted), report.Quote(h.names))
	return h.all(ctx, "manage_services", dataJSON(request), func(node, text string) (reports report.List) {
		var response struct {
			Actions map[string]api.FileResult `json:"actions"`
		}
		if json.Unmarshal([]byte(text), &response) != nil {
			return invalidResponse(node)
		}
		for _, action := range quoted {
			if response.Actions[action].Code == "success" {
				reports = append(reports, report.NewInfo("SERVICE_COMMAND_ON_NODE_SUCCESS", fmt.Sprintf("%s: successful run of '%s'", node, action)))
				continue
			}
			reason := response.Actions[action].Message
			if reason == "" {
				reason = "Operation failed."
			}
			reports = append(reports, h.applyForce(report.NewError("SERVICE_COMMAND_ON_NODE_ERROR",
				fmt.Sprintf("%s: service command failed: %s: %s", node, action, reason))))
		}
		return reports
	})
}

// removeKey deletes the Pacemaker authkey from the hosts.
func (h *remoteHosts) removeKey(ctx context.Context) error {
	return h.remove(ctx, "pacemaker authkey", "pcmk_remote_authkey")
}

// sendMissingKeys sends the Pacemaker authkey to the members that have none, because any member may run the connection
// resource. It warns about members that have a different key, and skips unreachable members.
func (e *Env) sendMissingKeys(ctx context.Context, members []*client.Target, key []byte) {
	f := pacemakerKey(key)
	f.Rewrite = false
	client.Each(ctx, members, Remote("put_file", 0, dataJSON(map[string]api.File{f.key: f.File})), func(t *client.Target, text string, err error) {
		results, parseErr := fileResults(text)
		if err != nil || parseErr != nil {
			return
		}
		switch results[f.key].Code {
		case "written":
			e.Report(putResult(t.Name, f.name, results[f.key]))
		case "conflict":
			e.Report(report.NewWarning("PACEMAKER_AUTHKEY_DIFFERS", fmt.Sprintf("%s: has a different Pacemaker authkey than this node and cannot "+
				"connect to remote nodes. Copy %s to it", t.Name, e.Root.PacemakerAuthkey())))
		}
	})
}

// reportFailedRollback tells the user how to finish a rollback manually. It does nothing if err is nil.
func (h *remoteHosts) reportFailedRollback(err error, manualCommand string) {
	if err != nil {
		h.Report(report.NewError("", fmt.Sprintf("The changes on %s were not fully rolled back. When the host is reachable, %s",
			report.Quote(h.names), manualCommand)))
	}
}

// LeavingRemoteNodes describes remote or guest nodes to remove.
type LeavingRemoteNodes struct {
	Names []string
	// Before holds the steps that make the cluster disconnect from the nodes. Each step can be rolled back.
	Before []Step
	Then   []Step
}

// RemoveRemoteNodes returns a plan that removes remote or guest nodes. After the cluster has released the nodes, the
// plan stops pacemaker_remote on their hosts and deletes the key. Force implies SkipOffline.
func (e *Env) RemoveRemoteNodes(ctx context.Context, l LeavingRemoteNodes) (*Plan, error) {
	hosts := *e
	hosts.SkipOffline = e.SkipOffline || e.Force
	h, unreachable, err := hosts.remoteHosts(ctx, l.Names, nil)
	if err != nil {
		return nil, err
	}
	if len(unreachable) > 0 {
		e.Report(node.HostsNotTakenDown(unreachable, node.Unreachable)...)
	}
	p := &Plan{deliver: e.Report, Steps: l.Before, Then: l.Then}
	if len(h.targets) > 0 {
		p.Steps = append(p.Steps, h.teardownSteps()...)
	}
	return p, nil
}

// destroyRemote returns the steps that deconfigure the remote and guest hosts of a cluster that is being destroyed.
// Failures on these hosts are only warnings.
func (e *Env) destroyRemote(ctx context.Context, names []string) []Step {
	lenient := *e
	lenient.Force, lenient.SkipOffline = true, true
	h, unreachable, err := lenient.remoteHosts(ctx, names, nil)
	if err != nil {
		h, unreachable = &remoteHosts{group: lenient.group(nil)}, names
	}
	if len(unreachable) > 0 {
		e.Report(node.HostsNotTakenDown(unreachable, node.Unreachable)...)
	}
	if len(h.targets) == 0 {
		return nil
	}
	return h.teardownSteps()
}

// teardownSteps returns the steps that stop pacemaker_remote on the hosts and delete their key.
func (h *remoteHosts) teardownSteps() []Step {
	return []Step{
		h.step("disable and stop pacemaker_remote", func(ctx context.Context) error { return h.manage(ctx, "disable", "stop") },
			func(ctx context.Context) { h.reportFailedRollback(h.manage(ctx, "enable", "start"), retryHint) }),
		h.step("remove the key for remote nodes", h.removeKey, func(ctx context.Context) {
			key, isNew, err := h.remoteKey()
			if err == nil && !isNew {
				err = h.putKey(ctx, key)
			}
			h.reportFailedRollback(err, retryHint)
		})}
}

const retryHint = "run the command again. To proceed without the host, use --skip-offline"

// ForgetTimeout limits the wait for the cluster to disconnect from deleted remote nodes. It is long enough for a
// connection attempt that has just begun to reach its default timeout.
const ForgetTimeout = 90 * time.Second

// ForgetNodes returns the step that deletes the state of removed remote nodes from the cluster.
func (e *Env) ForgetNodes(names, members []string) Step {
	return NewStep("forget "+report.Quote(names), members, func(ctx context.Context) error {
		// Actions in progress may still refer to the nodes, so wait for them. Continue even if the cluster does not
		// become idle.
		_, _ = e.Peers.Local().Idle(ctx, ForgetTimeout)
		if err := e.Peers.Local().Do(ctx, api.ClusterCommand{Do: "forget", Nodes: names}); err != nil {
			return e.Conclude(report.List{report.NewError("NODE_REMOVE_IN_PACEMAKER_FAILED",
				fmt.Sprintf("Unable to remove node(s) %s from pacemaker: %s", report.Quote(names), client.Reason(err)))})
		}
		return nil
	}, nil).Uninterruptible("pcs cluster node clear " + strings.Join(names, " "))
}
