package pcscorpus

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/recordings"
)

// corpus holds all recorded calls, and the contents of their files keyed by hash.
type corpus struct {
	vectors []recordings.PCSCall
	blobs   map[string]string
	data    string // directory of input data; {MOCK} in the calls' arguments
	agents  string // root directory in which the recorded agents are installed
}

// corpusDir returns the directory of the recordings. It skips the test if they are absent.
func corpusDir(t *testing.T) string {
	t.Helper()
	dir, err := recordings.Find("corpus/pcs")
	if err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	return dir
}

func loadCorpus(t *testing.T) *corpus {
	t.Helper()
	c := &corpus{data: filepath.Join(corpusDir(t), "data"), agents: t.TempDir()}
	var err error
	if c.vectors, c.blobs, err = recordings.PCSCalls(); err != nil {
		t.Fatal(err)
	}
	installAgents(t, c.data, c.agents)
	return c
}

// installAgents installs a stub for each recorded agent at its usual path below root. A stub only prints its metadata.
func installAgents(t *testing.T, data, root string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(data, "agents", "*_metadata.xml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range []string{"usr", "etc/init.d"} {
		if err := os.MkdirAll(filepath.Join(root, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, file := range files {
		abs, err := filepath.Abs(file)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.Split(strings.TrimSuffix(filepath.Base(file), "_metadata.xml"), "__")
		switch name[0] {
		case "ocf":
			script(t, filepath.Join(root, "usr/lib/ocf/resource.d", name[1], name[2]),
				"#!/bin/sh\n[ \"$1\" = meta-data ] && exec cat '"+abs+"'\nexit 3\n")
		case "stonith":
			script(t, filepath.Join(root, "usr/sbin", name[1]),
				"#!/bin/sh\nif [ \"$1 $2\" = '-o metadata' ] || grep -q '^action=metadata'; then exec cat '"+abs+"'; fi\nexit 1\n")
		case "lsb":
			script(t, filepath.Join(root, "etc/init.d", name[1]), "#!/bin/sh\n### BEGIN INIT INFO\n# Provides: "+name[1]+
				"\n# Short-Description: "+name[1]+"\n### END INIT INFO\nexit 3\n")
		case "systemd":
			unit, _, template := strings.Cut(name[1], "@")
			if template {
				unit += "@"
			}
			script(t, filepath.Join(root, "usr/lib/systemd/system", unit+".service"),
				"[Unit]\nDescription="+unit+"\n[Service]\nExecStart=/bin/true\n")
		}
	}
}

func script(t *testing.T, path, text string) {
	t.Helper()
	write(t, path, text, 0o755)
}

func write(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()
	filetest.Write(t, path, text, mode)
}
