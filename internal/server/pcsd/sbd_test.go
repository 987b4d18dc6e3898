package pcsd

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// Enabling or disabling SBD removes the old watchdog timeout under both names of the property.
func TestWatchdogTimeoutOps_RemovesOldTimeout(t *testing.T) {
	for _, before := range []string{"", `<nvpair id="x" name="stonith-watchdog-timeout" value="10s"/>`,
		`<nvpair id="y" name="fencing-watchdog-timeout" value="10s"/><nvpair id="z" name="stonith-enabled" value="true"/>`} {
		for _, value := range []string{"", "0"} {
			doc := cib.New("pacemaker-3.9", "3.16.1")
			doc, err := txn.Apply(doc, txn.Request{Ops: []cib.Op{{Kind: cib.Modify,
				XML: `<crm_config><cluster_property_set id="mine">` + before + `</cluster_property_set></crm_config>`}}}, "")
			if err != nil {
				t.Fatal(err)
			}
			if doc, err = txn.Apply(doc, txn.Request{Ops: watchdogTimeoutOps(doc, value)}, ""); err != nil {
				t.Fatal(err)
			}
			text := string(doc.Bytes())
			if strings.Contains(text, "10s") || strings.Contains(before, "enabled") != strings.Contains(text, "stonith-enabled") ||
				strings.Contains(text, `id="mine-stonith-watchdog-timeout" name="stonith-watchdog-timeout" value="0"`) != (value == "0") {
				t.Errorf("properties %q with the timeout set to %q: want the old timeout removed and other properties kept, got\n%s", before, value, text)
			}
		}
	}
}
