package main

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/ctxtime"
)

const (
	busyProcessesPerNode = 2
	busyLoop             = "while :; do :; done"
	// diskWriter keeps a node's state disk busy with writes and flushes.
	diskWriter = "while dd if=/dev/zero of=" + disk + "/load bs=1M count=128 conv=fsync status=none; do :; done"
)

// soak loads a pair with busy processes and a disk writer on each node. The cluster must not react.
var soak = scenario{"soak", func(r *run) {
	r.requireNoChange("the load", func() {
		for _, node := range r.Nodes() {
			for range busyProcessesPerNode {
				r.startLoad(node, busyLoop)
			}
			r.startLoad(node, diskWriter)
		}
		r.note("load", r.soakTime.String())
		ctxtime.Sleep(r.ctx, r.soakTime)
	})
}}

// startLoad runs a script on a node until the end of the round. It is an error if the script ends earlier.
func (r *run) startLoad(node, script string) {
	cmd := r.Command(node, "sh", "-c", script)
	cmd.WaitDelay = time.Second
	if err := r.Start(node, cmd); err != nil {
		r.check(err)
		return
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	r.repairs = append(r.repairs, func() error {
		select {
		case err := <-exited:
			return errors.Join(errors.New("the load on "+node+" has ended early: "+script), err)
		default:
			return cmd.Process.Kill()
		}
	})
}

// putImageOnDisk makes UseStateImage use a file in /var/tmp instead of memory, so that a disk writer can delay flushes.
func (c *cluster) putImageOnDisk(host string) error {
	image, source := c.StateImagePath(host), filepath.Join(c.imageDir, host)
	if err := errors.Join(os.Mkdir(source, 0o700), os.Mkdir(filepath.Dir(image), 0o700)); err != nil {
		return err
	}
	if err := unix.Mount(source, filepath.Dir(image), "", unix.MS_BIND, ""); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(image, nil, 0o600), os.Truncate(image, diskBytes))
}
