// Package stateless decides which resources have no data, so that running them on two nodes for a moment does no damage.
// A cluster without fencing replaces a silent node sooner while it has only such resources. A cluster with watchdogs
// can recover them, and synchronous databases, before the fencing has ended; see Releasable.
//
// The decision depends only on the agent. A resource agent without trait.Stateless counts as having data.
package stateless

import "gpcs/internal/cib/trait"

// IsAgent reports whether the resources of an agent have no data.
func IsAgent(class, provider, name string) bool {
	return class == "stonith" || trait.Agent{Standard: class, Provider: provider, Type: name}.Has(trait.Stateless)
}
