package library

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// creatingPrefixes are the name prefixes of commands whose IDs may refer to a resource that does not exist yet.
var creatingPrefixes = []string{"resource.create", "resource.clone", "resource.group_", "stonith."}

func isCreating(command string) bool {
	return slices.ContainsFunc(creatingPrefixes, func(prefix string) bool { return strings.HasPrefix(command, prefix) })
}

// withCurrentCloneIDs returns the call with each pcs 0.9 name of a promotable clone ("db-master") replaced by the ID of
// that clone, as the CLI does.
func withCurrentCloneIDs(ctx context.Context, caller Caller, c Command, call Call) Call {
	if isCreating(c.Name) {
		return call
	}
	call.Params = maps.Clone(call.Params)
	for name, raw := range call.Params {
		var value any
		if !bytes.Contains(raw, []byte(`-master"`)) || json.Unmarshal(raw, &value) != nil {
			continue
		}
		renamed := renameResources(name, value, func(id string) string { return caller.ResolveCloneID(ctx, id) })
		if data, err := json.Marshal(renamed); err == nil {
			call.Params[name] = data
		}
	}
	return call
}

// renameResources applies rename to the resource IDs in the decoded value of a parameter, and returns the value.
func renameResources(name string, value any, rename func(string) string) any {
	switch v := value.(type) {
	case []any:
		if name == "permission_info_list" && len(v) == 3 && v[1] == "id" {
			v[2] = renameResources("resource_id", v[2], rename)
			break
		}
		for i := range v {
			v[i] = renameResources(name, v[i], rename)
		}
	case map[string]any:
		if ids, ok := v["ids"]; ok && name == "resource_set_list" {
			v["ids"] = renameResources("resource_id", ids, rename)
		}
		if command, _ := v["command"].(string); name == "steps" && !isCreating(command) {
			params, _ := v["params"].(map[string]any)
			for key, param := range params {
				params[key] = renameResources(key, param, rename)
			}
		}
	case string:
		if strings.HasSuffix(name, "resource_id") || strings.Contains(name, "idref") || name == "resource_or_tag_ids" {
			return rename(v)
		}
	}
	return value
}
