package pacemaker

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/conf"
	"gpcs/test/testutil/filetest"
)

func TestOwnsHost(t *testing.T) {
	const (
		daemon  = "/usr/sbin/pacemakerd"
		unit    = "/usr/lib/systemd/system/gpcsd.service"
		ran     = "/run/gpcs/running"
		sockets = "/proc/net/unix=0: 2 0 10000 1 01 77 "
	)
	for name, tc := range map[string]struct {
		files []string // NAME, NAME=CONTENT or NAME>TARGET
		want  bool
	}{
		"nothing installed":            {nil, false},
		"Pacemaker, stopped":           {[]string{daemon}, true},
		"remote node":                  {[]string{"/usr/sbin/pacemaker-remoted"}, true},
		"link to gpcs":                 {[]string{"/usr/sbin/gpcs", daemon + ">gpcs"}, false},
		"both installed":               {[]string{daemon, unit}, false},
		"gpcsd without a unit":         {[]string{daemon, ran}, false},
		"migrated back without a boot": {[]string{daemon, ran, sockets + "@cib_ro\n"}, true},
		"padded socket name":           {[]string{daemon, unit, sockets + "@cib_ro@@@@\n"}, true},
		"socket file":                  {[]string{daemon, unit, sockets + "/var/run/cib_ro\n"}, true},
		"another socket":               {[]string{daemon, unit, sockets + "@cib_rogue\n"}, false},
	} {
		root := paths.Root(t.TempDir())
		for _, file := range tc.files {
			if link, target, isLink := strings.Cut(file, ">"); isLink {
				if err := os.Symlink(target, filepath.Clean(root.Join(link))); err != nil {
					t.Fatal(err)
				}
				continue
			}
			file, content, _ := strings.Cut(file, "=")
			filetest.Write(t, root.Join(file), content, 0o755)
		}
		if got := OwnsHost(root); got != tc.want {
			t.Errorf("%s: OwnsHost() = %v, want %v", name, got, tc.want)
		}
	}
}

func TestNewCluster_ReadsNamesAndVotes(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes></configuration>
		<status><node_state id="1" uname="a" in_ccm="false"/><node_state id="2" uname="b" in_ccm="1700000000"/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	corosync, err := conf.ParseCorosync([]byte("nodelist {\nnode {\nnodeid: 2\nring0_addr: 10.0.0.2\nquorum_votes: 2\n}\nnode {\nnodeid: 1\nname: a\n}\n}\n" +
		"quorum {\nauto_tie_breaker: 1\n}\n"))
	if err != nil {
		t.Fatal(err)
	}
	got := NewCluster(doc, corosync, "Node ID:   2\nExpected votes: 4\nHighest expected: 4\nTotal votes: 3\nQuorum:  3  \nFlags: Quorate Qdevice \n").State
	want := api.State{Running: true, Node: "b",
		Quorum: api.Quorum{Expected: 4, HighestExpected: 4, Total: 3, Needed: 3, Flags: []string{"Quorate", "Qdevice"}, Device: true, TieWinner: 2}}
	want.View.Quorate, want.View.Members = true, []api.Member{{ID: 1, Name: "a", Votes: 1}, {ID: 2, Name: "b", Votes: 2, Online: true}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("State = %+v, want %+v", got, want)
	}
	if got := NewCluster(doc, corosync, "").State; got.Node != "" || got.Quorum.Needed != 0 || !got.View.Quorate {
		t.Errorf("State without the votes = %+v, want quorum from the CIB, and neither a name nor votes", got)
	}
}

func TestOwnsFile(t *testing.T) {
	root := paths.Root(t.TempDir())
	for _, name := range []string{"/etc/corosync/authkey", "/var/lib/pacemaker/cib/cib.xml", "/srv/corosync.conf", "/root/copy.xml"} {
		filetest.Write(t, root.Join(name), "", 0o600)
	}
	err := errors.Join(os.Link(root.CorosyncAuthkey(), root.Join("/root/hard")), os.Symlink("../../srv/corosync.conf", root.CorosyncConf()),
		os.Symlink(root.CIBDir(), root.Join("/root/dir")), os.Symlink("dir/cib.xml.sig", root.Join("/root/dangling")),
		os.Symlink("loop", root.Join("/root/loop")), os.Symlink("/dev/null", root.Join("/etc/corosync/off")))
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(root.Join("/root"))
	for name, want := range map[string]bool{
		"../etc/corosync/authkey": true, "../etc/corosync/uidgid.d/new": true, "../etc/sysconfig/sbd": true, "../etc/corosync/off": true,
		"../dev/watchdog0": true, "../srv/corosync.conf": true, "hard": true, "dangling": true, "dir/../pengine/pe-input-1.bz2": true,
		"copy.xml": false, "new.xml": false, "loop": false, "../etc/corosync.old": false, "/dev/null": false, "": false,
	} {
		if got := OwnsFile(root, name); got != want {
			t.Errorf("OwnsFile(%q) = %v, want %v", name, got, want)
		}
	}
}
