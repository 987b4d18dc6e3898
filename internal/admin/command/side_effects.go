package command

import (
	"slices"
	"strings"

	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// AffectedOthers schedules a CIB and returns the resources, other than ids and their members, on which the cluster
// would act. Monitors and notifications are ignored. If onlyStopped is true, it returns only the resources that would
// stay stopped or demoted.
func AffectedOthers(doc *cib.Document, ids []string, now int64, onlyStopped bool) ([]string, error) {
	own := resource.WithMembers(doc, ids)
	result, err := sched.Schedule(doc, sched.Options{Now: now})
	if err != nil {
		return nil, SimulationError(err)
	}
	operations := map[string][]string{}
	for _, synapse := range result.Graph.Synapses {
		for _, a := range synapse.Actions {
			if a.Rsc != nil && a.Operation != "monitor" && a.Operation != "notify" {
				id, _, _ := strings.Cut(a.Rsc.ID, ":")
				operations[id] = append(operations[id], a.Operation)
			}
		}
	}
	var others []string
	for id, ops := range operations {
		stopped := slices.Contains(ops, "stop") && !slices.Contains(ops, "start") ||
			slices.Contains(ops, "demote") && !slices.Contains(ops, "promote")
		if !slices.Contains(own, id) && (!onlyStopped || stopped) {
			others = append(others, id)
		}
	}
	slices.Sort(others)
	return others, nil
}

// SimulationTime returns the time at which crm_simulate would schedule a CIB.
func SimulationTime(env Env, doc *cib.Document) int64 {
	if recorded, ok := model.RecordedTime(doc); ok {
		return recorded
	}
	return env.Clock().Unix()
}

// SimulationError returns the error for a simulation that failed with err.
func SimulationError(err error) error {
	return Errorf("CIB_SIMULATE_ERROR", map[string]any{"reason": err.Error()}, "unable to simulate changes in CIB: %v", err)
}
