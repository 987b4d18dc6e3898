package cluster

import (
	"errors"
	"slices"
	"testing"
	"time"
)

func TestGoWrite_SuccessorWaitsForAbandonedWriter(t *testing.T) {
	dir, release := t.TempDir(), make(chan struct{})
	var order []int
	goWrite(dir, func() error {
		<-release
		order = append(order, 1)
		return nil
	})
	second := goWrite(dir, func() error {
		order = append(order, 2)
		return nil
	})
	if err := awaitWrite(second, time.Millisecond); !errors.Is(err, errDiskTimeout) {
		t.Fatalf("awaitWrite() behind a hung writer = %v, want %v", err, errDiskTimeout)
	}
	close(release)
	if err := <-second; err != nil || !slices.Equal(order, []int{1, 2}) {
		t.Errorf("writers ran in order %v with error %v, want [1 2] and nil", order, err)
	}
}
