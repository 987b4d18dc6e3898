// Package trait holds what gpcs knows about resource agents beyond their metadata, in one table. Code that treats some
// agents differently asks for a trait instead of comparing names. An agent that is not in the table has no trait.
// The package does no I/O.
package trait

import (
	"cmp"
	"strings"
)

// Agent is the name of a resource agent. It converts to and from metadata.Name.
type Agent struct {
	Standard string // the resource class, such as "ocf"
	Provider string // only for the class ocf
	Type     string
}

// These agents are for code that implements one of them, creates its resources, or interprets its own parameters.
var (
	Attribute   = Agent{"ocf", "pacemaker", "attribute"}
	BoothSite   = Agent{"ocf", "pacemaker", "booth-site"}
	Controld    = Agent{"ocf", "pacemaker", "controld"}
	Ethmonitor  = Agent{"ocf", "heartbeat", "ethmonitor"}
	Filesystem  = Agent{"ocf", "heartbeat", "Filesystem"}
	IPaddr      = Agent{"ocf", "heartbeat", "IPaddr"}
	IPaddr2     = Agent{"ocf", "heartbeat", "IPaddr2"}
	IPsrcaddr   = Agent{"ocf", "heartbeat", "IPsrcaddr"}
	LVMActivate = Agent{"ocf", "heartbeat", "LVM-activate"}
	O2CB        = Agent{"ocf", "pacemaker", "o2cb"}
	PAF         = Agent{"ocf", "heartbeat", "pgsqlms"} // PostgreSQL Automatic Failover
	Ping        = Agent{"ocf", "pacemaker", "ping"}
	PostgreSQL  = Agent{"ocf", "gpcs", "postgresql"}
	Remote      = Agent{"ocf", "pacemaker", "remote"}
)

// Is reports whether a class, provider and type name the agent.
func (a Agent) Is(class, provider, agentType string) bool {
	return a == Agent{class, provider, agentType}
}

// Has reports whether the agent has at least one of the traits.
func (a Agent) Has(traits Set) bool {
	for i := range table {
		if r := &table[i]; r.traits&traits != 0 && r.scopeFor(a)&r.traits&traits != 0 {
			return true
		}
	}
	return false
}

// Details returns the details of the agent, or the zero value. The caller must not modify their maps and slices.
func (a Agent) Details() Details {
	for i := range table {
		if r := &table[i]; r.details != nil && r.isFor(a) {
			return *r.details
		}
	}
	return Details{}
}

// NodeAttribute returns the node attribute that a resource sets for use in rules, or "" if none is known. id is the ID of the
// resource, and param returns the values of its parameters. The result depends on neither the class nor the provider.
func (a Agent) NodeAttribute(id string, param func(name string) string) string {
	pattern := a.detailsByType().Attribute
	if pattern == "" {
		return ""
	}
	return cmp.Or(param("name"), strings.NewReplacer("{id}", id, "{interface}", param("interface")).Replace(pattern))
}

// CheckedInterface returns the name or address of the network interface that a resource checks, or "". param returns the
// values of its parameters. The result depends on neither the class nor the provider.
func (a Agent) CheckedInterface(param func(name string) string) (name string) {
	for _, parameter := range a.detailsByType().InterfaceParameters {
		name = cmp.Or(name, param(parameter))
	}
	return name
}

func (a Agent) detailsByType() Details {
	for i := range table {
		if r := &table[i]; r.details != nil && r.name == a.Type {
			return *r.details
		}
	}
	return Details{}
}

// Types returns the agent types and the prefixes of types that the table lists. It can contain duplicates.
func Types() (types []string) {
	for _, r := range table {
		types = append(types, strings.TrimSuffix(r.name, "*"))
	}
	return types
}

// row is an entry of the table.
type row struct {
	origin string // "ocf:PROVIDER", unit or family
	name   string // the agent type; for a family, a prefix that is followed by "*"
	traits Set
	// details is nil if the agent has none.
	details *Details
}

// isFor reports whether the row names exactly this agent.
func (r *row) isFor(a Agent) bool {
	switch a.Standard {
	case "ocf":
		return r.name == a.Type && r.origin == "ocf:"+a.Provider
	case "systemd", "lsb", "service":
		name, _, _ := strings.Cut(strings.TrimSuffix(a.Type, ".service"), "@")
		return r.origin == unit && r.name == name
	}
	return false
}

// scopeFor returns the traits that an agent can get from the row.
func (r *row) scopeFor(a Agent) Set {
	switch {
	case r.isFor(a):
		return ^Set(0)
	case r.origin == gpcs: // these types are common words, and systemd:postgresql is an unrelated agent
		return 0
	case r.name != a.Type && !(r.origin == family && strings.HasPrefix(a.Type, strings.TrimSuffix(r.name, "*"))):
		return 0
	case a.Standard == "ocf":
		return anyClass | anyProvider
	}
	return anyClass
}
