package failover

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
	"gpcs/test/testutil/wait"
)

const (
	// HistoryFlushTime is ample for the history, which is flushed every second, to reach the disk.
	HistoryFlushTime = 3 * time.Second
	// historyExchangeTimeout is how long a node may take to fetch the history that it has missed.
	historyExchangeTimeout = 2 * time.Minute
)

// ChangeForUndo makes a harmless change for CheckUndo. name must be unique.
func (c *Cluster) ChangeForUndo(node, name string) error {
	_, err := c.Sh(node, "pcs node attribute node2 "+name+"=1")
	return err
}

// CheckUndo checks that a node's history is readable, and that the node can revert a change of ChangeForUndo.
func (c *Cluster) CheckUndo(node, name string) error {
	err := wait.Poll(historyExchangeTimeout, 2*time.Second, func() error {
		id, err := c.findChange(node, name)
		if err = errors.Join(err, c.checkSavedCIBs(node)); err != nil {
			return err
		}
		_, err = c.Sh(node, "pcs history && pcs node attribute | grep "+name+"=1 && pcs undo --yes "+id)
		return err
	})
	if err == nil {
		_, err = c.Sh(node, "list=$(pcs node attribute) && ! echo $list | grep "+name+"=1 >&2")
	}
	if err != nil {
		return fmt.Errorf("check the history and undo on %s: %w", node, err)
	}
	return nil
}

// VerifyHistory checks that a node does not take its history for altered.
func (c *Cluster) VerifyHistory(node string) error {
	return wait.Poll(historyExchangeTimeout/4, 2*time.Second, func() error {
		_, err := c.Sh(node, "pcs history --verify")
		return err
	})
}

func (c *Cluster) findChange(node, name string) (id string, err error) {
	text, err := c.Sh(node, "pcs history --output-format=json --since 1d")
	if err != nil {
		return "", err
	}
	var h history.History
	if err := json.Unmarshal([]byte(text), &h); err != nil {
		return "", err
	}
	for _, r := range h.Records {
		if r.Kind == history.Change && r.Edit != nil && strings.Contains(r.Edit.Command, name+"=1") {
			return r.ID, nil
		}
	}
	return "", fmt.Errorf("the history lacks the change that set %s", name)
}

// checkSavedCIBs reads every CIB that a node's history lists.
func (c *Cluster) checkSavedCIBs(node string) error {
	root, err := c.Path(node, "")
	if err != nil {
		return err
	}
	archive := store.OpenArchive(paths.Root(root))
	snapshots, err := archive.Snapshots()
	var errs []error
	for _, snapshot := range snapshots {
		if _, err := archive.Document(snapshot); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 {
		return fmt.Errorf("%d of %d saved CIBs are unreadable: %w", len(errs), len(snapshots), errs[0])
	}
	return err
}
