package main

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"gpcs/internal/fence/sbd"
	"gpcs/internal/sandbox"
	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
	"gpcs/test/testutil/testbin"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == serveDiskArg {
		main()
		return
	}
	os.Exit(m.Run())
}

// expectIssue repeats a round until the history shows a known issue. The round depends on timing, so it gets several attempts.
func expectIssue(t *testing.T, setupName, faultNames string, round func(*run, []fault) error, shows func(*run) bool) {
	tier.Full(t)
	_, nftErr := exec.LookPath("nft")
	if _, fuseErr := os.Stat("/dev/fuse"); nftErr != nil || fuseErr != nil || os.Getuid() != 0 || sandbox.CheckStateImages() != nil {
		t.Skip("NOT RUN: needs root, nft, FUSE, loop devices and mkfs.ext4")
	}
	selected, err := selectSetups(setupName, 3)
	o := options{pace: 500 * time.Millisecond, only: faultNames, binDir: t.TempDir(), outDir: t.TempDir()}
	if err = errors.Join(err, testbin.Install(o.binDir)); err != nil {
		t.Fatal(err)
	}
	hasOccurred := false
	o.script = func(r *run) error {
		for attempt := 0; attempt < 4 && !hasOccurred; attempt++ {
			if err := errors.Join(round(r, r.planner.all.faults), r.endRound()); err != nil {
				return err
			}
			hasOccurred = shows(r)
		}
		return nil
	}
	if err := runSetup(t.Context(), selected[0], o); !hasOccurred {
		t.Errorf("the issue did not occur (error: %v); if it is fixed, remove it from docs/reference/known-issues.md", err)
	}
}

func hasEventSince(r *run, kind oracle.Kind, since time.Duration) bool {
	return slices.ContainsFunc(r.Events(), func(e history.Event) bool { return e.Kind == kind && e.At > since })
}

// The node rejoins between the writing and the reading of its reset message. When it is lost again, the DC abandons the fencing.
func TestKnownIssue_DiskFencingIsRepeatedAfterRejoin(t *testing.T) {
	var resetBy time.Duration
	expectIssue(t, "disk", "stop-daemon", func(r *run, faults []fault) error {
		i, ok := r.inject(faults[0], []string{"node2"})
		if !ok {
			return errors.New("cannot stop the daemon")
		}
		wait.Holds(recoveryTimeout, sampleInterval, func() bool { return hasEventSince(r, oracle.Fence, i.began) })
		err := withoutMessages(r, func() error {
			return errors.Join(r.healAll([]injection{i}), wait.Poll(recoveryTimeout, pollInterval, r.checkMembership))
		})
		resetBy = r.Now() + 2*time.Second
		time.Sleep(2 * time.Second)
		return err
	}, func(r *run) bool { return hasEventSince(r, oracle.Fence, resetBy) })
}

// withoutMessages hides the messages on the SBD disk during a call. That widens the second for which a message can stay unread.
func withoutMessages(r *run, call func() error) error {
	const sectorSize = 512
	disk, err := os.OpenFile(r.sharedPath(sbdDiskFile), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer disk.Close()
	messages := make([][sectorSize]byte, r.setup.nodes)
	for slot := range messages {
		_, readErr := disk.ReadAt(messages[slot][:], sbd.MailSector(slot)*sectorSize)
		_, writeErr := disk.WriteAt(make([]byte, sectorSize), sbd.MailSector(slot)*sectorSize)
		err = errors.Join(err, readErr, writeErr)
	}
	err = errors.Join(err, call())
	for slot := range messages {
		_, writeErr := disk.WriteAt(messages[slot][:], sbd.MailSector(slot)*sectorSize)
		err = errors.Join(err, writeErr)
	}
	return err
}
