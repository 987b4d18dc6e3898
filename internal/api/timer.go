package api

// PathTimerRun is the route with which the job of a systemd timer reports to its own node: POST TimerRun -> TimerRunResult.
const PathTimerRun = "/api/gpcs/v1/timer-run"

// TimerRun reports that the job of a timer is about to start, or has ended. A repeated report has no further effect.
type TimerRun struct {
	Timer      string `json:"timer"`      // the unit's name
	Invocation string `json:"invocation"` // systemd's ID for this run of the job
	HasEnded   bool   `json:"ended,omitempty"`
	// Failure is a verb phrase that says how a run has ended, unless it has succeeded.
	Failure string `json:"failure,omitempty"`
}

// TimerRunResult permits a job to start, unless RanOn is set.
type TimerRunResult struct {
	RanOn string `json:"ran_on,omitempty"` // the node that has already started this run
}
