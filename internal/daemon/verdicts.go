package daemon

import (
	"encoding/json"
	"fmt"
	"runtime/debug"
	"time"

	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/service"
)

// verdicts caches the verdicts on the services for the incidents. It is not safe for concurrent use.
type verdicts struct {
	instance  *instance
	doc       *cib.Document
	state     string // the other inputs
	services  []api.ServiceVerdict
	notBefore time.Time
}

// current returns the verdicts for doc. It returns the previous ones if the CIB cannot be read. isCurrent is false if it returns them
// because of service.Pause.
func (v *verdicts) current(doc *cib.Document) (_ []api.ServiceVerdict, isCurrent bool) {
	i, began := v.instance, time.Now()
	state := api.State{Running: true, Fencing: fenceTests(i.fencing.service), ClientTests: i.reporting.clientTests.Results(),
		StartObstacles: i.reporting.clientTests.Obstacles(), FileDifferences: i.reporting.files.Differences(), Outages: i.reporting.incidents.Outages()}
	state.ResourceErrors = i.reporting.clientTests.Errors()
	i.cluster.State().Fill(&state)
	inputs, _ := json.Marshal([]any{decisions.TallyOf(state), nodestate.Witness(state), state.Fencing, state.ClientTests,
		state.StartObstacles, state.FileDifferences, state.Outages, state.ResourceErrors}) // plain data
	key := string(inputs)
	if isCurrent = doc == v.doc && key == v.state; isCurrent || began.Before(v.notBefore) {
		return v.services, isCurrent
	}
	v.doc, v.state = doc, key
	if services, err := assess(nodestate.Services(state, doc, began)); err != nil {
		i.log.Warn("failed to judge the services", "err", err)
	} else {
		v.services = services
	}
	v.notBefore = began.Add(service.Pause(doc, time.Since(began)))
	return v.services, true
}

// assess is like service.Assess, but turns a panic into an error. Each new DC would otherwise crash on the same CIB.
func assess(in service.Cluster) (_ []api.ServiceVerdict, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("a bug in gpcs: %v\n%s", r, debug.Stack())
		}
	}()
	return service.Assess(in)
}

// rememberTests keeps what the doctor has found on this node, so that commands can warn about it.
func (d *Daemon) rememberTests(node nodefacts.Node, result api.Readiness) {
	if i := d.current(); i != nil {
		i.reporting.startChecks.Remember(node, result)
	}
}

// rescanFiles ends a difference as soon as a command has copied the files.
func (d *Daemon) rescanFiles() {
	if i := d.current(); i != nil {
		i.reporting.files.Rescan()
	}
}
