package daemon

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/admin/scrub"
	"gpcs/internal/cluster"
)

// scrubSecrets runs scrubber in group, and wakes it when the configuration or the set of peers changes.
func scrubSecrets(ctx context.Context, scrubber *scrub.Scrubber, c *cluster.Cluster, group *errgroup.Group) error {
	group.Go(func() error { return scrubber.Run(ctx) })
	docs, stopDocs := c.WatchDocument()
	defer stopDocs()
	states, stopStates := c.Watch()
	defer stopStates()
	var version string
	var peers []uint32
	for {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			if v := doc.Version().Configuration(); v != version {
				version = v
				scrubber.Update(doc)
			}
		case state := <-states:
			if online := state.OnlinePeers(); !slices.Equal(online, peers) {
				peers = online
				scrubber.Update(c.Document())
			}
		}
	}
}
