package history

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/test/safety/oracle"
)

func TestLoneEdits(t *testing.T) {
	const log = `time=2026-01-01T00:00:01.000Z level=INFO msg="view installed" view="view 1.2 dc=2 members=[2/7] awaits the device level=5"
time=2026-01-01T00:00:02.000Z level=INFO msg="CIB changed" client=nemesis version=0.1.0
time=2026-01-01T00:00:03.000Z level=INFO msg="view installed" view="view 2.2 dc=2 members=[2/7] quorate level=5"
time=2026-01-01T00:00:04.000Z level=INFO msg="CIB changed" client=crmd version=0.2.0
time=2026-01-01T00:00:05.000Z level=INFO msg="CIB changed" client=nemesis version=0.3.0
time=2026-01-01T00:00:06.000Z level=INFO msg="CIB changed" client=nemesis version=0.4.0
time=2026-01-01T00:00:07.000Z level=INFO msg="view installed" view="view 3.2 dc=2 members=[1/8 2/7] quorate level=5"
time=2026-01-01T00:00:08.000Z level=INFO msg="CIB changed" client=nemesis version=0.5.0
`
	got := LoneEdits("node2", log, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	if diff := cmp.Diff([]oracle.Event{{Kind: LoneEdit, Node: "node2", At: 5 * time.Second}}, got); diff != "" {
		t.Errorf("LoneEdits() mismatch (-want +got):\n%s", diff)
	}
}
