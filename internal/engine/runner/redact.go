package runner

import (
	"slices"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/value"
)

// privateLookupLimit is how long an outcome may be delayed to look up the agent's private parameters. The limit is
// needed because the outcome may be a failed stop, for which the node must be fenced even if its disk hangs.
const privateLookupLimit = 500 * time.Millisecond

// maskSecrets masks the resource's secrets in the exit reason and the standard error of an action. Both are passed on
// to the CIB, the log and alert agents. Only this node can mask the values that cibsecret stores. attrs is req.Attrs
// with those values filled in.
//
// maskSecrets also masks the standard output, because any exit status can be a failure. If the exit reason and standard
// error are both empty, it skips the slow lookup of the agent's private parameters. The daemon masks private parameters
// again before it stores any output.
func (r *Runner) maskSecrets(req Request, attrs []value.Attr, out ophistory.Outcome) ophistory.Outcome {
	var private []string
	switch {
	case out.Reason != "" || out.Stderr != "":
		finder := catalog.Finder{Root: r.opts.Root}
		private = finder.PrivateParametersWithin(privateLookupLimit, req.Rsc.Class, req.Rsc.Provider, req.Rsc.Type)
	case out.Stdout == "" || req.Action == "meta-data":
		return out
	}
	var secrets redact.Secrets
	for i, a := range attrs {
		if req.Attrs[i].Value == redact.StashedValue || slices.Contains(private, a.Name) {
			secrets.AddPrivate(a.Name, a.Value)
		} else {
			secrets.LearnParameter(a.Name, a.Value)
		}
	}
	secrets.AddIdentifier(req.Rsc.ID)
	out.Reason, out.Stderr = secrets.AgentOutput(out.Reason), secrets.AgentOutput(out.Stderr)
	if req.Action != "meta-data" {
		out.Stdout = secrets.AgentOutput(out.Stdout)
	}
	return out
}
