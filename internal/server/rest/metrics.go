package rest

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/auth"
	"gpcs/internal/base/launch"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/status/metrics"
)

// getMetrics serves the Prometheus metrics. A stopped cluster is not an error, and is reported in the metrics.
func (s *Server) getMetrics(w http.ResponseWriter, r *http.Request, user auth.User) error {
	state, doc, err := s.ReadableState(r.Context(), user)
	if err != nil {
		return err
	}
	facts := metrics.Facts{State: state, Doc: doc, Now: s.Now(), Process: s.processMetrics(), Clock: s.Now}
	if leaf := s.Certificate.Load().Leaf; leaf != nil {
		facts.CertificateExpiry = leaf.NotAfter
	}
	if doc != nil {
		facts.Secrets = s.Secrets(r.Context(), doc)
	}
	facts.DRBD, facts.SplitBrains = s.drbdStatus(r.Context())
	facts.SBD = s.sbdDisks()
	s.addBackgroundFacts(r.Context(), user, &facts)
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	_, _ = w.Write(metrics.Print(metrics.Families(facts))) // the client may have disconnected
	return nil
}

// processMetrics returns the resource usage of this process. Values that cannot be read are zero.
func (s *Server) processMetrics() metrics.Process {
	p := metrics.Process{StartedSeconds: float64(s.started.UnixMilli()) / 1000}
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) == nil {
		p.CPUSeconds = time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
	}
	if data, err := os.ReadFile("/proc/self/statm"); err == nil {
		if fields := strings.Fields(string(data)); len(fields) > 1 {
			pages, _ := strconv.ParseFloat(fields[1], 64) // an invalid number yields 0
			p.ResidentBytes = pages * float64(os.Getpagesize())
		}
	}
	if files, err := os.ReadDir("/proc/self/fd"); err == nil {
		p.OpenFiles = float64(len(files))
	}
	return p
}

// drbdTimeout is the timeout for drbdsetup, which only queries the kernel.
const drbdTimeout = 2 * time.Second

// drbdStatus returns the output of "drbdsetup status --json" and the names of the split-brain marker files. state is
// nil if DRBD is not installed, and empty if drbdsetup fails.
func (s *Server) drbdStatus(ctx context.Context) (state []byte, splitBrains []string) {
	program := s.Root.Join("/usr/sbin/drbdsetup")
	if _, err := os.Stat(program); err != nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, drbdTimeout)
	defer cancel()
	state, err := launch.Command(program, "status", "--json").Output(ctx)
	if err != nil {
		s.Log.Warn("failed to get DRBD status for metrics", "err", err)
		return []byte{}, nil
	}
	files, _ := filepath.Glob(s.Root.Join("/run/drbd/splitbrain/" + metrics.SplitBrainPrefix + "*")) // the pattern is well formed
	for _, f := range files {
		splitBrains = append(splitBrains, filepath.Base(f))
	}
	return state, splitBrains
}

// sbdDisks reads the headers of the SBD disks. It reads them concurrently, because a disk may be unresponsive.
func (s *Server) sbdDisks() []metrics.SBDDisk {
	settings, _ := watchdog.Load(s.Root) // invalid settings are reported when the cluster fails to start
	list := make([]metrics.SBDDisk, len(settings.Disks))
	var reading sync.WaitGroup
	for i, path := range settings.Disks {
		reading.Go(func() {
			list[i].Path = path
			if h, err := volume.ReadHeader(s.Root.Join(path)); err == nil {
				list[i].Header = &h
			}
		})
	}
	reading.Wait()
	return list
}

// ServePublicMetrics serves all metrics without authentication. Call it only if the administrator has enabled the
// public metrics port.
func (s *Server) ServePublicMetrics(w http.ResponseWriter, r *http.Request) {
	s.native(s.getMetrics)(w, r, auth.User{Name: auth.Superuser})
}
