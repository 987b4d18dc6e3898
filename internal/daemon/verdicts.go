package daemon

import (
	"encoding/json"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/service"
)

const (
	// verdictShare limits the time spent on judging a large cluster that keeps changing, to one part in this many.
	verdictShare    = 100
	maxVerdictPause = 20 * time.Second
	// minCostlyVerdict is the duration below which a verdict causes no pause.
	minCostlyVerdict = 100 * time.Millisecond
)

// verdicts caches the verdicts on the services for the incidents. It is not safe for concurrent use.
type verdicts struct {
	instance  *instance
	doc       *cib.Document
	state     string // the other inputs
	services  []api.ServiceVerdict
	notBefore time.Time
}

// current returns the verdicts for doc. It returns the previous ones if the CIB cannot be read.
func (v *verdicts) current(doc *cib.Document) []api.ServiceVerdict {
	i, began := v.instance, time.Now()
	if began.Before(v.notBefore) {
		return v.services
	}
	state := api.State{Running: true, Fencing: fenceTests(i.fencing.service), ClientTests: i.reporting.clientTests.Results(),
		Outages: i.reporting.incidents.Outages()}
	i.cluster.State().Fill(&state)
	inputs, _ := json.Marshal([]any{nodestate.Tally(state), nodestate.Witness(state), state.Fencing, state.ClientTests, state.Outages}) // plain data
	key := string(inputs)
	if doc == v.doc && key == v.state {
		return v.services
	}
	v.doc, v.state = doc, key
	if services, err := service.Assess(nodestate.Services(state, doc, began)); err != nil {
		i.log.Warn("failed to judge the services", "err", err)
	} else {
		v.services = services
	}
	if took := time.Since(began); took >= minCostlyVerdict {
		v.notBefore = began.Add(min(verdictShare*took, maxVerdictPause))
	}
	return v.services
}
