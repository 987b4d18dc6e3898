// Package nodesettings reads the settings of a member from Pacemaker's environment files, and applies the start state
// that they select.
package nodesettings

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"strconv"
	"strings"

	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
)

// The variables of Pacemaker's environment file that apply to a cluster member.
const (
	startStateVariable  = "PCMK_node_start_state"
	actionLimitVariable = "PCMK_node_action_limit"
)

// Settings holds the parsed values of startStateVariable and actionLimitVariable.
type Settings struct {
	StartState  string // "standby", "online", or "" to leave the node attribute as it is
	ActionLimit int    // 0 if the cluster property applies
}

// readPacemakerVariables returns the variables in Pacemaker's environment files.
func readPacemakerVariables(root paths.Root) (map[string]string, error) {
	variables := map[string]string{}
	for _, name := range []string{"/etc/default/pacemaker", "/etc/sysconfig/pacemaker"} {
		data, err := os.ReadFile(root.Join(name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read node settings: %w", err)
		}
		for _, a := range conf.ParseEnvironment(data) {
			variables[a.Name] = a.Value
		}
	}
	return variables, nil
}

// ProcessVariables returns the node settings in the process environment that do not come from Pacemaker's environment
// files, for example those from a systemd drop-in. systemd also passes on the content of those files, but that copy
// becomes stale. ProcessVariables must be called when the process starts.
func ProcessVariables(root paths.Root) map[string]string {
	inFiles, _ := readPacemakerVariables(root) // Load reports the error
	variables := map[string]string{}
	for _, name := range []string{startStateVariable, actionLimitVariable} {
		if text := os.Getenv(name); text != inFiles[name] {
			variables[name] = text
		}
	}
	maps.DeleteFunc(variables, func(_, text string) bool { return text == "" })
	return variables
}

// Load reads the settings for a start of cluster services. The variables in fromProcess take precedence
// over the files. An invalid value is ignored, as in Pacemaker, and described in warnings.
func Load(root paths.Root, fromProcess map[string]string) (s Settings, warnings []string, err error) {
	variables, err := readPacemakerVariables(root)
	if err != nil {
		return s, nil, err
	}
	maps.Copy(variables, fromProcess)
	invalid := func(name, expected string) {
		warnings = append(warnings, fmt.Sprintf("%s=%s is invalid and is ignored. Set it to %s in /etc/default/pacemaker or "+
			"/etc/sysconfig/pacemaker, and restart cluster services", name, variables[name], expected))
	}
	switch state := strings.ToLower(variables[startStateVariable]); state {
	case "", "default":
	case "standby", "online":
		s.StartState = state
	default:
		invalid(startStateVariable, "standby, online or default")
	}
	if text := variables[actionLimitVariable]; text != "" {
		if limit, err := strconv.Atoi(text); err == nil && limit >= 0 {
			s.ActionLimit = limit
		} else {
			invalid(actionLimitVariable, "a non-negative integer")
		}
	}
	return s, warnings, nil
}
