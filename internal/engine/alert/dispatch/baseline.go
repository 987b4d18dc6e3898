package dispatch

import (
	"encoding/json"
	"os"
	"path/filepath"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cib"
	"gpcs/internal/engine/alert"
)

// baseline is the membership that the alerts have reported. It outlasts a restart of gpcsd, which then causes no node alerts.
type baseline struct {
	Members map[string]uint64 `json:"members"`
	Remotes []string          `json:"remotes"`
}

func (d *Dispatcher) baselineFile() string {
	return filepath.Join(d.opts.Root.RunDir(), "alerted-nodes.json")
}

// loadBaseline continues from the previous daemon's baseline, after a brief restart.
func (d *Dispatcher) loadBaseline() {
	var b baseline
	if data, err := os.ReadFile(d.baselineFile()); err == nil && d.opts.WasDownBriefly && json.Unmarshal(data, &b) == nil {
		d.members, d.remotes = alert.ResumeMembers(b.Members), alert.ResumeRemotes(b.Remotes)
		return
	}
	_ = os.Remove(d.baselineFile()) // it is outdated, if it exists
}

// saveBaselineLocked saves the baseline if alerts are configured and it may have changed.
func (d *Dispatcher) saveBaselineLocked(doc *cib.Document, hasChanged bool) {
	if d.isUnsaved = d.isUnsaved || hasChanged; !d.isUnsaved || doc == nil || doc.Find("alerts") == nil {
		return
	}
	d.isUnsaved = false
	data, _ := json.Marshal(baseline{d.members.Online(), d.remotes.Online()}) // strings and numbers can always be encoded
	if err := atomicfile.Write(d.baselineFile(), data, 0o600); err != nil {
		d.opts.Log.Warn("failed to save the state of node alerts; a restart of gpcsd will repeat them", "err", err)
	}
}
