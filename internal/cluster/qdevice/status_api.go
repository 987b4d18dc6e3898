package qdevice

import (
	"gpcs/internal/api"
	"gpcs/internal/cluster/qnetd/wire"
)

// API returns the status in the form that the REST API uses.
func (s Status) API() *api.QuorumDevice {
	return &api.QuorumDevice{
		Config: s.Config.toAPI(),
		Ring:   api.Ring(s.Ring), Members: s.Members, Quorate: s.Quorate, Expected: s.Expected,
		State: string(s.State), Error: s.Warning, Votes: s.Votes, Heuristics: uint8(s.Checks), Secure: s.Secure,
		Heartbeat: s.Heartbeat, Connected: s.Connected, LastEcho: s.LastEcho, LastVote: s.LastVote, Address: s.Address,
		HasPromised: s.HasPromised,
	}
}

// StatusFromAPI is the inverse of Status.API.
func StatusFromAPI(d *api.QuorumDevice) Status {
	return Status{
		Config: configFromAPI(d.Config),
		Ring:   wire.Ring(d.Ring), Members: d.Members, Quorate: d.Quorate, Expected: d.Expected,
		State: State(d.State), Warning: d.Error, Votes: d.Votes, Checks: wire.Heuristics(d.Heuristics),
		Secure: d.Secure, Address: d.Address, HasPromised: d.HasPromised,
		Heartbeat: d.Heartbeat, Connected: d.Connected, LastEcho: d.LastEcho, LastVote: d.LastVote,
	}
}

func (cfg Config) toAPI() api.QuorumDeviceConfig {
	out := api.QuorumDeviceConfig{
		Cluster: cfg.Cluster, Self: cfg.Self, Nodes: cfg.Nodes, Version: cfg.Version,
		Host: cfg.Host, IPVersion: cfg.IPVersion, TLS: uint8(cfg.TLS),
		Votes: cfg.Votes, Algorithm: uint16(cfg.Algorithm), KeepActive: cfg.KeepActive,
		Timeout: cfg.Timeout, Sync: cfg.Sync, Connect: cfg.Connect, Token: cfg.Token, Tick: cfg.Tick,
	}
	out.TieBreaker.Mode = uint8(cfg.TieBreaker.Mode)
	out.TieBreaker.Node = cfg.TieBreaker.Node
	out.Heuristics.Mode = uint8(cfg.Heuristics.Mode)
	out.Heuristics.Timeout = cfg.Heuristics.Timeout
	out.Heuristics.Sync = cfg.Heuristics.Sync
	out.Heuristics.Interval = cfg.Heuristics.Interval
	return out
}

func configFromAPI(c api.QuorumDeviceConfig) Config {
	h := c.Heuristics
	return Config{
		Cluster: c.Cluster, Self: c.Self, Nodes: c.Nodes, Version: c.Version,
		Host: c.Host, IPVersion: c.IPVersion, TLS: wire.TLS(c.TLS),
		Votes: c.Votes, Algorithm: wire.Algorithm(c.Algorithm), KeepActive: c.KeepActive,
		Timeout: c.Timeout, Sync: c.Sync, Connect: c.Connect, Token: c.Token, Tick: c.Tick,
		TieBreaker: wire.TieBreaker{Mode: wire.TieMode(c.TieBreaker.Mode), Node: c.TieBreaker.Node},
		Heuristics: Heuristics{Mode: Mode(h.Mode), Timeout: h.Timeout, Sync: h.Sync, Interval: h.Interval},
	}
}
