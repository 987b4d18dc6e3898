package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
)

// A field with the tag legacy:"NAME" had the JSON name NAME in releases up to 0.2.0. The methods in this file encode it
// under both names, for older clients and nodes, and decode it from either. Only the current name is documented.

// encodeWithLegacyNames encodes a struct, and repeats each field that has a legacy name under that name.
// The struct's type must not have a MarshalJSON method.
func encodeWithLegacyNames(value any) ([]byte, error) {
	data, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(data, &members); err != nil {
		return nil, err
	}
	for field := range reflect.TypeOf(value).Fields() {
		if legacy, member := field.Tag.Get("legacy"), members[jsonName(field)]; legacy != "" && member != nil {
			data = fmt.Appendf(data[:len(data)-1], ",%q:%s}", legacy, []byte(member))
		}
	}
	return data, nil
}

// decodeWithLegacyNames decodes data into a pointer to a struct. If a field's current name is absent, it uses the
// legacy name. The struct's type must not have an UnmarshalJSON method.
func decodeWithLegacyNames(data []byte, target any) error {
	if err := json.Unmarshal(data, target); err != nil {
		return err
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(data, &members); err != nil {
		return err
	}
	for field, value := range reflect.ValueOf(target).Elem().Fields() {
		legacy := field.Tag.Get("legacy")
		if legacy == "" || members[legacy] == nil || members[jsonName(field)] != nil {
			continue
		}
		if err := json.Unmarshal(members[legacy], value.Addr().Interface()); err != nil {
			return fmt.Errorf("decode %s: %w", legacy, err)
		}
	}
	return nil
}

// WithoutPlanFields removes the fields of a Plan, except for its version, from an encoded CommandRequest. A client may
// merge the whole plan into its request to pass that version on. Invalid JSON is returned unchanged.
func WithoutPlanFields(request []byte) []byte {
	var members map[string]json.RawMessage
	if json.Unmarshal(request, &members) != nil {
		return request
	}
	for field := range reflect.TypeFor[Plan]().Fields() {
		for _, name := range []string{jsonName(field), field.Tag.Get("legacy")} {
			if name != "" && name != "version" {
				delete(members, name)
			}
		}
	}
	var rest bytes.Buffer
	encoder := json.NewEncoder(&rest)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(members) // the members were just decoded
	return rest.Bytes()
}

func jsonName(field reflect.StructField) string {
	name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
	return name
}

// These types have the fields of the wire types, but not their JSON methods.
type (
	plainSession      Session
	plainState        State
	plainQuorum       Quorum
	plainQuorumDevice QuorumDevice
	plainPlan         Plan
	plainPlanStage    PlanStage
	plainHistory      HistoryResponse
	plainEventDetail  EventDetail
	plainCell         Cell
)

// MarshalJSON adds the legacy names.
func (s Session) MarshalJSON() ([]byte, error) { return encodeWithLegacyNames(plainSession(s)) }

// UnmarshalJSON accepts the legacy names.
func (s *Session) UnmarshalJSON(data []byte) error {
	return decodeWithLegacyNames(data, (*plainSession)(s))
}

// MarshalJSON adds the legacy names.
func (s State) MarshalJSON() ([]byte, error) { return encodeWithLegacyNames(plainState(s)) }

// UnmarshalJSON accepts the legacy names.
func (s *State) UnmarshalJSON(data []byte) error {
	return decodeWithLegacyNames(data, (*plainState)(s))
}

// MarshalJSON adds the legacy names.
func (q Quorum) MarshalJSON() ([]byte, error) { return encodeWithLegacyNames(plainQuorum(q)) }

// UnmarshalJSON accepts the legacy names.
func (q *Quorum) UnmarshalJSON(data []byte) error {
	return decodeWithLegacyNames(data, (*plainQuorum)(q))
}

// MarshalJSON adds the legacy names.
func (d QuorumDevice) MarshalJSON() ([]byte, error) {
	return encodeWithLegacyNames(plainQuorumDevice(d))
}

// UnmarshalJSON accepts the legacy names.
func (d *QuorumDevice) UnmarshalJSON(data []byte) error {
	return decodeWithLegacyNames(data, (*plainQuorumDevice)(d))
}

// MarshalJSON adds the legacy names.
func (p Plan) MarshalJSON() ([]byte, error) { return encodeWithLegacyNames(plainPlan(p)) }

// UnmarshalJSON accepts the legacy names.
func (p *Plan) UnmarshalJSON(data []byte) error { return decodeWithLegacyNames(data, (*plainPlan)(p)) }

// MarshalJSON adds the legacy names.
func (s PlanStage) MarshalJSON() ([]byte, error) { return encodeWithLegacyNames(plainPlanStage(s)) }

// UnmarshalJSON accepts the legacy names.
func (s *PlanStage) UnmarshalJSON(data []byte) error {
	return decodeWithLegacyNames(data, (*plainPlanStage)(s))
}

// MarshalJSON adds the legacy names.
func (h HistoryResponse) MarshalJSON() ([]byte, error) { return encodeWithLegacyNames(plainHistory(h)) }

// UnmarshalJSON accepts the legacy names.
func (h *HistoryResponse) UnmarshalJSON(data []byte) error {
	return decodeWithLegacyNames(data, (*plainHistory)(h))
}

// MarshalJSON adds the legacy names.
func (d EventDetail) MarshalJSON() ([]byte, error) { return encodeWithLegacyNames(plainEventDetail(d)) }

// UnmarshalJSON accepts the legacy names.
func (d *EventDetail) UnmarshalJSON(data []byte) error {
	return decodeWithLegacyNames(data, (*plainEventDetail)(d))
}

// legacyCellStates maps a Cell.State to its value under the legacy name "is", if the two differ.
var legacyCellStates = map[string]string{"started": "runs", "allowed": "could", "not-allowed": "may-not"}

// MarshalJSON adds the legacy name of the state, with the legacy value. No Go client reads a cell of an older release.
func (c Cell) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		plainCell
		LegacyState string `json:"is"`
	}{plainCell(c), cmp.Or(legacyCellStates[c.State], c.State)})
}

// WithoutLegacyNames returns a value that is encoded like s, except that the cells of the grid lack the legacy name.
func (s StatusResponse) WithoutLegacyNames() any {
	grid := make(map[string]map[string]plainCell, len(s.Grid))
	for id, row := range s.Grid {
		grid[id] = make(map[string]plainCell, len(row))
		for node, cell := range row {
			grid[id][node] = plainCell(cell)
		}
	}
	return struct {
		StatusResponse
		Grid map[string]map[string]plainCell `json:"grid"`
	}{s, grid}
}

// WithoutLegacyNames returns a value that is encoded like h, but has only one copy of the groups.
func (h HistoryResponse) WithoutLegacyNames() any { return plainHistory(h) }

// WithoutLegacyNames returns a value that is encoded like d, but has only one copy of the group.
func (d EventDetail) WithoutLegacyNames() any { return plainEventDetail(d) }
