package past

import (
	"errors"
	"time"

	"gpcs/internal/console"
	"gpcs/internal/engine/explain"
	"gpcs/internal/event/book"
)

// remembered is for how long "pcs why" looks back.
const remembered = 30 * 24 * time.Hour

// Since says since when, and through what, a resource is on a node, or stopped without
// one; nothing where this node has no record of it.
func Since(c *console.Call, resource, node string) []string {
	now := c.Clock()
	q := book.On(c.Root).Query(now.Add(-remembered), now)
	since := q.Since(resource, node, now)
	if err := q.Err(); errors.Is(err, book.ErrSilent) {
		return []string{"since when is not known: " + err.Error()}
	}
	return since
}

// Expect says for how long resources would be away by what is planned, going by the past;
// nothing where this node has no record of it.
func Expect(c *console.Call, outlooks []*explain.Outlook) []string {
	var away []string
	for _, o := range outlooks {
		away = append(away, o.Away...)
	}
	if len(away) == 0 {
		return nil
	}
	now := c.Clock()
	return book.On(c.Root).Query(now.Add(-remembered), now).Expect(away, false)
}
