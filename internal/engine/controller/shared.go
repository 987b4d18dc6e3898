package controller

import (
	"fmt"
	"time"

	"gpcs/internal/cib"
)

// shared is the state that the Controller and its fenceCoordinator have in common:
// what this node knows about the cluster, and the effects of the current event.
// Only the Controller changes cfg, view, viewed, doc and number.
type shared struct {
	cfg    Config
	view   View
	viewed time.Time // when view was installed
	doc    *cib.Document
	number int // of the last transition

	seq     int          // last number given to a Submit, a Fence or a fencing record
	pending map[int]step // submits in progress, with the step that each confirms
	out     []Effect
}

func (c *shared) note(number int, text string) {
	c.out = append(c.out, Note{Text: text, Transition: number})
}

// submit changes the document; confirms is the step that is done with it.
func (c *shared) submit(confirms step, ops ...cib.Op) int {
	return c.request(confirms, cib.Request{Ops: ops})
}

func (c *shared) request(confirms step, r cib.Request) int {
	c.seq++
	c.pending[c.seq] = confirms
	r.ID, r.Client, r.User = fmt.Sprintf("%s-%d", c.cfg.UUID, c.seq), "crmd", "hacluster"
	c.out = append(c.out, Submit{Seq: c.seq, Request: r})
	return c.seq
}
