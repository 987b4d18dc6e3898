package clustercmd

import (
	"context"
	"strconv"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
)

// This file has the terms and parameters of the commands that start nodes.

var waitForStart = opt.Wait.WithHelp("Wait until the nodes have started. The default timeout is 15 minutes.")

// parseStartWait returns the --wait timeout of a command that starts nodes. A negative value disables waiting.
func parseStartWait(in *command.Input) (time.Duration, error) {
	if v, given := in.Value("--wait"); given && v == "" && !in.Offline() {
		return rollout.DefaultWait, nil
	}
	return in.WaitSeconds()
}

// printStartWait is the inverse of Input.parseStartWait.
func printStartWait(l command.Line, timeout time.Duration) command.Line {
	if timeout == rollout.DefaultWait {
		return l.Flag("--wait", true)
	}
	return l.Flag("--wait="+strconv.Itoa(int(timeout/time.Second)), timeout >= 0)
}

// startupWaitOption returns the term for --wait in a command that configures new nodes.
func startupWaitOption(s *rollout.Startup) command.Term {
	return command.Term{Options: opt.List{waitForStart},
		Parse: func(_ context.Context, in *command.Input) (err error) {
			if s.Wait, err = parseStartWait(in); err != nil {
				return in.Conclude(report.List{report.NewError("INVALID_TIMEOUT_VALUE", err.Error())})
			}
			return nil
		},
		Print: func(l command.Line) command.Line { return printStartWait(l, s.Wait) }}
}

// startupParams returns the parameters for enabling and starting new nodes. "wait" is a number of seconds, or true or
// null for rollout.DefaultWait.
func startupParams(s *rollout.Startup) []param.Param {
	readWait := func(p *param.Values, name string) {
		s.Wait = -1
		switch v, given := p.Raw(name); v := v.(type) {
		case nil:
			if given {
				s.Wait = rollout.DefaultWait
			}
		case bool:
			if v {
				s.Wait = rollout.DefaultWait
			}
		case float64:
			s.Wait = value.Seconds(v)
		case string: // "pcs cluster node add-outside" of pcs passes the text of --wait
			s.Wait = p.Seconds(name)
		default:
			p.WrongType(name, "bool or int")
		}
	}
	return []param.Param{param.Custom("wait", api.ParamJSON, readWait).Optional().Help(command.WaitHelp),
		param.Bool("start", &s.Start).Optional(), param.Bool("enable", &s.Enable).Optional()}
}
