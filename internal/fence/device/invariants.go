package device

import (
	"slices"

	"gpcs/internal/base/invariant"
	"gpcs/internal/fence"
)

// A violated invariant fails the job, so that the plan tries another member or device. It never yields a success.

var invariantReply = fence.Reply{Reason: invariant.LogMessage}

// mayAct checks the conditions under which a job may switch its target off or on.
func (h *handle) mayAct(j Job) bool {
	return invariant.Check(j.Action != fence.Status, "a power query switches nothing") &&
		invariant.Check(!j.CheckOnly, "a check of a node's access does not unfence it") &&
		invariant.Check(h.purpose == forFencing && h.release != nil, "a job acts only on a device that it has acquired")
}

// isBackedByAgent checks that a reply reports a fencing only if the agent has succeeded with an action that fences.
func (h *handle) isBackedByAgent(j Job, reply fence.Reply) bool {
	isFencing := j.Action == fence.Off || j.Action == fence.Reboot
	if !isFencing || !reply.OK {
		return true
	}
	// rebootByOffOn runs off under its usual name.
	fencingActions := []string{h.device.Action(fence.Off), h.device.Action(fence.Reboot), fence.Off}
	hasFenced := slices.ContainsFunc(fencingActions, func(action string) bool { return h.succeeded[action] })
	return invariant.Check(hasFenced, "a fencing succeeds only if the agent's off or reboot has succeeded")
}
