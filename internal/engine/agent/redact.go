package agent

import (
	"slices"

	"gpcs/internal/agents"
	"gpcs/internal/engine/history"
	"gpcs/internal/redact"
)

// maskSecrets masks the resource's secrets in the exit reason and the error output of an action. Both go on to the
// CIB, the log and alert agents. Only this node can mask the values that cibsecret has stashed.
func (r *Runner) maskSecrets(req Request, out history.Outcome) history.Outcome {
	if out.Reason == "" && out.Stderr == "" {
		return out
	}
	finder := agents.Finder{Root: r.opts.Root}
	private := finder.PrivateParameters(req.Rsc.Class, req.Rsc.Provider, req.Rsc.Type)
	var secrets redact.Secrets
	for _, a := range req.Attrs {
		switch {
		case a.Value == redact.StashedValue:
			if value, err := finder.Secret(req.Rsc.ID, a.Name, a.Value); err == nil { // otherwise the agent did not get it
				secrets.AddPrivate(a.Name, value)
			}
		case slices.Contains(private, a.Name):
			secrets.AddPrivate(a.Name, a.Value)
		default:
			secrets.LearnParameter(a.Name, a.Value)
		}
	}
	secrets.AddIdentifier(req.Rsc.ID)
	out.Reason, out.Stderr = secrets.Text(out.Reason), secrets.Text(out.Stderr)
	return out
}
