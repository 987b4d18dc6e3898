package doctor

import (
	"path"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// CompetingUnits returns the units that may start the service of a primitive outside the cluster. A unit is Exact if
// the resource names it, or if the resource runs the instance that the distribution has configured.
func CompetingUnits(r *model.Resource, params option.Values) []api.UnitFact {
	selectors := r.Agent().Details().PackagedInstance
	isPackaged := selectors != nil
	for name, packaged := range selectors {
		if value := params.Get(name); value != "" && !slices.Contains(packaged, path.Clean(value)) {
			isPackaged = false
		}
	}
	units := unitsOf(r)
	for i := range units {
		units[i].Exact = units[i].Exact || isPackaged
	}
	return units
}
