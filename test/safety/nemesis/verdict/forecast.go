package main

import (
	"slices"
	"time"

	"gpcs/internal/api"
)

// forecastError is how far the outage after the loss of a node may be from its forecast.
const forecastError = 2 * time.Second

// loss is a power loss or a partition, with the forecasts from just before it.
type loss struct {
	node      string
	isOff     bool
	at        time.Time
	forecasts map[string]*api.Takeover
}

// forecasts returns the last forecast of each service that has one.
func (r *run) forecasts() map[string]*api.Takeover {
	byService := map[string]*api.Takeover{}
	for name, o := range r.seen {
		if o.verdict.Takeover != nil {
			byService[name] = o.verdict.Takeover
		}
	}
	return byService
}

func (r *run) noteLoss(node string, isOff bool) {
	r.losses = append(r.losses, loss{node, isOff, time.Now(), r.forecasts()})
}

// checkForecasts compares the clients' outages in a round with the forecasts. initial has those from the beginning of the round.
func (r *run) checkForecasts(f fault, initial map[string]*api.Takeover, began time.Time) {
	for _, name := range services {
		line := r.clients[name].snapshot()
		at := slices.IndexFunc(r.losses, func(l loss) bool { return l.forecasts[name] != nil && l.forecasts[name].Node == l.node })
		switch {
		case at >= 0:
			l := r.losses[at]
			t := l.forecasts[name]
			waitMS := t.WaitMS
			if l.isOff && t.WaitIfOffMS != 0 {
				waitMS = t.WaitIfOffMS
			}
			expected, measured := time.Duration(waitMS+t.StartMS)*time.Millisecond, line.longestOutage(l.at)
			logf("forecast for %s: %.1f s, and %.1f s for its client", name, expected.Seconds(), measured.Seconds())
			if (measured - expected).Abs() > forecastError {
				r.fail(checkForecast, "the difference for %s exceeds %v", name, forecastError)
			}
		case initial[name] == nil:
			r.fail(checkForecast, "%s was up without a forecast", name)
		case f.isLasting || f.losesNode || f.blocksCommits && !r.isPair: // only the repair ends the outage
		case line.longestOutage(began) > time.Duration(initial[name].MaxRecoveryMS)*time.Millisecond:
			r.fail(checkForecast, "the outage of %s exceeds the forecast of at most %d ms", name, initial[name].MaxRecoveryMS)
		}
	}
}
