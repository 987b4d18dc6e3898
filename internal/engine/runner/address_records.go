package runner

import (
	"encoding/json"
	"os"
	"path/filepath"

	"gpcs/internal/agent/builtin"
)

// Suffixes of the state files that preserve virtual IP state across a daemon restart.
const (
	addressSuffix     = ".address"     // the address is up
	linkFailureSuffix = ".linkfailure" // the resource failed because of its interface
)

// addressRecord is the content of an address or link failure state file.
type addressRecord struct {
	Rsc    string
	Params map[string]string
	Site   site `json:",omitzero"` // missing in files written by gpcs at commit cd97f134
}

// loadRecords reads the state files that an earlier daemon left.
func (a *addresses) loadRecords() {
	for _, record := range a.readRecords(addressSuffix) {
		h := a.entry(record.Rsc)
		h.up, h.site = true, record.Site
		h.cfg, _ = builtin.ParseAddress(record.Params) // the earlier daemon has validated the parameters
		a.roles.virtual.Store(h.rsc, h.cfg.IP)
	}
	for _, record := range a.readRecords(linkFailureSuffix) {
		if cfg, err := builtin.ParseAddress(record.Params); err == nil {
			a.failures.add(record.Rsc, cfg)
		}
	}
}

func (a *addresses) readRecords(suffix string) (records []addressRecord) {
	files, _ := filepath.Glob(filepath.Join(a.dir, "*"+suffix))
	for _, f := range files {
		var record addressRecord
		data, err := os.ReadFile(f)
		if err == nil {
			err = json.Unmarshal(data, &record)
		}
		if err != nil {
			a.log.Warn("failed to read virtual IP state saved by the previous gpcsd process", "file", f, "err", err)
			continue
		}
		records = append(records, record)
	}
	return records
}

func (a *addresses) writeRecord(suffix string, record addressRecord) {
	data, err := json.Marshal(record)
	if err == nil {
		err = os.WriteFile(a.recordFile(record.Rsc, suffix), data, 0o600)
	}
	if err != nil {
		a.log.Warn("failed to save virtual IP state; it will be lost if gpcsd restarts", "rsc", record.Rsc, "err", err)
	}
}

func (a *addresses) recordFile(rsc, suffix string) string {
	return filepath.Join(a.dir, fileName(rsc)+suffix)
}

// markUp records that the address is up. The caller must hold h.mu.
func (a *addresses) markUp(req Request, h *virtualIP, cfg builtin.Address, at site) {
	at.IsLink = a.isOwnLink(h, cfg)
	if h.up && h.cfg == cfg && h.site == at {
		return
	}
	h.up, h.cfg, h.site = true, cfg, at
	a.roles.virtual.Store(h.rsc, cfg.IP)
	a.writeRecord(addressSuffix, addressRecord{Rsc: h.rsc, Params: req.params(), Site: at})
}

// markDown records that the address has been removed. The caller must hold h.mu.
func (a *addresses) markDown(h *virtualIP) {
	h.up, h.started = false, false
	a.roles.virtual.Delete(h.rsc)
	_ = os.Remove(a.recordFile(h.rsc, addressSuffix))
}
