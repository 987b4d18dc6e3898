package daemons

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
	"gpcs/test/internal/simhost"
)

func TestSimulation_CannotOpenRealSockets(t *testing.T) {
	if os.Getenv("SIMHOST_TRAP") != "" {
		t.Skip("the attempt would crash the process")
	}
	simhost.NewWorld(t.TempDir())
	for _, family := range []int{syscall.AF_INET, syscall.AF_UNIX, syscall.AF_NETLINK} {
		if _, err := syscall.Socket(family, syscall.SOCK_DGRAM, 0); !errors.Is(err, syscall.EPERM) {
			t.Errorf("Socket(%d) = %v, want EPERM", family, err)
		}
	}
}

func TestRemoteCommands_StopStartAndReboot(t *testing.T) {
	runRig(t, true, func(r *rig) {
		authenticateHosts(r.a, r.b)
		for _, line := range []string{"cluster sync", "cluster disable --all", "cluster enable --all", "cluster stop --all",
			"cluster start --all --wait=60", "cluster stop node1", "cluster start node1 --wait=60", "status wait 60",
			"quorum device status", "quorum device update model algorithm=ffsplit", "doctor"} {
			r.pcs(r.b, line)
		}
		const continuesInBackground = 2
		r.pcsWithStatus(r.b, "cluster reboot --rolling --yes", continuesInBackground)
		time.Sleep(2 * time.Minute)
		for _, h := range []*simhost.Host{r.a, r.b} {
			if got := string(mustValue(os.ReadFile(h.Root().Join(paths.BootID)))); got != h.Name+"-boot-2\n" {
				t.Errorf("boot ID after a rolling reboot = %q, want the second boot", got)
			}
		}
		r.expectSteady(r.a)
		r.pcs(r.b, "stonith fence node1")
		if r.a.IsOn() {
			t.Error("node1 is on after 'pcs stonith fence', want it off")
		}
	})
}

func TestRemoteCommands_AddAndRemoveNode(t *testing.T) {
	runRig(t, false, func(r *rig) {
		r.startDaemon(r.witness)
		authenticateHosts(r.a, r.b, r.witness)
		r.pcs(r.a, "cluster node add witness --start --enable --wait=60")
		if got := r.pcs(r.a, "status"); !strings.Contains(got, "Online: [ node1 node2 witness ]") {
			t.Errorf("pcs status = %s, want three nodes online", got)
		}
		r.pcs(r.a, "cluster node remove witness")
		r.expectSteady(r.a)
	})
}

func TestRemoteCommands_AddAndRemoveQuorumDevice(t *testing.T) {
	runRig(t, false, func(r *rig) {
		installWitness(r.witness)
		r.startWitness()
		r.startDaemon(r.witness)
		authenticateHosts(r.a, r.b, r.witness)
		r.pcs(r.a, "quorum device add model net host=witness algorithm=ffsplit")
		r.expectSteady(r.a)
		if got := r.pcs(r.witness, "qdevice status net"); strings.Count(got, "Node ID") != 2 {
			t.Errorf("pcs qdevice status = %s, want two clients", got)
		}
		r.pcs(r.a, "quorum device remove")
		r.expectSteady(r.a)
	})
}

// The files of installProtectedMember and witnessQuorum must be those that the command writes.
func TestRemoteCommands_Protect(t *testing.T) {
	runRig(t, false, func(r *rig) {
		installWitness(r.witness)
		r.startDaemon(r.witness)
		authenticateHosts(r.a, r.b, r.witness)
		r.pcs(r.a, "cluster protect --witness witness --yes")

		model := r.addHost("node1")
		installProtectedMember(model, rigTolerance)
		read := func(name string) string { return string(mustValue(os.ReadFile(name))) }
		if got, want := read(watchdog.File(r.a.Root())), read(watchdog.File(model.Root())); got != want {
			t.Errorf("SBD configuration = %s, want %s", got, want)
		}
		formatted := func(text string) string { return string(mustValue(conf.ParseCorosync([]byte(text))).Bytes()) }
		if got, want := read(r.a.Root().CorosyncConf()), formatted(witnessQuorum); !strings.Contains(got, want) {
			t.Errorf("corosync.conf = %s, want it to contain %s", got, want)
		}
		if got := r.pcs(r.a, "property config"); !strings.Contains(got, "watchdog-timeout="+protectedWatchdogWait.String()) {
			t.Errorf("pcs property config = %s, want a wait of %v", got, protectedWatchdogWait)
		}

		r.world.Quietly(r.witness.PowerOff)
		r.boot(r.witness) // its gpcsd starts the qnetd server
		r.expectSteady(r.a)
		r.isolate(r.a)
		r.expectReset(r.a, time.Now(), earliestReset, latestReset)
		r.awaitHolder(r.b)
	})
}
