package server

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"gpcs/internal/base/paths"
)

func TestService_DisablesOnlyItsOwnServer(t *testing.T) {
	const wants, debian = "/etc/systemd/system/multi-user.target.wants/", "/etc/postgresql/15/main"
	const systemctl = `#!/bin/sh
root=${0%/usr/bin/*}
case "$*" in
show*postgresql-17.service) echo "PGDATA=$root/var/lib/pgsql/17/data/ PG_OOM_ADJUST_VALUE=0" ;;
show*) echo "PG_OOM_ADJUST_VALUE=0 PGDATA=$root/var/lib/pgsql/data" ;;
*) printf %s "$*" >>"$root/calls" ;;
esac`
	for _, tt := range []struct{ dir, otherFile, wantCalls, wantStart string }{
		{debian, wants + "postgresql@15-main.service", "disable -- postgresql.service postgresql@15-main.service", "manual"},
		{debian, "/etc/postgresql/15/other/postgresql.conf", "daemon-reload", "manual"},
		{"/var/lib/pgsql/data", wants + "postgresql-17.service", "disable -- postgresql.service", "auto"},
		{"/var/lib/pgsql/17/data", wants + "postgresql-17.service", "disable -- postgresql-17.service", "auto"},
		{"/srv/other", wants + "postgresql-17.service", "", "auto"},
	} {
		root := paths.Root(t.TempDir())
		for name, text := range map[string]string{"/usr/bin/systemctl": systemctl, "/run/systemd/system/unit": "", "/calls": "",
			wants + "postgresql.service": "", tt.otherFile: "", tt.dir + "/postgresql.conf": "", debian + "/start.conf": "# auto\nauto"} {
			file := root.Join(name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o755)); err != nil {
				t.Fatal(err)
			}
		}
		err := New(Options{Layout: Layout{ConfigDir: root.Join(tt.dir), DataDir: root.Join(tt.dir)}, Root: root}).Service.Disable(t.Context())
		calls, _ := os.ReadFile(root.Join("/calls"))
		start, _ := os.ReadFile(root.Join(debian + "/start.conf"))
		if err != nil || string(calls) != tt.wantCalls || string(start) != "# auto\n"+tt.wantStart {
			t.Errorf("%s: Disable = %v, ran %q and left %q, want %q and %s", tt.dir, err, calls, start, tt.wantCalls, tt.wantStart)
		}
	}
}
