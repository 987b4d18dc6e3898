package main

import (
	"errors"
	"time"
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
	heal := func() error {
		var errs []error
		for _, n := range victims {
			errs = append(errs, r.cluster.FreeDisk(n.name))
		}
		return errors.Join(errs...)
	}
	for _, n := range victims {
		if err := r.cluster.FillDisk(n.name); err != nil {
			return nil, errors.Join(err, heal())
		}
	}
	return heal, nil
}
