package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/conf"
)

// Env holds the dependencies and options of a multi-node operation.
type Env struct {
	Root  paths.Root // the root directory of this node
	Peers *client.Client
	Known auth.KnownHosts // the known-hosts file of this node
	// Report receives progress and error reports in order. It is never called concurrently.
	Report      func(...report.Report)
	Force       bool // turn errors that --force overrides into warnings
	SkipOffline bool // leave out nodes that cannot be reached
}

// Conclude delivers reports and returns ErrFailed if one of them is an error.
func (e *Env) Conclude(reports report.List) error {
	e.Report(reports...)
	if reports.Failed() {
		return ErrFailed
	}
	return nil
}

func (e *Env) info(format string, args ...any) {
	e.Report(report.NewInfo("", fmt.Sprintf(format, args...)))
}

// checkKnown returns error reports for the nodes that are not in known-hosts.
func (e *Env) checkKnown(names []string) report.List {
	var missing []string
	for _, n := range names {
		if _, ok := e.Known.Hosts[n]; !ok {
			missing = append(missing, n)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	slices.Sort(missing)
	host, is := "host", "is"
	if len(missing) > 1 {
		host, is = "hosts", "are"
	}
	out := report.List{report.NewError("HOST_NOT_FOUND", fmt.Sprintf(
		"%s %s %s not known to pcs, try to authenticate the %s using 'pcs host auth %s' command",
		report.Capitalize(host), report.Quote(missing), is, host, strings.Join(missing, " "))).
		With(report.Payload{"host_list": missing})}
	if len(missing) == len(names) {
		out = append(out, report.NewError("NONE_HOST_FOUND", "None of hosts is known to pcs."))
	}
	return out
}

// Members returns the request targets for the named nodes, and an error report for nodes that are not in known-hosts.
// If maySkip is true, SkipOffline turns that error into a warning.
func (e *Env) Members(names []string, maySkip bool) ([]*client.Target, report.List) {
	var targets []*client.Target
	for _, n := range names {
		if h, ok := e.Known.Hosts[n]; ok {
			targets = append(targets, e.Peers.Host(n, h))
		}
	}
	reports := e.checkKnown(names)
	if maySkip && len(reports) > 0 {
		reports[0] = offline(reports[0], e.SkipOffline)
	}
	return targets, reports
}

// online returns the targets that respond and accept this node's tokens, and reports for the others.
func (e *Env) online(ctx context.Context, targets []*client.Target) (online []*client.Target, reports report.List) {
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (string, error) {
		return t.Remote(ctx, "check_auth", map[string][]string{"check_auth_only": {"1"}})
	}, func(t *client.Target, _ string, err error) {
		var f *client.Failure
		switch {
		case err == nil:
			online = append(online, t)
		case errors.As(err, &f) && f.Status != 0:
			reports = append(reports, CallFailed(err))
		case e.SkipOffline:
			reports = append(reports, report.NewWarning("OMITTING_NODE", "Omitting node '"+t.Name+"'"))
		default:
			reports = append(reports, offline(CallFailed(err), false))
		}
	})
	sortTargets(online)
	return online, reports
}

// OtherNodes returns the remote and guest nodes, which are defined only in the CIB. If the CIB cannot be read, it
// returns an error report that Force overrides.
func (e *Env) OtherNodes(ctx context.Context) ([]conf.OtherNode, report.List) {
	doc, err := e.Peers.Local().CIB(ctx, false)
	if err != nil {
		return nil, report.List{report.NewOverridable("CIB_LOAD_ERROR_GET_NODES_FOR_VALIDATION", "Unable to load CIB to get guest and remote "+
			"nodes from it, those nodes cannot be considered in configuration validation", report.Force, e.Force)}
	}
	return remoteNodesIn(doc), nil
}

func remoteNodesIn(doc *cib.Document) []conf.OtherNode {
	var others []conf.OtherNode
	for _, n := range edit.RemoteNodes(doc) {
		others = append(others, conf.OtherNode(n))
	}
	return others
}

// DefaultAddresses returns a copy of nodes in which each node without an address has its address from known-hosts. If
// toName is true, a node that is not in known-hosts gets its name as its address.
func (e *Env) DefaultAddresses(nodes []conf.NewNode, toName bool) []conf.NewNode {
	nodes = slices.Clone(nodes)
	for i, n := range nodes {
		if len(n.Addrs) > 0 {
			continue
		}
		address := ""
		if h, ok := e.Known.Hosts[n.Name]; ok {
			address = n.Name
			if len(h.Dests) > 0 {
				address = h.Dests[0].Addr
			}
		} else if toName {
			address = n.Name
		}
		if address != "" {
			e.Report(report.NewInfo("USING_DEFAULT_ADDRESS_FOR_HOST",
				fmt.Sprintf("No addresses specified for host '%s', using '%s'", n.Name, address)))
			nodes[i].Addrs = []string{address}
		}
	}
	return nodes
}

// resolveTimeout limits each host name lookup.
const resolveTimeout = 10 * time.Second

// Resolves returns a function that reports whether a host name can be resolved.
func Resolves(ctx context.Context, m machine.Network) func(string) bool {
	return func(name string) bool {
		ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
		defer cancel()
		_, err := m.LookupIP(ctx, "ip", name)
		return err == nil
	}
}

// CallFailed returns the error report for a failed request to a node.
func CallFailed(err error) report.Report {
	return report.NewError("NODE_COMMUNICATION_ERROR", err.Error())
}

// reasonOf returns the message of a request error without the node name prefix.
func reasonOf(t *client.Target, err error) string {
	return strings.TrimPrefix(err.Error(), t.Name+": ")
}

// offline marks an error report as one that --skip-offline overrides. If skip is true, the result is a warning.
func offline(r report.Report, skip bool) report.Report {
	return report.NewOverridable(r.Code, r.Text, report.SkipOffline, skip)
}

// errNoNodeLeft is reported if no node is available for an operation.
var errNoNodeLeft = report.NewError("UNABLE_TO_PERFORM_OPERATION_ON_ANY_NODE",
	"Unable to perform operation on any available node/host, therefore it is not possible to continue")

func sortTargets(list []*client.Target) {
	slices.SortFunc(list, func(a, b *client.Target) int { return cmp.Compare(a.Name, b.Name) })
}

// namesOf returns the sorted names of targets.
func namesOf(targets []*client.Target) []string {
	var names []string
	for _, t := range targets {
		names = append(names, t.Name)
	}
	slices.Sort(names)
	return names
}
