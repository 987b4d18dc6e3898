package actions

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestSlotRound_ReportsLastingFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := slotRound{}.afterFailedComparison(errNoConnection)
		if r.Status.Error != "" {
			t.Errorf("one failure is reported as %q", r.Status.Error)
		}
		time.Sleep(frozenTime + time.Second) // on the virtual clock
		if r = r.afterFailedComparison(errNoConnection); !strings.Contains(r.Status.Error, errNoConnection.Error()) {
			t.Errorf("a lasting failure is reported as %q, want its cause", r.Status.Error)
		}
	})
}
