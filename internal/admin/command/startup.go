package command

import (
	"context"
	"strconv"
	"time"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
)

// This file has the terms and parameters of the commands that start nodes.

var waitForStart = opt.Wait.WithHelp("Wait until the nodes have started. The default timeout is 15 minutes.")

// startWait returns the --wait timeout of a command that starts nodes. A negative value disables waiting.
func (in *Input) startWait() (time.Duration, error) {
	if v, given := in.Value("--wait"); given && v == "" && !in.Offline() {
		return rollout.DefaultWait, nil
	}
	return in.WaitSeconds()
}

// startWait is the inverse of Input.startWait.
func (l Line) startWait(timeout time.Duration) Line {
	if timeout == rollout.DefaultWait {
		return l.flag("--wait", true)
	}
	return l.flag("--wait="+strconv.Itoa(int(timeout/time.Second)), timeout >= 0)
}

// startupWaitOption returns the term for --wait in a command that configures new nodes.
func startupWaitOption(s *rollout.Startup) Term {
	return Term{options: opt.List{waitForStart},
		parse: func(_ context.Context, in *Input) (err error) {
			if s.Wait, err = in.startWait(); err != nil {
				return in.Conclude(report.List{report.NewError("INVALID_TIMEOUT_VALUE", err.Error())})
			}
			return nil
		},
		print: func(l Line) Line { return l.startWait(s.Wait) }}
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
	return []param.Param{param.Custom("wait", api.ParamJSON, readWait).Optional().Help(waitHelp),
		param.Bool("start", &s.Start).Optional(), param.Bool("enable", &s.Enable).Optional()}
}
