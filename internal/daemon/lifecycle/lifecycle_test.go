package lifecycle

import "testing"

func TestState_After(t *testing.T) {
	running, evacuating := State{Phase: Running, Supervises: true}, State{Phase: Running, Evacuate: true, Supervises: true}
	fenced := State{Phase: Fenced, Reason: "why"}
	for name, c := range map[string]struct {
		from   State
		events []Event
		want   State
	}{
		"a start clears the reason":               {fenced, []Event{Starting{}}, running},
		"a failed command changes nothing":        {fenced, []Event{Starting{}, StartFailed{Before: fenced}}, fenced},
		"a failed start at boot protects nothing": {State{}, []Event{Starting{}, StartFailed{Automatic: true}}, State{Phase: Retry}},
		"a failed restart protects the resources": {running, []Event{Rejoining{}, RestartFailed{}}, State{Phase: Retry, Supervises: true}},
		"a stop outlasts a failed restart":        {evacuating, []Event{RestartFailed{}, Starting{}}, evacuating},
		"a stop outlasts a crash loop":            {evacuating, []Event{CrashedTooOften{}, Starting{}}, evacuating},
		"a stop outlasts a fencing":               {evacuating, []Event{Rejoining{}, Starting{}}, evacuating},
		"a fenced node still has to leave": {running, []Event{Rejoining{Leave: true}, RestartFailed{}, Starting{}},
			State{Phase: Running, Leave: true, Supervises: true}},
		"a stop can be canceled":                 {running, []Event{Evacuation{true}, Evacuation{false}}, running},
		"a finished stop ends with the services": {evacuating, []Event{Ended{Phase: Stopped}, Starting{}}, running},
		"a late evacuation is ignored":           {State{Phase: Killed}, []Event{Evacuation{true}, Starting{}}, running},
	} {
		got := c.from
		for _, e := range c.events {
			got = got.After(e)
		}
		if got != c.want {
			t.Errorf("%s: state = %+v, want %+v", name, got, c.want)
		}
	}
}

func TestResume_StartsWithDaemon(t *testing.T) {
	for name, c := range map[string]struct {
		saved                     Phase
		supervises, enabled, want bool
	}{
		"boot":                              {Boot, false, false, false},
		"boot, enabled":                     {Boot, false, true, true},
		"only the marker is stored":         {Boot, true, false, true},
		"running":                           {Running, true, false, true},
		"failed start at boot":              {Retry, false, false, true},
		"stopped, enabled":                  {Stopped, false, true, false},
		"fenced, enabled":                   {Fenced, false, true, false},
		"crash between the writes of start": {Stopped, true, false, true},
		"crash between the writes of stop":  {Running, false, true, false},
	} {
		if got := Resume(State{Phase: c.saved}, c.supervises).StartsWithDaemon(c.enabled); got != c.want {
			t.Errorf("%s: StartsWithDaemon() = %t, want %t", name, got, c.want)
		}
	}
}
