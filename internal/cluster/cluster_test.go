package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cluster/lostchanges"
	"gpcs/test/testutil/wait"
)

// noLeaks checks for leaked goroutines at the end of the test. Call it before newLab, so that the check runs after the
// lab's cleanup.
func noLeaks(t *testing.T) {
	ignore := goleak.IgnoreCurrent()
	// A memberlist probe exits by itself some time after Shutdown.
	probe := goleak.IgnoreTopFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode")
	t.Cleanup(func() { goleak.VerifyNone(t, ignore, probe) })
}

// A cluster forms, accepts changes on every node, loses its DC, and is partitioned and healed. At the end, all nodes
// have the same CIB.
func TestCluster_SurvivesFailoverAndPartition(t *testing.T) {
	noLeaks(t)
	l := newLab(t, 3, 1)
	l.form(1, 2, 3)
	dc := l.nodes[1].State().DC
	first := l.nodes[1].State().View.Since
	for id := range uint32(3) {
		l.submit(id+1, fmt.Sprintf("first%d", id+1))
	}
	l.awaitDocument(2, "first1", "first2", "first3")
	l.await(3, "the roster", func(s State) bool { return s.Members[0].Seen && s.Members[1].Seen })

	t.Log("the DC's machine dies")
	begin := time.Now()
	l.setCut(dc, true)
	l.nodes[dc].stop()
	var left []uint32
	for id := range l.nodes {
		if id != dc {
			left = append(left, id)
		}
	}
	low, high := min(left[0], left[1]), max(left[0], left[1])
	s := l.await(high, "a view without the DC", members(low, high))
	t.Logf("new view %v after the death, token is %v", time.Since(begin).Round(time.Millisecond), labToken)
	if !s.Quorate() || len(s.Absent) != 1 || s.Absent[dc].LastHeard.IsZero() || s.Absent[dc].Left {
		t.Errorf("after the DC failed: state = %+v, want quorum and the DC as the only lost node", s)
	}
	l.submit(high, "second")

	t.Log("the former DC returns")
	l.setCut(dc, false)
	l.start(dc)
	l.await(dc, "all back", members(1, 2, 3))
	l.awaitDocument(dc, "first1", "second")
	// The returning node learns from the other nodes that their membership was not interrupted.
	if now := l.nodes[dc].State().View.Since; now[low] != first[low] || now[high] != first[high] || now[dc] == first[dc] {
		t.Errorf("Since = %v, initially %v, want a change only for node %d", now, first, dc)
	}

	t.Log("a member is isolated")
	l.setCut(high, true)
	l.await(high, "isolation", func(s State) bool { return s.Isolated })
	l.await(low, "a view without it", func(s State) bool { return s.Open && len(s.View.Members) == 2 })
	l.submit(low, "third")
	l.submit(high, "lost") // a view without quorum accepts changes, but they are discarded later
	l.setCut(high, false)
	for id := range uint32(3) {
		l.await(id+1, "all healed", members(1, 2, 3))
	}
	l.awaitDocument(high, "first1", "second", "third")
	var digest string
	for id := range uint32(3) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		doc, err := l.nodes[id+1].Read(ctx)
		cancel()
		must(t, err)
		if digest == "" {
			digest = doc.Digest()
		}
		if doc.Digest() != digest || strings.Contains(string(doc.Bytes()), `"lost"`) {
			t.Errorf("node %d reads a CIB that differs or contains the lost change:\n%s", id+1, doc.Bytes())
		}
	}
	l.checkLost(high, "lost")
}

