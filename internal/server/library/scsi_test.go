package library

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
)

func TestRun_UnfencesAddedDisks(t *testing.T) {
	const agent = `#!/bin/sh
echo "${0##*_} $*" >>"${0%/*}/calls"
case $2 in *fenced) exit 2;; *broken) echo "I/O error" >&2; exit 1;; esac
`
	restricted := writer
	restricted.Restricted = func(context.Context) bool { return true }
	for _, c := range []struct {
		name, original, updated string
		caller                  Caller
		ok                      bool
		code, calls             string
	}{
		{"added", `"a","broken"`, `"c","a","b"`, writer, true, "", "status a; on b,c"},
		{"only removed", `"a","b"`, `"a"`, writer, true, "", ""},
		{"fenced", `"a","fenced"`, `"a","b","fenced"`, writer, true, "STONITH_UNFENCING_SKIPPED_DEVICES_FENCED", "status a; status fenced"},
		{"unknown status", `"broken"`, `"b","broken"`, writer, false, "STONITH_UNFENCING_DEVICE_STATUS_FAILED", "status broken"},
		{"failure", `"a"`, `"broken"`, writer, false, "STONITH_UNFENCING_FAILED", "on broken"},
		{"comma", `"fenced"`, `"fenced,b"`, writer, false, "", ""},
		{"wrong type", `"a"`, `"b",{}`, writer, false, "", ""},
		{"ACLs", `"a"`, `"b"`, restricted, false, CodeNotAuthorized, ""},
	} {
		for name, variant := range map[string][2]string{"scsi.unfence_node": {"scsi", "node"}, "scsi.unfence_node_mpath": {"mpath", "key"}} {
			root := t.TempDir()
			dir := filepath.Join(root, "usr/sbin")
			if err := os.MkdirAll(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "fence_"+variant[0]), []byte(agent), 0o755); err != nil {
				t.Fatal(err)
			}
			cmd, call := parseCall(t, name, `{"`+variant[1]+`":"p1","original_devices":[`+c.original+`],"updated_devices":[`+c.updated+`]}`)
			out := NewRunner(paths.Root(root), slog.New(slog.DiscardHandler), nil).Run(t.Context(), c.caller, cmd, call)
			if (out.Finish == Success) != c.ok || c.code != "" && (len(out.Reports) != 1 || out.Reports[0].Message.Code != c.code) {
				t.Errorf("%s, %s: outcome = %+v, want success %t and report %q", name, c.name, out, c.ok, c.code)
			}
			log, _ := os.ReadFile(filepath.Join(dir, "calls"))
			calls := strings.NewReplacer(variant[0]+" --action=", "", "--devices=", "", " --plug=p1\n", "; ").Replace(string(log))
			if calls = strings.TrimSuffix(calls, "; "); calls != c.calls {
				t.Errorf("%s, %s: calls = %q, want %q", name, c.name, calls, c.calls)
			}
		}
	}
}
