package protect

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/conf"
)

// WithWitness returns a corosync.conf with a quorum device at the given address. A file that has a device stays as it is.
func WithWitness(file []byte, address string) (*conf.Corosync, error) {
	c, err := conf.ParseCorosync(file)
	if err != nil || c.Device() != nil {
		return c, err
	}
	change := conf.DeviceChange{Model: "net", ModelOpts: map[string]string{"host": address, "algorithm": "ffsplit"}}
	for _, r := range c.ValidateAddDevice(change, false) {
		if r.Severity == report.Error {
			return nil, errors.New(r.Text)
		}
	}
	if needsStop := c.AddDevice(change); needsStop {
		return nil, errors.New("a quorum device replaces auto_tie_breaker and last_man_standing, which cannot be removed while the cluster runs. " +
			"Run this command without --witness, or stop the cluster and run 'pcs quorum device add'")
	}
	return c, nil
}

// RenewNonces is the kind of the step that follows AddDevice if the record of a database has a nonce.
const RenewNonces Kind = "renew-nonces"

// isHost reports whether the host option of a quorum device names the witness.
func (w Witness) isHost(host string) bool { return host == w.Address || host == w.Name }

// IsUsedBy reports whether a node's quorum device client is configured for the witness.
func (w Witness) IsUsedBy(n Node) bool {
	if n.State.Device == nil {
		return false
	}
	host, _, _ := strings.CutLast(n.State.Device.Config.Host, ":") // it ends with the port
	return w.isHost(strings.Trim(host, "[]"))
}

// ApplyTo is like WithWitness, but makes a device on another host use the witness instead.
func (w Witness) ApplyTo(file []byte) (*conf.Corosync, error) {
	c, err := WithWitness(file, w.Address)
	if err == nil && !w.isHost(c.Device().ModelOpts["host"]) {
		// A qnetd server that this command sets up listens on the default port.
		c.UpdateDevice(conf.DeviceChange{ModelOpts: map[string]string{"host": w.Address, "port": ""}})
	}
	return c, err
}

// planWitness adds the steps that give every node the vote of the witness.
func (p *planner) planWitness() error {
	w, device := p.Witness, p.corosync.Device()
	if err := p.checkWitness(); err != nil {
		return err
	}
	isStored := true
	var first []byte
	for _, n := range p.Nodes {
		c, err := conf.ParseCorosync(n.Corosync)
		hasDevice := err == nil && c.Device() != nil
		isStored = isStored && hasDevice && (w.Name == "" || w.isHost(c.Device().ModelOpts["host"]))
		if err == nil && w.Name != "" {
			c, err = w.ApplyTo(n.Corosync) // an interrupted run may have changed only some nodes
		}
		if err != nil {
			return fmt.Errorf("%s: %w", n.Name, err)
		}
		p.normalizeTiming(c)
		switch {
		case first == nil:
			first = c.Bytes()
		case !bytes.Equal(first, c.Bytes()):
			return fmt.Errorf("corosync.conf differs between %s and %s. If an earlier run was interrupted, repeat it with the same options. "+
				"Otherwise run 'pcs cluster sync' on the node with the correct file", p.names[0], n.Name)
		}
	}
	voteless := slices.IndexFunc(p.Nodes, func(n Node) bool { // a vote outlasts its connection by some seconds
		d := n.State.Device
		return d == nil || !d.Votes || d.State != string(qdevice.Connected)
	})
	switch {
	case w.Name == "" && device == nil, voteless < 0 && isStored:
		return nil
	case w.Name == "":
		n, reason := p.Nodes[voteless], "corosync-qdevice is not running"
		if n.State.Device != nil {
			reason = cmp.Or(n.State.Device.Error, "see 'pcs quorum device status' on that node")
		}
		return fmt.Errorf("the quorum device does not vote for %s: %s. To set it up again, add --witness %s, "+
			"or name the host that replaces it", n.Name, reason, device.ModelOpts["host"])
	case w.IsReinstalled:
		p.add(LogIn, []string{w.Name}, "log in again, because the host has a new certificate or rejects the stored token")
	case !w.IsKnown:
		p.add(LogIn, []string{w.Name}, "log in, and store the token on the nodes")
	}
	p.add(SetUpWitness, []string{w.Name}, "set up the qnetd server, start it, and enable it at boot")
	p.add(TestWitness, p.names, "check that the witness responds on its port")
	if device != nil && !w.isHost(device.ModelOpts["host"]) {
		p.add(AddDevice, p.names, "replace the quorum device %s with the witness, and wait for its vote", device.ModelOpts["host"])
	} else {
		p.add(AddDevice, p.names, "add the witness as a quorum device, and wait for its vote")
	}
	if dbrecord.HasAnyNonce(p.CIB) {
		p.add(RenewNonces, p.names, "wait until the witness has the nonces of the databases, which keep running")
	}
	p.note("The witness must not share a hypervisor, a power supply or a switch with just one node. If only the witness fails, nothing stops.")
	return nil
}

func (p *planner) checkWitness() error {
	w, device := p.Witness, p.corosync.Device()
	// While the nodes change over one by one, a previous witness that still votes could give a second partition quorum.
	votesElsewhere := func(n Node) bool { return n.State.Device != nil && n.State.Device.Votes && !w.IsUsedBy(n) }
	switch {
	case device != nil && p.isNode(device.ModelOpts["host"]):
		return fmt.Errorf("the quorum device %s is a node of this cluster. If it fails, two votes are lost, and the other nodes can reset "+
			"themselves. Move the device to another host with 'pcs quorum device update', or remove it", device.ModelOpts["host"])
	case w.Name == "":
	case strings.ContainsAny(w.Address, ":[") && !isIPAddress(w.Address):
		return fmt.Errorf("'%s' is not a host name or an IP address. For another port, first run 'pcs host auth NAME addr=ADDRESS:PORT'", w.Name)
	case p.isNode(w.Name) || p.isNode(w.Address):
		return fmt.Errorf("%s is a node of this cluster, so it cannot be the witness. Use a third host", w.Name)
	case device != nil && !w.isHost(device.ModelOpts["host"]) && slices.ContainsFunc(p.Nodes, votesElsewhere):
		return fmt.Errorf("the cluster already uses %s as its quorum device. Omit --witness. To replace that host, "+
			"switch it off while all nodes are online, and wait until 'pcs status' reports that it does not vote", device.ModelOpts["host"])
	case device == nil && len(p.Nodes)%2 == 1:
		return fmt.Errorf("%d nodes need no witness, because they cannot split in half. Omit --witness", len(p.Nodes))
	}
	return nil
}

// isNode reports whether host is the name or an address of a cluster node.
func (p *planner) isNode(host string) bool {
	return slices.ContainsFunc(p.corosync.Nodes(), func(n conf.Node) bool {
		return n.Name == host || slices.ContainsFunc(n.Addrs, func(a conf.Addr) bool { return a.Addr == host })
	}) || slices.ContainsFunc(p.Nodes, func(n Node) bool { // the links have the addresses to which the names resolve
		return slices.ContainsFunc(n.State.Links, func(l api.Link) bool { return l.Address == host })
	})
}

func isIPAddress(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil
}
