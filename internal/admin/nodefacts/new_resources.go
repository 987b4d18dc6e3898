package nodefacts

import (
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/doctor"
)

// EnabledUnitsOfNewResources returns the units that are enabled on this host, and certainly start the service of a
// resource that is in n.CIB but not in old.
func (n Node) EnabledUnitsOfNewResources(old *cib.Document) []api.UnitFact {
	if !n.hasSystemd() {
		return nil
	}
	isNew := map[string]bool{}
	for _, e := range cib.Resources(n.CIB) {
		isNew[cib.ID(e)] = true
	}
	for _, e := range cib.Resources(old) {
		delete(isNew, cib.ID(e))
	}
	if len(isNew) == 0 {
		return nil
	}
	c, err := model.Unpack(n.CIB, n.Now.Unix())
	if err != nil {
		return nil // doctor.CheckConfiguration reports the error
	}
	var needs doctor.Needs
	for _, r := range c.All {
		if r.Kind == model.Primitive && isNew[r.ConfiguredID()] && r.Managed && !r.InBundle() {
			needs.Units = append(needs.Units, doctor.CompetingUnits(r, c.Params(r, nil))...)
		}
	}
	return slices.DeleteFunc(n.enabledUnits(needs), func(u api.UnitFact) bool { return !u.Exact })
}
