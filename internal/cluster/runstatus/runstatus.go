// Package runstatus preserves parts of the CIB's status section across a restart of gpcsd on all nodes. Their files do not
// survive a cluster stop or a reboot.
package runstatus

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/notification"
)

// parts lists the preserved elements. The booth daemon, and the resources that depend on a ticket, keep running during a
// restart. So do the agents that a notification has announced.
var parts = []struct {
	tag  string
	find func(*cib.Document) *cib.Element
}{{"tickets", cib.Tickets}, {notification.Tag, notification.Section}}

func file(root paths.Root, tag string) string { return filepath.Join(root.RunDir(), tag+".xml") }

// Load returns the elements that the status had when the previous daemon exited.
func Load(root paths.Root, log *slog.Logger) (elements []*cib.Element) {
	for _, part := range parts {
		text, err := os.ReadFile(file(root, part.tag))
		if err != nil || len(text) == 0 {
			continue
		}
		e, err := cib.ParseElement(text)
		if err != nil || e.Tag != part.tag {
			log.Warn("failed to load a saved part of the status; continuing without it", "part", part.tag, "err", err)
			continue
		}
		if e.Tag == "tickets" {
			e = cib.ExpireTickets(e, time.Now().Unix())
		}
		elements = append(elements, e)
	}
	return elements
}

// Remove deletes the saved elements.
func Remove(root paths.Root) (err error) {
	for _, part := range parts {
		if removeErr := os.Remove(file(root, part.tag)); !errors.Is(removeErr, fs.ErrNotExist) {
			err = errors.Join(err, removeErr)
		}
	}
	return err
}

// Cluster is the part of the cluster that Save needs.
type Cluster interface {
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
}

// Save writes the elements whenever they change, until ctx ends.
func Save(ctx context.Context, root paths.Root, log *slog.Logger, cluster Cluster) error {
	docs, stop := cluster.WatchDocument()
	defer stop()
	saved := map[string]string{}
	for _, part := range parts {
		text, _ := os.ReadFile(file(root, part.tag)) // a missing file is an absent element
		saved[part.tag] = string(text)
	}
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-docs:
		}
		doc := cluster.Document()
		for _, part := range parts {
			text := ""
			if e := part.find(doc); e != nil {
				text = string(cib.Print(e))
			}
			if text == saved[part.tag] {
				continue
			}
			if err := atomicfile.Write(file(root, part.tag), []byte(text), 0o600); err != nil {
				log.Warn("failed to save a part of the status; it will be lost if gpcsd restarts on all nodes", "part", part.tag, "err", err)
				continue
			}
			saved[part.tag] = text
		}
	}
	return nil
}
