package reference

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/auth"
	"gpcs/internal/server/core"
	"gpcs/internal/server/library"
	"gpcs/internal/server/pcsd"
	"gpcs/internal/server/pcswebui"
)

// operation is the part of an OpenAPI operation that the reference shows.
type operation struct {
	Summary    string
	Permission auth.Level `json:"x-permission"`
	Parameters []struct{ Name, In string }
}

// permission describes who may call a route.
func permission(need auth.Level) string {
	switch need {
	case "", core.Public, core.Optional:
		return "no login"
	case auth.None:
		return "any user"
	case core.PerCommand:
		return "depends on the command"
	}
	return code(string(need))
}

func nativeRouteTable(root string) (string, error) {
	data, err := os.ReadFile(filepath.Join(root, "internal/server/rest/openapi.json"))
	if err != nil {
		return "", err
	}
	var description struct {
		Paths map[string]map[string]operation
	}
	if err := json.Unmarshal(data, &description); err != nil {
		return "", fmt.Errorf("parse openapi.json: %w", err)
	}
	var rows [][]string
	for _, path := range slices.Sorted(maps.Keys(description.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(description.Paths[path])) {
			op := description.Paths[path][method]
			var query []string
			for _, p := range op.Parameters {
				if p.In == "query" {
					query = append(query, p.Name)
				}
			}
			rows = append(rows, []string{code(strings.ToUpper(method) + " " + path), permission(op.Permission), code(query...), sentence(op.Summary)})
		}
	}
	return table([]string{"Operation", "Permission", "Query parameters", "Effect"}, rows), nil
}

// pcsdRouteTable lists the routes that gpcsd has in common with pcsd.
func pcsdRouteTable() string {
	compatible := pcsd.New(&core.Backend{}, nil)
	routes := slices.Concat(compatible.Routes(), pcswebui.New(compatible).RemoteRoutes())
	slices.SortFunc(routes, func(a, b core.Route) int { return strings.Compare(a.Pattern, b.Pattern) })
	var rows [][]string
	for _, r := range routes {
		rows = append(rows, []string{code(r.Pattern), permission(r.Need)})
	}
	return table([]string{"Path", "Permission"}, rows)
}

func apiCommandTable() string {
	var rows [][]string
	for _, c := range library.Commands() {
		name := code(c.Name)
		if c.OnlyV1 {
			name += " (API v1 only)"
		}
		rows = append(rows, []string{name, code(c.PathV1), permission(c.Need), code(strings.Fields(c.Params)...)})
	}
	slices.SortFunc(rows, slices.Compare)
	return table([]string{"Command", "Path below `/api/v1/`", "Permission", "Parameters"}, rows)
}
