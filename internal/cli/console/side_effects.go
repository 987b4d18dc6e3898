package console

import (
	"context"
	"time"

	"gpcs/internal/admin/warning"
)

// sideEffectTimeout limits the reading of the CIB after a command.
const sideEffectTimeout = 3 * time.Second

// WarnAboutFaults reports the fencings and the failures since the command's first change, if the command has waited for the
// cluster. The final state alone may look like a success. err is the command's result. An error explains its failures itself.
func (c *Call) WarnAboutFaults(ctx context.Context, err error) {
	if c.edits.before == nil || !c.hasWaited {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, sideEffectTimeout)
	defer cancel()
	now, readErr := LiveCIB(ctx, c)
	if readErr != nil { // the command may have stopped this node
		return
	}
	for _, r := range warning.Faults(c.edits.before, now, c.Clock(), err == nil) {
		c.Report(r)
	}
}
