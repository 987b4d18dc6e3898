package console

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/admin/warning"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// WarnAboutChange reports the warnings about a change to the CIB of a cluster. Each warning is reported once per
// command, so a command can show them before it asks for confirmation.
func (c *Call) WarnAboutChange(old, edited *cib.Document) {
	target := warning.ChangeTarget{Live: true, Now: c.Clock()}
	if !c.DryRunOnFile() || c.DryRunOnPacemaker() {
		target.Corosync, _ = c.CorosyncConf() // a remote node has no corosync.conf
	}
	c.adviseOnce(slices.Concat(warning.AboutChange(old, edited, target), nodecmd.ResumeWarnings(old, edited, target.Now),
		c.enabledUnitWarnings(old, edited)))
	for _, text := range database.DelayedStarts(old, edited, target.Now.Unix()) {
		c.adviseOnce(report.List{report.NewWarning("POSTGRESQL_START_DELAYED", text)})
	}
}

func (c *Call) adviseOnce(warnings report.List) {
	for _, w := range warnings {
		if !slices.Contains(c.warned, w.Text) {
			c.Advise(w)
		}
	}
}

// enabledUnitWarnings warns about each new resource whose service this host also starts at boot.
func (c *Call) enabledUnitWarnings(old, edited *cib.Document) (warnings report.List) {
	if c.DryRunOnFile() {
		return nil
	}
	for _, u := range (nodefacts.Node{Root: c.Root, CIB: edited, Now: c.Clock()}).EnabledUnitsOfNewResources(old) {
		warnings = append(warnings, report.NewWarning("UNIT_ENABLED", fmt.Sprintf("%s is enabled on this node, so each boot "+
			"starts '%s' outside the cluster, which can make the cluster restart it. To disable the unit on all nodes, "+
			"run: pcs doctor --fix", u.Unit, u.Resource)))
	}
	return warnings
}
