package bundle

import (
	"testing"

	"gpcs/internal/cib/edit"
)

func TestParts_Starts(t *testing.T) {
	stopped := Parts{Meta: edit.Pairs{{Name: "target-role", Value: "Stopped"}}}
	if stopped.Starts() || !(Parts{}).Starts() {
		t.Error("Starts: want false with target-role=Stopped and true by default")
	}
}
