package member

// IsReliable reports whether this node resets itself whenever it is partitioned.
func (f *Service) IsReliable() bool { return f.reliableTimeout() > 0 }

// IsInherited reports whether an earlier daemon has armed the watchdog, and the other nodes may still rely on it.
func (f *Service) IsInherited() bool { return f.Enabled() && f.session.Load().Inherited() }

// ChecksRelease is selffence.Session.ChecksRelease. It returns false without SBD.
func (f *Service) ChecksRelease() bool { return f.Enabled() && f.session.Load().ChecksRelease() }

// SetMustRelease is selffence.Session.SetMustRelease. It does nothing without SBD.
func (f *Service) SetMustRelease(mustRelease bool) {
	if f.Enabled() {
		f.session.Load().SetMustRelease(mustRelease)
	}
}
