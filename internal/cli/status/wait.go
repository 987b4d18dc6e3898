package status

import (
	"context"
	"time"

	"gpcs/internal/cib/strict"
	"gpcs/internal/cli/console"
)

func wait(ctx context.Context, c *console.Call) error {
	var timeout time.Duration
	switch len(c.Args) {
	case 0:
	case 1:
		if timeout, _ = strict.Seconds.Parse(c.Args[0]); timeout == 0 {
			return console.Fail("'%s' is not a valid number of seconds to wait", c.Args[0])
		}
	default:
		return console.ErrUsage
	}
	return c.WaitApplied(ctx, timeout)
}
