package history

import (
	"slices"

	"gpcs/internal/cli/console"
	"gpcs/internal/history"
)

// The changes that shell completion offers.
const (
	completedChanges = 20
	completedDays    = 30
)

// RecentChanges returns the IDs of the latest configuration changes, newest first. It returns nil if the history cannot
// be read.
func RecentChanges(c *console.Call) []string {
	h, err := readRange(c, c.Clock().AddDate(0, 0, -completedDays), c.Clock().AddDate(1, 0, 0), history.Change)
	if err != nil {
		return nil
	}
	var ids []string
	for _, r := range slices.Backward(h.Records) {
		if r.Kind == history.Change && len(ids) < completedChanges {
			ids = append(ids, history.Short(r.ID))
		}
	}
	return ids
}
