package history

import (
	"strings"
	"testing"
)

func TestName_FailedMonitorOmitsTime(t *testing.T) {
	result := func(id string, ok bool) Record {
		return Record{ID: id, Kind: Action, Result: &Result{Operation: "monitor", Interval: 1000, OK: ok}}
	}
	h := &History{Records: []Record{result("t5b1e.3.7.aaa", true), result("t5b1e.3.7.bbb", false),
		result("t5b1e.4.2.ccc", false), result("t5b1e.4.2.ddd", false)}}
	for id, want := range map[string]string{"t5b1e.3.7.aaa": "t5b1e.3.7.aaa", "t5b1e.3.7.bbb": "t5b1e.3.7", "t5b1e.4.2.ccc": "t5b1e.4.2.ccc"} {
		name := h.Name(id)
		if r, err := h.Find(name); name != want || err != nil || r.ID != id {
			t.Errorf("Name(%s) = %s, which finds %v, %v; want %s", id, name, r, err, want)
		}
	}
	if _, err := h.Find("t5b1e.4.2"); err == nil || !strings.Contains(err.Error(), "t5b1e.4.2.ccc, t5b1e.4.2.ddd") {
		t.Errorf("Find of a monitor that failed twice = %v, want both IDs", err)
	}
}
