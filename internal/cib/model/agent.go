package model

import "gpcs/internal/cib/trait"

// Agent returns the agent of a primitive.
func (r *Resource) Agent() trait.Agent {
	return trait.Agent{Standard: r.Class, Provider: r.Provider, Type: r.Type}
}

// Has reports whether the resource's agent has at least one of the traits.
func (r *Resource) Has(traits trait.Set) bool { return r.Agent().Has(traits) }