// Read on any node returns every change that was acknowledged before. Document may be out of date, but works without
// other nodes.
func TestRead_SeesAcknowledgedChanges(t *testing.T) {
	l := newLab(t, 3, 1)
	l.form(1, 2, 3)
	read := func(id uint32, within time.Duration) (string, error) {
		ctx, cancel := context.WithTimeout(context.Background(), within)
		defer cancel()
		doc, err := l.nodes[id].Read(ctx)
		if err != nil {
			return "", err
		}
		return string(doc.Bytes()), nil
	}
	for i := range uint32(12) {
		id := fmt.Sprintf("change%d", i)
		l.submit(i%3+1, id)
		text, err := read((i+1)%3+1, 30*time.Second)
		must(t, err)
		if !strings.Contains(text, `"`+id+`"`) {
			t.Fatalf("Read() on node %d lacks %s, which was acknowledged on node %d:\n%s", (i+1)%3+1, id, i%3+1, text)
		}
	}
	first := l.nodes[1].State()
	dc := first.DC
	cut := dc%3 + 1
	l.setCut(cut, true)
	l.await(cut, "isolation", func(s State) bool { return s.Isolated })
	l.await(dc, "a view without it", func(s State) bool { return s.Open && len(s.View.Members) == 2 })
	l.submit(dc, "later")
	if own := string(l.nodes[cut].Document().Bytes()); !strings.Contains(own, `"change11"`) || strings.Contains(own, `"later"`) {
		t.Errorf("Document() on the isolated node = %s, want change11 but not later", own)
	}
	l.setCut(cut, false)
	// Wait for a new view. While the node is alone, Read returns its own copy.
	l.await(cut, "being back", func(s State) bool { return members(1, 2, 3)(s) && s.View.String() != first.View.String() })
	if text, err := read(cut, 30*time.Second); err != nil || !strings.Contains(text, `"later"`) {
		t.Errorf("Read() after rejoining returned error %v, want a CIB with the later change:\n%s", err, text)
	}
}

// checkLost checks that a node has saved the change that it made while it was isolated.
func (l *lab) checkLost(id uint32, change string) {
	l.t.Helper()
	root := paths.Root(l.nodes[id].dir)
	var names []string
	// The files are written asynchronously, and no event reports that.
	wait.NoError(l.t, func() (err error) {
		names, err = lostchanges.Names(root)
		must(l.t, err)
		if len(names) != 1 {
			return fmt.Errorf("saved lost changes = %v, want exactly one", names)
		}
		return nil
	})
	kept, err := lostchanges.Load(root, names[0])
	must(l.t, err)
	if len(kept.Patches) != 1 || !strings.Contains(string(cib.Print(kept.Patches[0])), `"`+change+`"`) {
		l.t.Errorf("saved changes = %+v, want one patch with %q", kept, change)
	}
}

// A daemon that is killed and restarted within the grace time is never declared lost. A single view change replaces its
// incarnation.
func TestCluster_DaemonRestartWithinGraceTime(t *testing.T) {
	l := newLab(t, 3, 1)
	l.form(1, 2, 3)
	changes, end := l.nodes[1].Watch()
	defer end()
	before := (<-changes).Members
	l.nodes[2].stop()
	time.Sleep(labToken + labToken/2) // longer than the token timeout, but within the grace time
	l.start(2)
	l.await(2, "being back", members(1, 2, 3))
	deadline := time.After(30 * time.Second)
	for {
		var s State
		select {
		case s = <-changes:
		case <-deadline:
			t.Fatal("timed out waiting for the new incarnation of node 2")
		}
		if len(s.View.Members) != 3 || len(s.Absent) != 0 {
			t.Fatalf("node 2 was declared lost: %s, absent=%v", s.View, s.Absent)
		}
		if !s.Open || s.Members[1].Incarnation == before[1].Incarnation {
			continue
		}
		if s.Members[1].Since == before[1].Since || s.Members[2].Since != before[2].Since {
			t.Errorf("members = %+v, before %+v, want a new Since only for node 2", s.Members, before)
		}
		return
	}
}

