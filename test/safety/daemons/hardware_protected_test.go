package daemons

import (
	"context"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
	"gpcs/test/internal/simhost"
)

// These are the settings of "pcs cluster protect --witness witness" for the cluster "lab".
const (
	witnessHost = "witness"
	// witnessQuorum replaces the section quorum of corosync.conf.
	witnessQuorum = "quorum {\nprovider: corosync_votequorum\ndevice {\nmodel: net\nvotes: 1\nnet {\nalgorithm: ffsplit\nhost: " +
		witnessHost + "\n}\n}\n}\n"
	protectedWatchdogTimeout = 15 * time.Second
	// protectedWatchdogWait is stonith-watchdog-timeout.
	protectedWatchdogWait = 2 * protectedWatchdogTimeout
)

// installProtectedMember gives a member a watchdog, enables SBD and installs the certificates for the witness. tolerance
// determines SBD_DELAY_START.
func installProtectedMember(h *simhost.Host, tolerance time.Duration) {
	h.AddWatchdog()
	root, startDelay := h.Root(), (2*tolerance+protectedWatchdogWait).Round(time.Second)+2*time.Second
	sbd := conf.SBD{Watchdog: watchdog.Default, Options: map[string]string{
		"SBD_WATCHDOG_TIMEOUT": strconv.Itoa(int(protectedWatchdogTimeout / time.Second)),
		"SBD_DELAY_START":      strconv.Itoa(int(startDelay / time.Second))}}
	check(os.MkdirAll(filepath.Dir(watchdog.File(root)), 0o755))
	check(os.MkdirAll(root.StateDir(), 0o755))
	check(watchdog.Save(root, sbd.File(h.Name)))
	check(watchdog.Enable(root, true))
	witnessCertificates().member.writeTo(root.QdeviceStore())
}

// installWitness installs the certificates of the qnetd server.
func installWitness(h *simhost.Host) {
	check(os.MkdirAll(h.Root().StateDir(), 0o755))
	witnessCertificates().server.writeTo(h.Root().QnetdStore())
}

// runWitness runs the qnetd server as "gpcsd qnetd" does without options, until the context of p ends.
func runWitness(p *simhost.Process, log *slog.Logger) error { return simhost.RunQnetd(p, log) }

// directory holds the content of files by their names.
type directory map[string][]byte

func readDirectory(dir string) directory {
	d, entries := directory{}, mustValue(fs.ReadDir(os.DirFS(dir), "."))
	for _, entry := range entries {
		d[entry.Name()] = mustValue(os.ReadFile(filepath.Join(dir, entry.Name())))
	}
	return d
}

func (d directory) writeTo(dir string) {
	check(os.MkdirAll(dir, 0o750))
	for name, content := range d {
		check(os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
}

type certificateStores struct{ server, member directory }

// witnessCertificates are shared by all clusters, because generating a key is slow. Call it first outside a bubble.
var witnessCertificates = sync.OnceValue(func() certificateStores {
	root := paths.Root(mustValue(os.MkdirTemp("", "certificates")))
	defer os.RemoveAll(string(root))
	now := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	store, member := certs.Store(root.QnetdStore()), certs.Node(root.QdeviceStore())
	check(store.Ensure(context.Background(), now))
	check(member.Init(mustValue(store.CA())))
	request := mustValue(os.ReadFile(mustValue(member.Request("lab"))))
	mustValue(member.Complete(mustValue(store.Sign(request, "lab", now))))
	return certificateStores{readDirectory(string(store)), readDirectory(string(member))}
})

func mustValue[T any](value T, err error) T {
	check(err)
	return value
}
