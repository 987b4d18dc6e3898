package e2e

import (
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

var groupFaults = flag.Int("group-faults", 5, "number of partitions, pauses and gpcsd restarts in the CPG test")

// cpgClient is a program that uses libcpg. It joins a group, sends a number every 20 ms and prints what it receives,
// until /tmp/quiet exists.
const cpgClient = `
import ctypes as c, os, select, time
lib = c.CDLL("libcpg.so.4")
class Name(c.Structure): _fields_ = [("length", c.c_uint32), ("value", c.c_char * 128)]
class Address(c.Structure): _fields_ = [("node", c.c_uint32), ("pid", c.c_uint32), ("reason", c.c_uint32)]
class Vector(c.Structure): _fields_ = [("base", c.c_char_p), ("length", c.c_size_t)]
Deliver = c.CFUNCTYPE(None, c.c_uint64, c.POINTER(Name), c.c_uint32, c.c_uint32, c.c_void_p, c.c_size_t)
List = c.POINTER(Address)
Change = c.CFUNCTYPE(None, c.c_uint64, c.POINTER(Name), List, c.c_size_t, List, c.c_size_t, List, c.c_size_t)
def nodes(list, n): return " ".join(str(list[i].node) for i in range(n))
def deliver(handle, group, node, pid, data, length): print("message", node, c.string_at(data, length).decode(), flush=True)
def change(handle, group, members, n, left, l, joined, j): print("members", nodes(members, n), flush=True)
class Ring(c.Structure): _fields_ = [("node", c.c_uint32), ("number", c.c_uint64)]
View = c.CFUNCTYPE(None, c.c_uint64, Ring, c.c_uint32, c.POINTER(c.c_uint32))
class Model(c.Structure): _fields_ = [("model", c.c_int), ("deliver", Deliver), ("change", Change), ("view", View), ("flags", c.c_uint)]
def view(handle, ring, n, list): print("view", ring.node, ring.number, flush=True)
model, handle, group, socket = Model(1, Deliver(deliver), Change(change), View(view), 1), c.c_uint64(), Name(8, b"talks\\\x00\xc3"), c.c_int()
assert lib.cpg_model_initialize(c.byref(handle), 1, c.byref(model), None) == 1
assert lib.cpg_join(handle, c.byref(group)) == 1
lib.cpg_fd_get(handle, c.byref(socket))
sent, due = 0, time.time()
while True:
    if select.select([socket.value], [], [], 0.01)[0] and lib.cpg_dispatch(handle, 1) != 1: raise SystemExit("the connection ended")
    if time.time() < due: continue
    if os.path.exists("/tmp/quiet"):
        if time.time() > due + 3: break
        continue
    text = str(sent + 1).encode()
    if lib.cpg_mcast_joined(handle, 2, c.byref(Vector(text, len(text))), 1) == 1: sent += 1
    due = time.time() + 0.02
print("end", sent, flush=True)
`

// cpgLog is the parsed output of cpgClient: the messages that it received in each view, and the number that it sent.
type cpgLog struct {
	views    []string
	received map[string][]string
	sent     int
}

func parseCPGLog(text string) cpgLog {
	h := cpgLog{received: map[string][]string{}}
	for line := range strings.Lines(text) {
		kind, what, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch kind {
		case "view":
			if !slices.Contains(h.views, what) { // a process that joins is notified of the view twice
				h.views = append(h.views, what)
			}
		case "message":
			view := h.views[len(h.views)-1]
			h.received[view] = append(h.received[view], what)
		case "end":
			_, _ = fmt.Sscan(what, &h.sent)
		}
	}
	return h
}

// checkSameOrder compares the messages that two clients received in their common views. One list must be a prefix of
// the other. The lists must be equal if both clients moved on to the same view.
func checkSameOrder(a, b cpgLog) error {
	for i, view := range a.views {
		j := slices.Index(b.views, view)
		if j < 0 || i == 0 || j == 0 { // a joining process misses the earlier messages of its first view
			continue
		}
		x, y := a.received[view], b.received[view]
		both := min(len(x), len(y))
		together := i+1 < len(a.views) && j+1 < len(b.views) && a.views[i+1] == b.views[j+1]
		if !slices.Equal(x[:both], y[:both]) || together && len(x) != len(y) {
			return fmt.Errorf("in view %s one client received %q and the other %q", view, x, y)
		}
	}
	return nil
}

// libcpg clients on three nodes exchange messages during partitions, pauses and gpcsd restarts. Each client receives
// all of its own messages, and all members of a view receive the same messages in it.
func TestCPG_OrderSurvivesFaults(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	c := newCluster(t, 3)
	names := []string{"node1", "node2", "node3"}
	for _, n := range names {
		must(t, c, n, "mount", "--rbind", "/dev", filepath.Join(root, "dev"))
		install(t, c, n, filepath.Join(root, "root/cpg_client.py"), cpgClient)
		sh(t, c, n, "mount --bind /tmp "+root+"/tmp; chroot "+root+
			" python3 /root/cpg_client.py >/tmp/received 2>&1 </dev/null & until grep -q members /tmp/received; do sleep 0.1; done")
	}
	for _, call := range []string{"corosync-cpgtool", "corosync-cpgtool -n", "corosync-cpgtool -d ,", "corosync-cpgtool -e"} {
		if ours, theirs := sh(t, c, "node2", call), sh(t, c, "node2", "chroot "+root+" "+call); ours != theirs || !strings.Contains(ours, "talks") {
			t.Errorf("%s shows\n%q\nand Debian's program\n%q", call, ours, theirs)
		}
	}
	random := newRandom(t)
	for i := range *groupFaults {
		victim, fault, repair := names[random.IntN(3)], func(node string) error { _, err := c.Cut(node); return err }, c.Heal
		what := "isolated"
		switch random.IntN(3) {
		case 0:
			what, fault, repair = "paused", c.Pause, c.Resume
		case 1:
			what, repair = "restarting gpcsd", func(string) error { return nil }
			fault = func(node string) error { restartDaemon(t, c, node); return nil }
		}
		t.Logf("%d: %s is %s", i+1, victim, what)
		if err := fault(victim); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Duration(random.IntN(2500)) * time.Millisecond) // may be shorter or longer than the token timeout
		if err := repair(victim); err != nil {
			t.Fatal(err)
		}
		if random.IntN(2) == 0 {
			time.Sleep(time.Duration(random.IntN(2000)) * time.Millisecond)
		}
	}
	eventually(t, func() error {
		for _, n := range names {
			if text := sh(t, c, n, "grep members /tmp/received | tail -1"); strings.TrimSpace(text) != "members 1 2 3" {
				return errors.New(n + " sees " + text)
			}
		}
		return nil
	})
	for _, n := range names {
		sh(t, c, n, "touch /tmp/quiet")
	}
	var all []cpgLog
	for i, n := range names {
		h := parseCPGLog(sh(t, c, n, "until grep -q -e ^end -e ended /tmp/received; do sleep 0.1; done; cat /tmp/received"))
		own := 0
		for _, view := range h.views {
			for _, what := range h.received[view] {
				var node, number int
				if _, err := fmt.Sscan(what, &node, &number); err != nil {
					t.Fatal(err)
				}
				if node != i+1 {
					continue
				}
				if own++; number != own {
					t.Fatalf("%s received its own message %d, want %d", n, number, own)
				}
			}
		}
		if h.sent < 10 || own != h.sent {
			t.Errorf("%s sent %d messages and received %d of them; want all, and at least 10", n, h.sent, own)
		}
		for _, other := range all {
			if err := checkSameOrder(h, other); err != nil {
				t.Error(err)
			}
		}
		all = append(all, h)
	}
}
