package main

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// slowDisks delays each flush of the victims' disks. An fsync on ext4 needs two flushes, so it takes 0.3 to 0.7 s.
func slowDisks(r *run, victims []*node) (healFunc, error) {
	setLatency := func(d time.Duration) error {
		var errs []error
		for _, n := range victims {
			errs = append(errs, n.disk.setFlushLatency(d))
		}
		return errors.Join(errs...)
	}
	latency := 150*time.Millisecond + r.randomDuration(200*time.Millisecond)
	return func() error { return setLatency(0) }, setLatency(latency)
}

func fillDisks(r *run, victims []*node) (healFunc, error) {
	filler := func(n *node) string { return filepath.Join(r.cluster.StatePath(n.name), "filler") }
	heal := func() error {
		var errs []error
		for _, n := range victims {
			errs = append(errs, os.RemoveAll(filler(n)))
		}
		return errors.Join(errs...)
	}
	for _, n := range victims {
		if err := fill(filler(n)); err != nil {
			return nil, errors.Join(err, heal())
		}
	}
	return heal, nil
}

// fill appends to a file until its file system is full.
func fill(name string) error {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	for size := 1 << 20; size > 0; {
		if _, err := f.Write(make([]byte, size)); errors.Is(err, unix.ENOSPC) {
			size /= 2
		} else if err != nil {
			return err
		}
	}
	return nil
}
