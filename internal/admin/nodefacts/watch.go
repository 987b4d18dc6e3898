package nodefacts

import (
	"cmp"
	"path/filepath"

	"gpcs/internal/api"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/nginxconf"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/doctor"
)

// This file has the other checks that the daemon repeats for the verdict. They run no agent.

// ConfigurationErrors returns the errors that the doctor would find in the CIB and in corosync.conf.
func (p StartPlan) ConfigurationErrors() []api.Finding {
	corosync, err := p.node.corosyncConf()
	if err != nil {
		return nil // the daemon warns about that
	}
	return doctor.ConfigurationErrors(doctor.Cluster{CIB: p.node.CIB, Corosync: corosync, Now: p.node.Now})
}

// HostErrors returns the errors that the doctor would find in this node's agents, programs, secrets, units and mounts.
func (p StartPlan) HostErrors() []api.Finding {
	return doctor.HostErrors(p.node.CIB, doctor.Node{Name: p.node.Name, Facts: new(p.node.resourceFacts(p.needs))})
}

// Sites returns the first sites that a resource serves. It knows only nginx, and stays out of the file systems that the
// cluster mounts.
func (p StartPlan) Sites(id string) []nginxconf.Site {
	const limit = 20 // each member receives the list
	t := testOf(p.tests, id)
	files := trait.Agent{Standard: t.Agent.Standard, Provider: t.Agent.Provider, Type: t.Agent.Type}.Details().Files
	if files.Server != trait.ServerNginx {
		return nil
	}
	main, remaining := cmp.Or(t.Params.Get(files.ConfigParameter), files.Configs[0]), maxWatchedFiles
	sites := nginxconf.Sites(nginxconf.Expand(main, func(pattern string) (texts [][]byte) {
		if !filepath.IsAbs(pattern) {
			pattern = filepath.Join(filepath.Dir(main), pattern)
		}
		if p.needs.IsVolatile(pattern) || p.node.leadsToMount(pattern, p.needs) {
			return nil
		}
		names, _ := filepath.Glob(p.node.Root.Join(pattern)) // nginx -t reports a bad pattern
		for _, name := range names[:min(len(names), remaining)] {
			remaining--
			if text, err := bounded.ReadFile(name, bounded.SmallFile); err == nil {
				texts = append(texts, text)
			}
		}
		return texts
	}))
	return sites[:min(len(sites), limit)]
}
