package library

import (
	"reflect"
	"testing"

	"gpcs/internal/cib/redact"
)

func TestMaskParams_HidesUpdateCommand(t *testing.T) {
	params := map[string]any{"update": "apt-get upgrade", "instance_attributes": map[string]any{"update": "daily"}}
	want := map[string]any{"update": redact.Mark, "instance_attributes": map[string]any{"update": "daily"}}
	if got := MaskParams("", params); !reflect.DeepEqual(got, want) {
		t.Errorf("MaskParams = %v, want %v", got, want)
	}
}
