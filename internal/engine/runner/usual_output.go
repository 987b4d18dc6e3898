package runner

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// Some agents print an error on every run, such as a missing include file. After a failure, it would look like the cause.

// maxUsualBytes limits the output that is remembered for one resource and state.
const maxUsualBytes = 2 << 10

// usualKey identifies what the agent of a resource prints while its service runs, or while it is stopped.
type usualKey struct {
	resource  string
	isRunning bool
}

// rememberUsualOutput notes the masked output of a monitor that has found nothing wrong.
func (r *Runner) rememberUsualOutput(req Request, out ophistory.Outcome) {
	isRunning := out.RC == ophistory.RCOK || out.RC == ophistory.RCPromoted
	if req.Action != ophistory.Monitor || out.Status != cib.ExecDone || !isRunning && !(req.isProbe() && out.RC == ophistory.RCNotRunning) {
		return
	}
	if key := (usualKey{req.Rsc.ID, isRunning}); out.Stdout == "" && out.Stderr == "" || len(out.Stdout)+len(out.Stderr) > maxUsualBytes {
		r.usualOutput.Delete(key)
	} else {
		r.usualOutput.Store(key, out.Stdout+"\n"+out.Stderr)
	}
}

// UnusualOutput returns the output of a failed operation without the lines that its agent also prints when nothing is wrong. What it
// prints about a stopped service explains a failed monitor, and is kept there.
func (r *Runner) UnusualOutput(res ophistory.Result) string {
	lines := strings.Split(res.Stdout+"\n"+res.Stderr, "\n")
	for _, isRunning := range []bool{true, false} {
		text, found := r.usualOutput.Load(usualKey{res.Op.Rsc.ID, isRunning})
		if found && res.Op.Node == "" && (isRunning || res.Op.Operation != ophistory.Monitor) {
			usual := strings.Split(text.(string), "\n")
			lines = slices.DeleteFunc(lines, func(line string) bool {
				return slices.Contains(usual, line) && !strings.HasPrefix(line, "ocf-exit-reason:")
			})
		}
	}
	return strings.Join(lines, "\n")
}
