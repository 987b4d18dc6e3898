package constraint

import (
	"slices"

	"gpcs/internal/cib/option"
)

// OrderKinds are the values of an order constraint's kind.
var OrderKinds = []string{"Mandatory", "Optional", "Serialize"}

// LocationRoles are the roles to which a location constraint can be limited.
var LocationRoles = []string{"Promoted", "Unpromoted"}

var (
	idOption         = option.Property{Name: "id", Type: "string", Summary: "ID of the constraint"}
	lossPolicyOption = option.Property{Name: "loss-policy", Type: "select", Values: lossPolicies, Default: "stop",
		Summary: "What to do with the resources if the ticket is revoked"}
)

// optionNames returns the sorted names of the options in table, for use in error messages.
func optionNames(table []option.Property) []string {
	return slices.Sorted(slices.Values(option.Names(table)))
}

// SetOptions returns the options of a resource set.
func SetOptions() []option.Property {
	return []option.Property{
		{Name: "sequential", Type: "boolean", Default: "true", Summary: "Whether the constraint also applies between the resources in the set"},
		{Name: "require-all", Type: "boolean", Default: "true", Summary: "Whether the next set waits for all resources in this set, rather than for any one"},
		{Name: "action", Type: "select", Values: OrderActions, Summary: "The action to which the order applies"},
		{Name: "role", Type: "select", Values: option.Roles, Summary: "The role to which the constraint applies"},
	}
}

// ColocationSetOptions returns the options of a colocation constraint with resource sets.
func ColocationSetOptions() []option.Property {
	return []option.Property{
		{Name: "score", Type: "score", Default: "INFINITY", Summary: "A positive score keeps the resources together, and a negative score keeps them apart"},
		{Name: "influence", Type: "boolean", Summary: "Whether the dependent resource influences the placement of the primary resource"},
		idOption,
	}
}

// OrderSetOptions returns the options of an order constraint with resource sets.
func OrderSetOptions() []option.Property {
	return []option.Property{
		{Name: "kind", Type: "select", Values: OrderKinds, Default: "Mandatory", Summary: "How strictly the order is enforced"},
		{Name: "symmetrical", Type: "boolean", Default: "true", Summary: "Whether the opposite actions (such as stop for start) run in reverse order"},
		idOption,
	}
}

// TicketSetOptions returns the options of a ticket constraint with resource sets.
func TicketSetOptions() []option.Property {
	return []option.Property{{Name: "ticket", Type: "string", Summary: "The ticket that the resources need"}, lossPolicyOption, idOption}
}

// TicketOptions returns the options of a ticket constraint for one resource.
func TicketOptions() []option.Property {
	return []option.Property{lossPolicyOption, {Name: "rsc-role", Type: "select", Values: option.Roles, Summary: "The role that needs the ticket"}, idOption}
}
