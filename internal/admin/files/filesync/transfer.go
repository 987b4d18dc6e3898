package filesync

import (
	"context"
	"iter"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
)

// batch is the content of one request to the source and one to the target.
type batch struct {
	changes []api.FileChange
	pieces  []api.FilePiece
}

// batches divides changes so that each request stays below the limit of the API.
func batches(changes []api.FileChange) iter.Seq[batch] {
	// JSON can take six bytes for one byte of a name. A change has its path three times, and two targets or digests.
	const maxText, overhead = 1 << 20, 800
	return func(yield func(batch) bool) {
		var b batch
		var size int64
		text := 0
		flush := func() bool {
			full := b
			b, size, text = batch{}, 0, 0
			return yield(full)
		}
		for _, c := range changes {
			b.changes, text = append(b.changes, c), text+overhead+6*(3*len(c.Path)+len(c.Old.Identity())+len(c.New.Identity()))
			for offset := int64(0); offset < c.DataSize(); {
				length := min(c.DataSize()-offset, api.MaxFileChunk-size)
				b.pieces, offset, size = append(b.pieces, api.FilePiece{Path: c.Path, Offset: offset, Length: length}), offset+length, size+length
				if size == api.MaxFileChunk && !flush() {
					return
				}
			}
			if text > maxText && !flush() {
				return
			}
		}
		if b.changes != nil || b.pieces != nil {
			flush()
		}
	}
}

// transfer stages the changes on the target. It changes none of the resource's files.
func (g *Group) transfer(ctx context.Context, source, target *Node, changes []api.FileChange) error {
	const progressInterval = 2 * time.Second
	total, sent, count, lastReport := files.DataSize(changes), 0, 0, time.Now()
	if _, err := g.call(ctx, target, api.FileRequest{Action: api.FilesBegin, Size: total}); err != nil {
		return err
	}
	// The source reads the next batch while the target stores one.
	requests := make(chan api.FileRequest)
	relay, relayCtx := errgroup.WithContext(ctx)
	relay.Go(func() error {
		defer close(requests)
		return g.readBatches(relayCtx, source, changes, requests)
	})
	relay.Go(func() error {
		for r := range requests {
			if _, err := g.call(relayCtx, target, r); err != nil {
				return err
			}
			if sent, count = sent+len(r.Data), count+len(r.Changes); time.Since(lastReport) > progressInterval {
				g.progress("%s: received %d of %d files, %d of %d MiB", target.Name, count, len(changes), sent>>20, total>>20)
				lastReport = time.Now()
			}
		}
		return nil
	})
	if err := relay.Wait(); err != nil {
		return err
	}
	if len(changes) > 1000 || total > 100<<20 {
		g.progress("%s: writing %d files to the disk", target.Name, len(changes))
	}
	return nil
}

// readBatches reads the data of changes from the source, and sends the requests that stage them.
func (g *Group) readBatches(ctx context.Context, source *Node, changes []api.FileChange, requests chan<- api.FileRequest) (err error) {
	for b := range batches(changes) {
		var read api.FileResponse
		if b.pieces != nil {
			if read, err = g.call(ctx, source, api.FileRequest{Action: api.FilesRead, Pieces: b.pieces}); err != nil {
				return err
			}
		}
		select {
		case requests <- api.FileRequest{Action: api.FilesStage, Changes: b.changes, Data: read.Data}:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
