package server

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"gpcs/internal/base/paths"
)

func TestProcessSettings_FollowTheUnit(t *testing.T) {
	const resetsScore = "PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj"
	root := t.TempDir()
	debian, rhel := root+"/etc/postgresql/17/main", root+"/var/lib/pgsql/data"
	writeFiles(t, root, map[string]string{
		"lib/systemd/system/postgresql@.service":                 "[Service]\nOOMScoreAdjust=-900\nEnvironment=DROPPED=1\n",
		"etc/systemd/system/postgresql@.service.d/a.conf":        "[Service]\nEnvironment=\nEnvironment=\"A=one two\" B=%I \\\n GONE=1\n",
		"etc/systemd/system/postgresql@17-main.service.d/b.conf": "[Service]\nEnvironmentFile=-/etc/keys\nUnsetEnvironment=GONE\n",
		"etc/systemd/system/postgresql@15-main.service.d/b.conf": "[Service]\nOOMScoreAdjust=5\n",
		"etc/keys":                                  "KEY='secret'\n",
		"etc/postgresql/17/main/environment":        "OWN = 'last'\n",
		"usr/lib/systemd/system/postgresql.service": "[Service]\nOOMScoreAdjust=-1000\nEnvironment=PGDATA=" + rhel + "\n",
		"etc/systemd/system/postgresql.service":     "", // a mask
		"var/lib/pgsql/data/PG_VERSION":             "17\n",
	})
	for dir, want := range map[string]unitSettings{
		debian: {[]string{resetsScore, "A=one two", "B=17/main", "KEY=secret", "OWN=last"}, -900},
		rhel:   {[]string{resetsScore, "PGDATA=" + rhel}, -1000},
		root:   {},
	} {
		s := installation{Layout: Layout{ConfigDir: dir}, unitRoot: paths.Root(root)}
		if got := s.processSettings(); got.oomScore != want.oomScore || !slices.Equal(got.environment, want.environment) {
			t.Errorf("processSettings() for %s = %+v, want %+v", dir, got, want)
		}
	}
}

// The score is positive, because a container may forbid a lower one.
func TestStart_AppliesTheUnit(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		s.unitRoot = paths.Root(t.TempDir())
		writeFiles(t, string(s.unitRoot), map[string]string{"lib/systemd/system/postgresql.service": "[Service]\nOOMScoreAdjust=999\n" +
			"Environment=PGPORT=5544 PGDATA=" + s.DataDir + "\n"})
		check(t, s.Lifecycle.Start(t.Context(), time.Minute))
		score, err := os.ReadFile(fmt.Sprintf("/proc/%d/oom_score_adj", s.Processes.postmaster()))
		if port := s.Processes.readPIDFile().port; string(score) != "999\n" || port != "5544" {
			t.Errorf("the server has the score %q (%v) and the port %s, want 999 and 5544", score, err, port)
		}
	})
}