// Messages between daemons arrive in order, and a node that leaves cleanly is removed at once.
func TestCluster_SendAndLeave(t *testing.T) {
	l := newLab(t, 2, 1)
	l.form(1, 2)
	for i := range 50 {
		must(t, l.nodes[1].Send(t.Context(), 2, "op", fmt.Append(nil, i)))
	}
	for i := range 50 {
		if got, want := <-l.nodes[2].got, fmt.Sprintf("1 op %d", i); got != want {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	must(t, l.nodes[2].Leave(t.Context()))
	s := l.await(1, "the view without it", members(1))
	if !s.Quorate() || len(s.Absent) != 1 || !slices.Collect(maps.Values(s.Absent))[0].Left {
		t.Errorf("after Leave(): state = %+v, want quorum and one node that left cleanly", s)
	}
	if err := l.nodes[1].Send(t.Context(), 2, "op", nil); err == nil {
		t.Log("Send() to the node that left succeeded") // allowed, because the disconnect may not be detected yet
	}
}

// A full disk on one of two nodes does not block changes. If both disks are full, the client learns that its change is
// not durable, and the next change is refused before it is applied.
func TestSubmit_ReportsFullDisk(t *testing.T) {
	l := newLab(t, 2, 1)
	l.form(1, 2)
	fill := func(id uint32) {
		l.nodes[id].store.mu.Lock()
		defer l.nodes[id].store.mu.Unlock()
		l.nodes[id].store.err = syscall.ENOSPC
	}
	fill(2)
	l.submit(1, "one")
	l.await(2, "the disk warning", func(s State) bool { return len(s.Warnings) == 1 })
	fill(1)
	_, err := l.nodes[1].Submit(t.Context(), create("two"))
	if err == nil || !strings.Contains(err.Error(), "node1") || !strings.Contains(err.Error(), "no space left") {
		t.Errorf("second Submit() = %v, want an error about the full disk of node1", err)
	}
	_, err = l.nodes[1].Submit(t.Context(), create("three"))
	if err == nil || !strings.Contains(err.Error(), "was refused") {
		t.Errorf("third Submit() = %v, want it to be refused", err)
	}
}

// Each of two links fails in turn without causing a view change.
func TestCluster_SurvivesLossOfEitherLink(t *testing.T) {
	l := newLab(t, 2, 2)
	l.form(1, 2)
	before := l.nodes[1].State().View.Ballot
	for link := range 2 {
		l.setDown(link, true)
		awaitLink(t, l.nodes[1].Cluster, link, false)
		l.submit(2, fmt.Sprintf("without%d", link))
		must(t, l.nodes[2].Send(t.Context(), 1, "op", fmt.Append(nil, link)))
		if got, want := <-l.nodes[1].got, fmt.Sprintf("2 op %d", link); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		l.setDown(link, false)
		awaitLink(t, l.nodes[1].Cluster, link, true)
	}
	if s := l.nodes[1].State(); !s.Open || s.View.Ballot != before {
		t.Errorf("the view changed from %s to %s", before, s.View)
	}
}

// awaitLink polls until a link is up or down. A change of a link's status causes no event.
func awaitLink(t *testing.T, c *Cluster, link int, up bool) {
	t.Helper()
	wait.Until(t, fmt.Sprintf("link %d to become up=%v", link, up), func() bool { return c.State().Links[link].Up == up })
}

// A node that has not joined a view must not report the DC and the quorum that were saved with its CIB.
func TestClearStatus_RemovesDCAndQuorum(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib epoch="3" num_updates="0" admin_epoch="0" dc-uuid="2" have-quorum="1"><configuration/><status/></cib>`))
	must(t, err)
	clearStatus(doc, false)
	if dc, quorate := cib.DCNodeID(doc), cib.HasQuorum(doc); dc != "" || quorate {
		t.Errorf("DC = %q, quorum = %t, want none", dc, quorate)
	}
}

func TestClearStatus_HaltsRollingRebootUnlessResumed(t *testing.T) {
	for isResumed, want := range map[bool]rebootjob.State{false: rebootjob.Halted, true: rebootjob.Running} {
		doc, err := cib.Parse([]byte(`<cib epoch="3" num_updates="0" admin_epoch="0"><configuration/><status/></cib>`))
		must(t, err)
		rebootjob.Write(doc, &rebootjob.Job{ID: "job", State: rebootjob.Running, Timeout: time.Minute})
		if clearStatus(doc, isResumed); rebootjob.Read(doc).State != want {
			t.Errorf("after clearStatus(doc, %t), the job is %s, want %s", isResumed, rebootjob.Read(doc).State, want)
		}
	}
}

// Heartbeats come from their own thread. They must stop if the event loop hangs, or a hung DC would never be replaced.
func TestCluster_ReplacesDCWhoseLoopHangs(t *testing.T) {
	noLeaks(t)
	l := newLab(t, 3, 1)
	l.form(1, 2, 3)
	dc := l.await(1, "a DC", members(1, 2, 3)).DC
	others := slices.DeleteFunc([]uint32{1, 2, 3}, func(id uint32) bool { return id == dc })

	hang, resume := context.WithCancel(t.Context())
	defer resume()
	l.nodes[dc].inbox.Put(func() { <-hang.Done() })
	s := l.await(others[0], "a view without the hung DC", members(others...))
	if silent := time.Since(s.Absent[dc].LastHeard); silent < labToken/2 {
		t.Errorf("the hung DC sent a heartbeat %v ago, want none since it hung", silent)
	}
	l.submit(others[0], "during")

	resume()
	l.await(dc, "all back", members(1, 2, 3))
	l.awaitDocument(dc, "during")
}
