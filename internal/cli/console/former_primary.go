package console

import (
	"os"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/remedy"
)

// formerPrimaryHint returns the advice that replaces StartHint if this stopped node was a pgsqlms primary, or "". The saved
// CIB does not show whether another node has been promoted since.
func (c *Call) formerPrimaryHint() string {
	data, err := store.Newest(c.Root.CIBDir())
	if err != nil || !strings.Contains(string(data), trait.PAF.Type) { // only root and the cluster's user can read it
		return ""
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return ""
	}
	cluster, err := model.UnpackConfiguration(doc, c.Clock().Unix())
	if err != nil {
		return ""
	}
	host, _ := os.Hostname() // on error, the empty name matches no node
	return remedy.StartHintForPrimary(cluster, host)
}
