package archive

import (
	"cmp"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/charset"
)

// formerState has the fields of api.State that have other names in the reports of releases up to 0.2.0.
type formerState struct {
	Warnings []string `json:"troubles"`
	Quorum   struct {
		WaitsForAll bool `json:"waits"`
	} `json:"quorum"`
	Device struct {
		Error      string    `json:"trouble"`
		Heuristics uint8     `json:"checks"`
		LastEcho   time.Time `json:"echoed"`
		LastVote   time.Time `json:"told"`
	} `json:"device"`
}

// parseSavedState parses the state that any release of gpcs has saved in a report.
func parseSavedState(text []byte) (api.State, error) {
	var state api.State
	var former formerState
	if err := cmp.Or(charset.JSON(text, &state), charset.JSON(text, &former)); err != nil {
		return api.State{}, err
	}
	if state.Warnings == nil {
		state.Warnings = former.Warnings
	}
	state.Quorum.WaitsForAll = state.Quorum.WaitsForAll || former.Quorum.WaitsForAll
	if d := state.Device; d != nil {
		d.Error = cmp.Or(d.Error, former.Device.Error)
		d.Heuristics = cmp.Or(d.Heuristics, former.Device.Heuristics)
		d.LastEcho = cmp.Or(d.LastEcho, former.Device.LastEcho)
		d.LastVote = cmp.Or(d.LastVote, former.Device.LastVote)
	}
	return state, nil
}
