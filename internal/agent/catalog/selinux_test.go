package catalog

import (
	"os"
	"testing"
	"time"

	"gpcs/internal/agent/metadata"
	"gpcs/test/testutil/filetest"
)

// The agent of nginx runs "nginx -t", which creates the PID file.
func TestAgentOutsideDaemon_FilesGetSELinuxLabels(t *testing.T) {
	name := metadata.Name{Standard: "ocf", Provider: "heartbeat", Type: "web"}
	for call, run := range map[string]func(Finder){
		"Check": func(f Finder) { f.Check(t.Context(), name, nil) },
		"Run":   func(f Finder) { _, _ = f.Run(t.Context(), name, "validate-all", nil, time.Minute) }, // only the effect is checked
	} {
		t.Run(call, func(t *testing.T) {
			f := newFinder(t, nil)
			filetest.Write(t, f.Root.OCFRoot()+"/resource.d/heartbeat/web", "#!/bin/sh\n: >"+f.Root.Join("/run/web.pid")+"\n", 0o755)
			filetest.Write(t, f.Root.Join("/usr/sbin/restorecon"), "#!/bin/sh\necho \"$*\" >"+f.Root.Join("/called")+"\n", 0o755)
			filetest.Write(t, f.Root.Join("/sys/fs/selinux/enforce"), "1", 0o644)
			filetest.Write(t, f.Root.Join("/run/older.pid"), "", 0o644)
			run(f)
			got, err := os.ReadFile(f.Root.Join("/called"))
			if want := "-R " + f.Root.Join("/run/web.pid") + "\n"; string(got) != want {
				t.Errorf("restorecon arguments = %q, %v, want %q", got, err, want)
			}
		})
	}
}
