package fence_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// Each word is one record. The records are 10 minutes apart.
func TestCountRepeated(t *testing.T) {
	changes := map[string][2]string{"auto": {"action", fence.Reboot}, "off": {"action", fence.Off}, "on": {"action", fence.On},
		"leave": {"action", fence.Leave}, "failed": {"state", fence.Failed}, "admin": {"client", "stonith_admin.12"},
		"dlm": {"client", "dlm_stonith.34"}, "other": {"target", "b"}, "archived": {"past", "true"},
		"unproven": {"state", fence.Failed}}
	for records, want := range map[string]int{
		"":                         0,
		"auto off dlm archived":    4,
		"auto auto auto auto auto": 4,
		"failed failed auto":       1,
		"auto on leave auto on":    2,
		"auto admin auto":          2,
		"auto auto admin":          0,
		"auto other other":         1,
		"failed unproven auto":     2,
		"auto unproven":            2,
	} {
		doc := cib.New("pacemaker-3.9", "3.16.1")
		history := doc.Find("status").CreateElement(fence.HistoryTag)
		for i, word := range strings.Fields(records) {
			e := cib.NewElement("fence_event", "target", "a", "action", fence.Reboot, "state", fence.Success,
				"client", "pacemaker-controld", "completed", fmt.Sprint(i*600000))
			e.CreateAttr(changes[word][0], changes[word][1])
			if word == "unproven" { // the text is stored in ledgers
				e.CreateAttr("exit-reason", "the node restarted before its fencing was proven")
			}
			history.AddChild(e)
		}
		if got := fence.CountRepeated(doc, "a", 30*time.Minute); got != want {
			t.Errorf("CountRepeated(%q, 30 minutes) = %d, want %d", records, got, want)
		}
	}
}
