package rollout

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
)

// hostInfo is a node's response to check_host.
type hostInfo struct{ api.Host }

// version returns the version of a service on the host, or "unknown".
func (h hostInfo) version(service string) string {
	if v := h.Services[service].Version; v != nil {
		return *v
	}
	return "unknown"
}

// hostCheck accumulates the results of check_host for nodes that are about to join a cluster.
type hostCheck struct {
	force     bool
	reports   report.List
	inCluster bool                           // at least one node is already in a cluster
	versions  map[string]map[string][]string // node names by service and version
}

// checkHosts checks whether the targets can join a cluster. inCluster is true if any of them is already in one.
func (e *Env) checkHosts(ctx context.Context, targets []*client.Target) (reports report.List, inCluster bool) {
	h := hostCheck{force: e.Force, versions: map[string]map[string][]string{}}
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (hostInfo, error) {
		var info hostInfo
		err := t.RemoteJSON(ctx, "check_host", nil, &info.Host)
		return info, err
	}, func(t *client.Target, info hostInfo, err error) {
		if err != nil {
			h.reports = append(h.reports, CallFailed(err))
			return
		}
		h.checkHost(t.Name, info)
	})
	h.checkVersions()
	if h.inCluster && !h.force {
		h.reports = append(h.reports, report.NewOverridable("CLUSTER_WILL_BE_DESTROYED", "Some nodes are already in a cluster. Enforcing "+
			"this will destroy existing cluster on those nodes. You should remove the nodes from their clusters instead to keep "+
			"the clusters working properly", report.Force, false))
	}
	return h.reports, h.inCluster
}

// checkHost validates one node's response.
func (h *hostCheck) checkHost(name string, info hostInfo) {
	if !info.GPCS {
		h.reports = append(h.reports, report.NewError("HOST_RUNS_ANOTHER_STACK", fmt.Sprintf("%s: The host runs pcsd %s, Corosync %s and Pacemaker %s, "+
			"which cannot be in one cluster with gpcs. Install gpcs on that host. Run 'pcs migrate check' to see what can be migrated. Nothing was changed",
			name, info.version("pcsd"), info.version("corosync"), info.version("pacemaker"))))
		return
	}
	var missing, running []string
	for _, s := range []string{"corosync", "pacemaker"} {
		if !info.Services[s].Installed {
			missing = append(missing, s)
		}
	}
	for _, s := range []string{"corosync", "pacemaker", "pacemaker_remote"} {
		if info.Services[s].Running {
			running = append(running, s)
		}
	}
	for _, s := range []string{"pacemaker", "corosync", "pcsd"} {
		if h.versions[s] == nil {
			h.versions[s] = map[string][]string{}
		}
		version := info.version(s)
		h.versions[s][version] = append(h.versions[s][version], name)
	}
	if len(missing) > 0 {
		h.reports = append(h.reports, servicesMissing(name, missing))
	}
	if len(running) > 0 {
		h.inCluster = true
		h.reports = append(h.reports, report.NewOverridable("HOST_ALREADY_IN_CLUSTER_SERVICES", servicesRunningText(name, running), report.Force, h.force).
			With(report.Payload{"host_name": name, "service_list": running}))
	}
	if info.InCluster {
		h.inCluster = true
		h.reports = append(h.reports, report.NewOverridable("HOST_ALREADY_IN_CLUSTER_CONFIG", configurationExistsText(name), report.Force, h.force).
			With(report.Payload{"host_name": name}))
	}
}

func servicesMissing(host string, missing []string) report.Report {
	return report.NewError("SERVICE_NOT_INSTALLED", fmt.Sprintf("%s: Required cluster services not installed: %s", host, report.Quote(missing)))
}

func servicesRunningText(host string, running []string) string {
	services, are := "service", "is"
	if len(running) > 1 {
		services, are = "services", "are"
	}
	return fmt.Sprintf("%s: The host seems to be in a cluster already as the following %s %s found to be running: %s. If the host is not "+
		"part of a cluster, stop the %s and retry", host, services, are, report.Quote(running), services)
}

func configurationExistsText(host string) string {
	return fmt.Sprintf("%[1]s: The host seems to be in a cluster already as cluster configuration files have been found on the host. If the "+
		"host is not part of a cluster, run 'pcs cluster destroy' on host '%[1]s' to remove those configuration files", host)
}

// checkVersions adds an error report for each service whose version differs between nodes.
func (h *hostCheck) checkVersions() {
	for _, service := range []string{"pacemaker", "corosync", "pcsd"} {
		if len(h.versions[service]) < 2 {
			continue
		}
		parts := []string{"Hosts do not have the same version of '" + service + "'"}
		for version, hosts := range h.versions[service] {
			slices.Sort(hosts)
			host, has := "host", "has"
			if len(hosts) > 1 {
				host, has = "hosts", "have"
			}
			parts = append(parts, fmt.Sprintf("%s %s %s version %s", host, report.Quote(hosts), has, version))
		}
		slices.Sort(parts[1:])
		h.reports = append(h.reports, report.NewError("SERVICE_VERSION_MISMATCH", strings.Join(parts, "; ")))
	}
}
