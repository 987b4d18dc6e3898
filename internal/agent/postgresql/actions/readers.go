package actions

import (
	"context"
	"strconv"

	"gpcs/internal/agent/postgresql"
)

// publishReadScore tells the scheduler whether the address for reading may run on this node.
func (i *instance) publishReadScore(ctx context.Context, v *view) error {
	name := postgresql.ReadAttribute(i.primitive())
	before, _ := strconv.Atoi(v.model.Node(i.node()).Attributes.Get(name)) // 0 if it is not set
	var score int
	if postgresql.HasReadAddress(v.model.Document(), i.primitive()) {
		score = v.me.ReadScore(before, i.server.Processes.IsRunning() || i.session.IsPrimary)
	}
	switch score {
	case before:
		return nil
	case 0:
		return i.setAttribute(ctx, name, "")
	}
	if err := i.updateSession(func(s *session) { s.HasReadScore = true }); err != nil {
		return err
	}
	return i.setAttribute(ctx, name, strconv.Itoa(score))
}
