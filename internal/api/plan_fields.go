package api

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
)

// WithoutPlanFields removes the fields of a Plan, except for its version, from an encoded CommandRequest. A client may
// merge the whole plan into its request to pass that version on. Invalid JSON is returned unchanged.
func WithoutPlanFields(request []byte) []byte {
	var members map[string]json.RawMessage
	if json.Unmarshal(request, &members) != nil {
		return request
	}
	for field := range reflect.TypeFor[Plan]().Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" && name != "version" {
			delete(members, name)
		}
	}
	// During a rolling upgrade, the plan can come from release 0.5.0, which repeats two fields under these names.
	delete(members, "anyway")
	delete(members, "away")

	var rest bytes.Buffer
	encoder := json.NewEncoder(&rest)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(members) // the members were just decoded
	return rest.Bytes()
}
