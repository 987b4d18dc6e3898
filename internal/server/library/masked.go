package library

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/admin/command/param"
	"gpcs/internal/cib/redact"
)

// checkNotMasked returns an error if a web UI session sends back a value that it received masked. Storing that value
// would overwrite the password.
func (call Call) checkNotMasked() error {
	if !call.FromSession {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(call.Params)) {
		var value any
		_ = json.Unmarshal(call.Params[name], &value) // param.Parse reports invalid JSON
		if field := maskedField(name, value); field != "" {
			return fmt.Errorf("the value of %q contains %s, which stands for a hidden password. Enter the whole value, "+
				"or omit it to keep the current one", field, redact.Mark)
		}
	}
	return nil
}

// maskedField returns the name of the first field in a decoded JSON value that contains redact.Mark, or "".
func maskedField(name string, value any) string {
	switch v := value.(type) {
	case string:
		for line := range strings.Lines(v) {
			isComment := line != v && strings.HasPrefix(strings.TrimSpace(line), "#") // in the text of a file
			if strings.Contains(line, redact.Mark) && !isComment {
				return name
			}
		}
	case []any:
		for _, item := range v {
			if field := maskedField(name, item); field != "" {
				return field
			}
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if field := maskedField(key, v[key]); field != "" {
				return field
			}
		}
	}
	return ""
}

// MaskParams masks the secrets in a decoded JSON value, in place, and returns the value. name is the key under which
// the value is stored.
func MaskParams(name string, value any) any {
	switch v := value.(type) {
	case map[string]any:
		for key, item := range v {
			// The keys of "secrets" are arbitrary variable names, and "update" is an arbitrary shell command.
			if name == "secrets" || name == "" && key == "update" {
				v[key] = redact.Mark
			} else {
				v[key] = MaskParams(key, item)
			}
		}
	case []any:
		for i, item := range v {
			v[i] = MaskParams(name, item)
		}
	default:
		text, _ := param.AsText(v)
		if masked := redact.Value(name, text); text != "" && masked != text {
			return masked
		}
	}
	return value
}
