package release

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/smallfile"
	"gpcs/internal/cib"
	"gpcs/internal/engine/coordinator"
)

// Policy tracks the virtual IPs that this node keeps when its lease ends; see coordinator.RetentionOf. The stored CIB does not
// show that an edit is unconfirmed. While such an edit would let the node keep more, the retention is therefore saved in /run
// for the next daemon.
type Policy struct {
	file, nodeName string
	log            *slog.Logger
	setUnmanaged   func(map[string]bool)

	retention coordinator.Retention
	isSaved   bool        // the file may exist
	keepsAll  atomic.Bool // retention.KeepsAll, for other goroutines
}

// NewPolicy returns the policy of a daemon that starts with the CIB doc. It passes the unmanaged primitives to setUnmanaged at
// once, because the lease of the previous daemon may already have ended, and again in each Update.
func NewPolicy(root paths.Root, log *slog.Logger, nodeName string, doc *cib.Document, setUnmanaged func(map[string]bool)) *Policy {
	p := &Policy{file: filepath.Join(root.RunDir(), "retention.json"), nodeName: nodeName, log: log, setUnmanaged: setUnmanaged}
	r := coordinator.RetentionIn(doc, nodeName)
	if data, err := os.ReadFile(p.file); !errors.Is(err, fs.ErrNotExist) {
		var saved coordinator.Retention
		if err == nil {
			err = json.Unmarshal(data, &saved)
		}
		if err != nil {
			log.Warn("failed to read the saved retention; no virtual IP is kept without a lease", "file", p.file, "err", err)
		}
		r, p.isSaved = r.Intersect(saved), true
	}
	p.set(r)
	return p
}

// MustWithdraw reports whether this node must remove its managed virtual IPs if it has no lease. It never blocks.
func (p *Policy) MustWithdraw() bool { return !p.keepsAll.Load() }

// Update applies a change of the configuration, or its confirmation. It must be called before the CIB is stored, and not
// concurrently.
func (p *Policy) Update(doc *cib.Document, isConfirmed bool) {
	configured := coordinator.RetentionIn(doc, p.nodeName)
	r := configured
	if !isConfirmed { // the other partition may have any version since the last confirmed one
		r = r.Intersect(p.retention)
	}
	p.set(r)
	if err := p.save(!r.Equal(configured)); err != nil {
		p.log.Warn("failed to save the retention of virtual IPs for a restart of gpcsd", "file", p.file, "err", err)
	}
}

func (p *Policy) set(r coordinator.Retention) {
	p.retention = r
	p.setUnmanaged(r.Unmanaged)
	p.keepsAll.Store(r.KeepsAll)
}

// save writes the file if it is needed, and removes it otherwise. It writes in place: if /run is full, the empty file that
// remains makes the next daemon keep no address. It does not sync, because the membership loop calls it.
func (p *Policy) save(isNeeded bool) error {
	if isNeeded {
		p.isSaved = true
		data, _ := json.Marshal(p.retention) // cannot fail for strings and flags
		return errors.Join(os.MkdirAll(filepath.Dir(p.file), 0o755), smallfile.Write(p.file, data, 0o600))
	}
	if !p.isSaved {
		return nil
	}
	if err := os.Remove(p.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	p.isSaved = false
	return nil
}
