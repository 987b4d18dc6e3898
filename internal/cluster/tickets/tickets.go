// Package tickets preserves a site's tickets across a restart of its daemons.
package tickets

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
)

// File returns the path of the file that holds the site's tickets while cluster services run. The file survives a
// daemon restart, but not a cluster stop or a reboot.
func File(root paths.Root) string { return filepath.Join(root.RunDir(), "tickets.xml") }

// Load returns the tickets that the site had when its daemons exited, or nil. The booth daemon and the resources that
// depend on a ticket keep running during such a restart.
func Load(root paths.Root, log *slog.Logger) *cib.Element {
	text, err := os.ReadFile(File(root))
	if err != nil || len(text) == 0 {
		return nil
	}
	tickets, err := cib.ParseElement(text)
	if err != nil || tickets.Tag != "tickets" {
		log.Warn("failed to load saved tickets; they are lost until booth grants them again", "err", err)
		return nil
	}
	return cib.ExpireTickets(tickets, time.Now().Unix())
}

// Cluster is the part of the cluster that Save needs.
type Cluster interface {
	WatchDocument() (<-chan *cib.Document, func())
}

// Save writes the site's tickets to File whenever they change, until ctx ends.
func Save(ctx context.Context, root paths.Root, log *slog.Logger, cluster Cluster) error {
	docs, stop := cluster.WatchDocument()
	defer stop()
	saved := ""
	for {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			text := ""
			if tickets := cib.Tickets(doc); tickets != nil {
				text = string(cib.Print(tickets))
			}
			if text == saved {
				continue
			}
			if err := atomicfile.Write(File(root), []byte(text), 0o600); err != nil {
				log.Warn("failed to save tickets; they will be lost if gpcsd restarts", "err", err)
				continue
			}
			saved = text
		}
	}
}
