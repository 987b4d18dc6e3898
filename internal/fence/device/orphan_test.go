package device

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/fence"
	"gpcs/test/testutil/filetest"
)

func TestRunner_KillOrphansStopsAgentOfEarlierDaemon(t *testing.T) {
	earlier, dir := newFakeRunner(t)
	touch(t, dir, "hold")
	o := job(nil)
	o.Retries = 1
	replied := make(chan fence.Reply)
	go func() { replied <- earlier.Fence(t.Context(), o) }()
	for agentActions(t, dir) == "" {
		select {
		case reply := <-replied:
			t.Fatalf("Fence() = %+v before the agent ran", reply)
		case <-time.After(minPollInterval):
		}
	}

	New(earlier.root, nil).KillOrphans()

	if err := os.Remove(filepath.Join(dir, "hold")); err != nil {
		t.Fatal(err)
	}
	reply := <-replied
	if _, err := os.Stat(filepath.Join(dir, "on")); reply.OK || err != nil {
		t.Errorf("Fence() = %+v and Stat(on) = %v, want a failure and a machine that is still on", reply, err)
	}
}

func TestRunner_KillOrphansSparesProcessWithReusedPID(t *testing.T) {
	r, _ := newFakeRunner(t)
	other := exec.Command("sleep", "60")
	other.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = other.Process.Kill(), other.Wait() }()
	record := filepath.Join(r.agentDir(), strconv.Itoa(other.Process.Pid))
	if err := errors.Join(os.MkdirAll(r.agentDir(), 0o700), os.WriteFile(record, []byte("1"), 0o600)); err != nil {
		t.Fatal(err)
	}
	r.KillOrphans()
	if got := New("", nil).sessionProcesses(other.Process.Pid); len(got) != 1 {
		t.Errorf("sessionProcesses() = %v, want the unrelated process", got)
	}
}

func TestRunner_KillOrphansRemembersRecentTargets(t *testing.T) {
	r := newBareRunner(t)
	now := time.Now().Unix()
	for name, text := range map[string]string{
		"a": fmt.Sprint("1\nn1\n", now), "b": fmt.Sprint("1\nn1\n", now), "c": fmt.Sprint("1\nn2\n", now-3600), "d": fmt.Sprint("1\n\n", now),
	} {
		filetest.Write(t, filepath.Join(r.agentDir(), name), text, 0o600) // these names are not the ID of any session
	}
	for _, want := range [][]string{{"n1", "n2"}, {"n1"}} {
		if got := r.KillOrphans(); !slices.Equal(got, want) {
			t.Errorf("KillOrphans() = %q, want %q", got, want)
		}
	}
	if left, _ := os.ReadDir(r.agentDir()); len(left) != 2 {
		t.Errorf("remaining records = %v, want a and b", left)
	}
}
