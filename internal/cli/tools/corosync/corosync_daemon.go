package corosync

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"strconv"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/version"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/conf"
)

// exitBadConf is the exit status of corosync for an invalid configuration.
const exitBadConf = 8

const corosyncOptions = `
config|c=FILE  With --test, check this file instead of the installed corosync.conf.
foreground|f   Accepted for compatibility. Has no effect.
test|t         Check the configuration and exit.
version|v      Print the version.
`

// corosync implements the options of corosync(8) that print the version and test a configuration. It does not start a
// daemon, because gpcsd replaces Corosync.
func corosync(_ context.Context, t *tool.Invocation) int {
	if err := t.Parse(corosyncOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	switch {
	case t.HasOption("version"):
		fmt.Fprintf(t.Stdout, "Corosync Cluster Engine, version '%s'\n", version.Corosync)
		return tool.ExitOK
	case !t.HasOption("test"):
		return t.Errorf(tool.ExitError, "gpcsd replaces this daemon. To start the cluster, run: pcs cluster start")
	}
	name, given := t.Option("config")
	if !given {
		name = t.Root.CorosyncConf()
	}
	data, err := bounded.ReadFile(name, bounded.SmallFile)
	if err != nil {
		return t.Errorf(exitBadConf, "%v", err)
	}
	file, err := conf.ParseCorosync(data)
	if err != nil {
		return t.Errorf(exitBadConf, "%s: %v", name, err)
	}
	problems := file.Problems()
	for _, p := range problems {
		fmt.Fprintf(t.Stderr, "%s: %s: %s\n", t.ToolName, name, p.Text)
	}
	if problems.Failed() {
		return exitBadConf
	}
	return tool.ExitOK
}

const keygenOptions = `
key-file|k=FILE     Write the key to this file instead of /etc/corosync/authkey.
random-file|r=FILE  Read the random bytes from this file.
size|s=BYTES        The length of the key.
less-secure|l       Accepted for compatibility. Has no effect.
`

// keygen implements corosync-keygen(8), which generates a cluster key.
func keygen(_ context.Context, t *tool.Invocation) int {
	if err := t.Parse(keygenOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	size := conf.KeySize
	if given, ok := t.Option("size"); ok {
		n, err := strconv.Atoi(given)
		if err != nil || n < conf.MinKey || n > conf.MaxKey {
			return t.Errorf(tool.ExitError, "Unsupported key size (supported <%d,%d>)", conf.MinKey, conf.MaxKey)
		}
		size = n
	}
	name, given := t.Option("key-file")
	if !given {
		name = t.Root.CorosyncAuthkey()
	}
	source, random := "/dev/urandom", rand.Reader
	if file, ok := t.Option("random-file"); ok {
		f, err := os.Open(file)
		if err != nil {
			return t.Errorf(tool.ExitError, "Failed to open random source: %v", err)
		}
		defer f.Close()
		source, random = file, f
	}
	fmt.Fprintf(t.Stdout, "Corosync Cluster Engine Authentication key generator.\nGathering %d bits for key from %s.\n", size*8, source)
	key := make([]byte, size)
	if _, err := io.ReadFull(random, key); err != nil {
		return t.Errorf(tool.ExitError, "cannot read enough random bytes from %s, so no key was written: %v", source, err)
	}
	if err := atomicfile.Write(name, key, 0o400); err != nil {
		return t.Errorf(exitNoKey, "Could not create %s: %v", name, err)
	}
	fmt.Fprintf(t.Stdout, "Writing corosync key to %s.\n", name)
	return tool.ExitOK
}

// exitNoKey is the exit status of corosync-keygen if it cannot write the key.
const exitNoKey = 2
