package api

// Takeover predicts the outage of a service after the loss of its node. All durations are in ms.
type Takeover struct {
	Node string `json:"node"`
	// WaitMS is the time from the loss until another node may act. With WaitsForDevice, the fencing and its delays come on top.
	WaitsFor string `json:"waits_for"`
	WaitMS   int64  `json:"wait_ms"`
	// WaitIfOffMS replaces WaitMS if the fence devices report that the node has no power. It is 0 if they would not be asked.
	WaitIfOffMS int64 `json:"wait_if_off_ms,omitempty"`
	// HasFailingDevice is true if the wait for the watchdog would begin only after the failure of a fence device.
	HasFailingDevice bool `json:"failing_device,omitempty"`
	// StartMS is how long the last start or promotion of the resources has taken.
	StartMS int64 `json:"start_ms"`
	// IsStartUnknown is true if StartMS lacks a part: a probe has replaced a result, or other resources must start first.
	IsStartUnknown bool `json:"start_unknown,omitempty"`
	// MaxRecoveryMS bounds the outage if a monitor finds a failure instead, and each action takes its whole timeout.
	MaxRecoveryMS int64 `json:"max_recovery_ms"`
	// Text describes the outage, without a final period.
	Text string `json:"text"`
}

// The values of Takeover.WaitsFor.
const (
	WaitsForLease    = "lease"
	WaitsForWatchdog = "watchdog"
	WaitsForDevice   = "device"
)
