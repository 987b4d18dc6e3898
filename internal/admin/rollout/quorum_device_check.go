package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/report"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/conf"
)

// checkDeviceChange reports whether the running cluster keeps quorum if the quorum device in base is changed to the one
// in next, or removed. A certain loss of quorum is an error that Force overrides.
func (e *Env) checkDeviceChange(ctx context.Context, base []byte, next *conf.Corosync) report.List {
	before, err := conf.ParseCorosync(base)
	if err != nil || before.Device() == nil {
		return nil
	}
	states := memberStates(ctx, e.deviceGroup(next).targets)
	at := slices.IndexFunc(states, func(s api.State) bool { return s.View.Quorate })
	if at < 0 {
		return nil
	}
	return checkDeviceVote(ctx, e.Peers.Machine, states[at], before.Device(), next, e.Force)
}

// checkDeviceVote implements checkDeviceChange for the state of a quorate node.
func checkDeviceVote(ctx context.Context, m machine.Network, state api.State, old *conf.Device, next *conf.Corosync, force bool) report.List {
	var online, all int
	for _, m := range state.View.Members {
		if all += m.Votes; m.Online {
			online += m.Votes
		}
	}
	if !state.Quorum.Device || online >= state.Quorum.Needed {
		return nil
	}
	const problem = "Quorum currently depends on the quorum device's vote"
	loss := func(cause string) report.List {
		return report.List{report.NewOverridable("COROSYNC_QUORUM_WILL_BE_LOST",
			problem+", and would be lost because "+cause+". Start the other nodes first", report.Force, force)}
	}
	d := next.Device()
	if d == nil {
		if needed := all/2 + 1; online < needed && !next.Quorum().TwoNode {
			return loss(fmt.Sprintf("the online nodes have %d of the %d votes needed", online, needed))
		}
		return nil
	}
	changed := func(name string) bool { return old.ModelOpts[name] != d.ModelOpts[name] }
	if changed("algorithm") && d.ModelOpts["algorithm"] == "ffsplit" {
		votes, _ := strconv.Atoi(d.Options["votes"])
		votes = max(votes, 1)
		if needed := (all+votes)/2 + 1; online+votes < needed {
			return loss(fmt.Sprintf("the online nodes and the device would have %d of the %d votes needed", online+votes, needed))
		}
	}
	if slices.ContainsFunc([]string{"host", "port", "tls", "force_ip_version"}, changed) {
		if err := ProbeQnetd(ctx, m, d.ModelOpts, next.ClusterName()); err != nil {
			return loss(fmt.Sprintf("the qnetd server cannot be used with the new settings (%v)", err))
		}
	}
	if maps.Equal(old.ModelOpts, d.ModelOpts) && maps.Equal(old.Heuristic, d.Heuristic) {
		return nil
	}
	return report.List{report.NewWarning("QDEVICE_VOTE_NEEDED", problem+". If the device does not vote with the new settings, the cluster loses quorum")}
}

// ProbeQnetd checks that a qnetd server responds at the address in the model options, and that its TLS setting is
// compatible with theirs. It does not register as a client, so it has no effect on the vote.
func ProbeQnetd(ctx context.Context, m machine.Network, options map[string]string, cluster string) error {
	network := "tcp" + strings.TrimPrefix(options["force_ip_version"], "0")
	address := net.JoinHostPort(strings.Trim(options["host"], "[]"), cmp.Or(options["port"], "5403"))
	conn, err := m.Dial(ctx, &net.Dialer{Timeout: stateTimeout}, network, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(stateTimeout))
	if _, err := conn.Write(wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte(cluster)).Bytes()); err != nil {
		return err
	}
	reply, err := wire.Read(conn)
	if err != nil || reply.Type != wire.PreinitReply {
		return fmt.Errorf("%s does not respond as a qnetd server", address)
	}
	switch theirs := wire.TLS(reply.Number(wire.TLSSupported)); {
	case theirs == wire.TLSRequired && options["tls"] == "off":
		return errors.New("the server requires TLS")
	case theirs == wire.TLSUnsupported && options["tls"] == "required":
		return errors.New("the server does not support TLS")
	}
	return nil
}
