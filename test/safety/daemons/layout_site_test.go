package daemons

import (
	"slices"

	"gpcs/test/safety/oracle"
)

// The layout option "site" adds a group without data: a virtual IP, and a web server whose process is in the cgroup of its
// agent. A node of the protected pair releases that group at the end of its lease.
const (
	siteGroup           = "site"
	siteAddressResource = "vip"
	siteServerResource  = "www"
	webServerAgent      = "nginx"
)

// providerOf returns the OCF provider of a simulated agent. gpcs knows by its full name that the web server has no data.
func providerOf(agent string) string {
	if agent == webServerAgent {
		return "heartbeat"
	}
	return "sim"
}

func siteResources() string {
	return `<group id="` + siteGroup + `">` + addressPrimitive(siteAddressResource) +
		primitive(siteServerResource, webServerAgent, "", "") + `</group>`
}

// startServerLocked creates the process of the web server. The server is active until that process ends.
func (r agentRun) startServerLocked() {
	i := &instance{mode: r.env["OCF_RESKEY_mode"], server: r.p.Daemonize()}
	r.c.setInstanceLocked(r.n, r.rsc, i)
	go func() {
		<-i.server.Done()
		r.c.locked(func() {
			// A stop, a crash and a power loss remove the instance themselves. A hung host keeps its services.
			if r.n.instances[r.rsc] == i && !r.n.isHung {
				r.c.withdrawLocked(r.n, r.rsc)
			}
		})
	}()
}

// markReleased sets IsReleased for the resources that have no data, and are tied to none with data. It does not use
// package stateless, because the histories test that package.
func (c *configuration) markReleased(resources []oracle.Resource) {
	if c.settings[setting{"crm_config", "", "takeover"}] != "lease" {
		return
	}
	hasData := func(rsc string) bool { return !isVirtualIP(rsc) && rsc != siteServerResource }
	for i, r := range resources {
		resources[i].IsReleased = !hasData(r.Name) && !slices.ContainsFunc(linked(resources, r.Name), hasData)
	}
}
