package request

import (
	"encoding/json"
	"testing"

	"gpcs/internal/fence"
)

func TestFencingError_KeepsTheReleasedCode(t *testing.T) {
	for cause, want := range map[fence.Cause]string{
		"":             `{"code":"INVALID","message":"failed"}`,
		fence.NoDevice: `{"code":"INVALID","message":"failed","cause":"no-device"}`,
		fence.TimedOut: `{"code":"INVALID","message":"failed","cause":"timeout"}`,
	} {
		if got, err := json.Marshal(fencingError("failed", cause)); err != nil || string(got) != want {
			t.Errorf("fencingError(%q) = %s, %v, want %s", cause, got, err, want)
		}
	}
}
