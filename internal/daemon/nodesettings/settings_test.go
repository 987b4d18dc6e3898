package nodesettings

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"gpcs/internal/base/paths"
)

func TestLoad(t *testing.T) {
	for _, test := range []struct {
		file     string
		process  map[string]string
		want     Settings
		warnings int
	}{
		{"# PCMK_node_start_state=standby\n", nil, Settings{}, 0},
		{"PCMK_node_start_state=\"Standby\"\nPCMK_node_action_limit=3\n", nil, Settings{"standby", 3}, 0},
		{"PCMK_node_start_state=default\n", map[string]string{startStateVariable: "online"}, Settings{"online", 0}, 0},
		{"PCMK_node_start_state=asleep\nPCMK_node_action_limit=-1\n", nil, Settings{}, 2},
	} {
		root := paths.Root(t.TempDir())
		name := root.Join("/etc/sysconfig/pacemaker")
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(test.file), 0o600)); err != nil {
			t.Fatal(err)
		}
		got, warnings, err := Load(root, test.process)
		if got != test.want || len(warnings) != test.warnings || err != nil {
			t.Errorf("Load(%q) = %+v, %q, %v; want %+v with %d warnings", test.file, got, warnings, err, test.want, test.warnings)
		}
	}
}
