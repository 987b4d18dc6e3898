package model

import (
	"fmt"

	"gpcs/internal/cib/trait"
)

// MissingOption is a meta attribute without which the instances of a clone do not replicate.
type MissingOption struct {
	// Owner is the ID of the resource that needs the attribute: the clone, or the primitive of a bundle.
	Owner       string
	Name, Value string
}

// String returns a clause such as "db-clone lacks notify=true".
func (o MissingOption) String() string {
	return fmt.Sprintf("%s lacks %s=%s", o.Owner, o.Name, o.Value)
}

// MayMissOption contains the traits of the agents for which Resource.MissingOption can return one.
const MayMissOption = trait.NeedsNotify | trait.NeedsNotifyIfPromotable | trait.ReplicatesIfPromoted

// NeedsNotifications reports whether the agent of a cloned primitive works only with notify=true.
func (r *Resource) NeedsNotifications() bool {
	return r.Has(trait.NeedsNotify) || r.Promotable && r.Has(trait.NeedsNotifyIfPromotable)
}

// MissingOption returns the option that the clone of a primitive lacks for replication, and whether there is one.
func (r *Resource) MissingOption() (MissingOption, bool) {
	clone := r.Top()
	isBundled := clone.Parent != nil
	switch {
	case clone.Kind != Clone:
	case r.NeedsNotifications() && !clone.Notify && isBundled:
		return MissingOption{r.ConfiguredID(), "notify", "true"}, true
	case r.NeedsNotifications() && !clone.Notify:
		return MissingOption{clone.ID, "notify", "true"}, true
	case r.Has(trait.ReplicatesIfPromoted) && r.Promotable && clone.PromotedMax == 1 && clone.CloneMax > 1 && !isBundled:
		return MissingOption{clone.ID, "promoted-max", fmt.Sprint(clone.CloneMax)}, true
	}
	return MissingOption{}, false
}
