package watchdog

import (
	"os"

	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd/volume"
)

// Timeouts returns the SBD timeouts for these settings. With disks, it reads them from the header of the first disk
// that responds. If no disk responds, the timeouts are unknown.
func (s Settings) Timeouts(root paths.Root) fence.Timeouts {
	if len(s.Disks) == 0 {
		return fence.Timeouts{Watchdog: s.Timeout}
	}
	for _, path := range s.Disks {
		if h, err := volume.ReadHeader(root.Join(path)); err == nil {
			return fence.Timeouts{Disk: h.Timeouts}
		}
	}
	return fence.Timeouts{}
}

// LocalTimeouts returns the SBD timeouts of this node. They are zero if SBD is disabled or misconfigured.
func LocalTimeouts(root paths.Root) fence.Timeouts {
	s, err := Load(root)
	if err != nil || !s.Enabled {
		return fence.Timeouts{}
	}
	return s.Timeouts(root)
}

// WithLocalCorosync returns t with the timeouts from this node's corosync.conf, if that can be read.
func WithLocalCorosync(root paths.Root, t fence.Timeouts) fence.Timeouts {
	data, err := os.ReadFile(root.CorosyncConf())
	if err != nil {
		return t
	}
	c, err := conf.ParseCorosync(data)
	if err != nil {
		return t
	}
	return t.WithCorosync(c)
}
