package model

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// bundleDef is the parsed configuration of a bundle.
type bundleDef struct {
	id          string
	agent       string // docker, podman
	image       string
	network     string
	options     string
	command     string
	replicas    int
	perHost     int
	promotedMax int
	ipStart     string
	netmask     string
	iface       string
	port        string // control-port
	addHost     bool
	mounts      []bundleMount
	ports       []bundlePort
	primitive   *cib.Element
	hosts       string // container options that add a hosts entry for every replica
}

type bundleMount struct {
	source, target, options string
	perReplica              bool // source is a root directory with one subdirectory per replica
}

type bundlePort struct{ outer, inner string }

// controlPort is the default port of pacemaker_remote inside a container.
const controlPort = "3121"

// readBundle parses a bundle element. ok is false if the bundle has no container, or if it has a primitive but neither
// a control port nor an IP range through which to reach it.
func readBundle(e *cib.Element) (d bundleDef, ok bool) {
	d = bundleDef{id: cib.Value(e, "id"), addHost: true, primitive: e.SelectElement("primitive")}
	for _, agent := range []string{"docker", "podman"} {
		if c := e.SelectElement(agent); c != nil {
			d.agent = agent
			d.readContainer(c)
			break
		}
	}
	if n := e.SelectElement("network"); n != nil {
		d.readNetwork(n)
	}
	if s := e.SelectElement("storage"); s != nil {
		for _, m := range s.SelectElements("storage-mapping") {
			d.readMount(m)
		}
	}
	if d.primitive != nil {
		if d.ipStart == "" {
			d.perHost = 1 // the containers would share the host's address and control port
		}
		d.addRemoteRequirements()
	}
	return d, d.agent != "" && (d.primitive == nil || d.port != "" || d.ipStart != "")
}

func (d *bundleDef) readContainer(c *cib.Element) {
	number := func(def int, names ...string) int {
		for _, name := range names {
			if n, ok := value.Int(cib.Value(c, name)); ok && n >= 0 {
				return int(min(n, maxReplicas))
			}
		}
		return def
	}
	d.image = cib.Value(c, "image")
	d.network = cib.Value(c, "network")
	d.options = cib.Value(c, "options")
	d.command = cib.Value(c, "run-command")
	d.promotedMax = number(0, "promoted-max", "masters")
	d.replicas = max(1, number(max(1, d.promotedMax), "replicas"))
	d.perHost = max(1, number(1, "replicas-per-host"))
}

// maxReplicas is the upper limit for a bundle's replicas, replicas-per-host and promoted-max.
const maxReplicas = 200

func (d *bundleDef) readNetwork(n *cib.Element) {
	d.ipStart = cib.Value(n, "ip-range-start")
	d.netmask = cib.Value(n, "host-netmask")
	d.iface = cib.Value(n, "host-interface")
	d.port = cib.Value(n, "control-port")
	d.addHost = value.BoolOr(cib.Value(n, "add-host"), true)
	for _, m := range n.SelectElements("port-mapping") {
		p := bundlePort{outer: m.SelectAttrValue("port", cib.Value(m, "range"))}
		p.inner = m.SelectAttrValue("internal-port", p.outer)
		if p.outer != "" {
			d.ports = append(d.ports, p)
		}
	}
}

func (d *bundleDef) readMount(m *cib.Element) {
	b := bundleMount{source: cib.Value(m, "source-dir"), target: cib.Value(m, "target-dir"), options: cib.Value(m, "options")}
	if b.source == "" {
		b.source, b.perReplica = cib.Value(m, "source-dir-root"), true
	}
	if b.source != "" && b.target != "" {
		d.mounts = append(d.mounts, b)
	}
}

// addRemoteRequirements adds the mounts and the port that pacemaker_remote needs inside a container: the authentication
// key, a log directory (unless one is configured) and the control port.
func (d *bundleDef) addRemoteRequirements() {
	logs := slices.ContainsFunc(d.mounts, func(m bundleMount) bool { return m.target == "/var/log" })
	d.mounts = append(d.mounts, bundleMount{source: "/etc/pacemaker/authkey", target: "/etc/pacemaker/authkey"})
	if !logs {
		d.mounts = append(d.mounts, bundleMount{source: "/var/log/pacemaker/bundles", target: "/var/log", perReplica: true})
	}
	port := d.controlPort()
	d.ports = append(d.ports, bundlePort{outer: port, inner: port})
}

func (d *bundleDef) controlPort() string { return cmp.Or(d.port, controlPort) }

// addresses returns the IP address of each replica. It counts up from ip-range-start and skips addresses that end in
// 255 or 0. It also appends an entry for each replica to d.hosts.
func (d *bundleDef) addresses() []string {
	list := make([]string, d.replicas)
	at := d.ipStart
	for i := range list {
		list[i] = at
		if at == "" {
			continue
		}
		name := d.id + "-" + strconv.Itoa(i)
		if d.addHost {
			d.hosts += " --add-host=" + name + ":" + at
		} else {
			d.hosts += " --hosts-entry=" + at + "=" + name
		}
		at = nextAddress(at)
	}
	return list
}

func nextAddress(s string) string {
	a, err := netip.ParseAddr(s)
	if err != nil || !a.Is4() {
		return ""
	}
	b := a.As4()
	if b[3] >= 254 {
		b[2], b[3] = b[2]+1, 0
	}
	b[3]++
	return netip.AddrFrom4(b).String()
}

// attributeSet returns an attribute set for an implicit resource. pairs holds alternating names and values.
func attributeSet(tag, id string, pairs ...string) *cib.Element {
	set := cib.NewElement(tag, "id", id+"-"+tag)
	for i := 0; i+1 < len(pairs); i += 2 {
		set.AddChild(cib.NewElement("nvpair", "id", id+"-"+pairs[i], "name", pairs[i], "value", pairs[i+1]))
	}
	return set
}

// implicitPrimitive returns the definition of an implicit OCF resource with the given parameters and a recurring
// monitor.
func implicitPrimitive(id, provider, kind, interval string, params []string) *cib.Element {
	e := cib.NewElement("primitive", "id", id, "class", "ocf", "provider", provider, "type", kind)
	e.AddChild(attributeSet("instance_attributes", id, params...))
	ops := cib.NewElement("operations")
	ops.AddChild(cib.NewElement("op", "id", id+"-monitor-"+interval, "name", "monitor", "interval", interval))
	e.AddChild(ops)
	return e
}

func (d *bundleDef) container(number int, address string) *cib.Element {
	name := fmt.Sprintf("%s-%d", d.id, number)
	var opts strings.Builder
	if d.agent == "docker" {
		opts.WriteString(" --restart=no")
	}
	if d.ipStart != "" {
		opts.WriteString(" -h " + name)
	}
	opts.WriteString(" -e PCMK_stderr=1")
	if d.network != "" {
		opts.WriteString(" --net=" + d.network)
	}
	opts.WriteString(" -e PCMK_remote_port=" + d.controlPort())
	var sources []string
	for _, m := range d.mounts {
		source := m.source
		if m.perReplica {
			source += "/" + name
			sources = append(sources, source)
		}
		opts.WriteString(" -v " + source + ":" + m.target)
		if m.options != "" {
			opts.WriteString(":" + m.options)
		}
	}
	d.writePorts(&opts, address)
	if d.options != "" {
		opts.WriteString(" " + d.options)
	}
	opts.WriteString(" " + d.hosts)
	params := []string{"image", d.image, "allow_pull", "true", "force_kill", "false", "reuse", "false", "run_opts", opts.String(),
		"mount_points", strings.Join(sources, ",")}
	switch {
	case d.command != "":
		params = append(params, "run_cmd", d.command)
	case d.primitive != nil:
		params = append(params, "run_cmd", "/usr/sbin/pacemaker-remoted")
	}
	params = append(params, "monitor_cmd", "/bin/true")
	return implicitPrimitive(fmt.Sprintf("%s-%s-%d", d.id, d.agent, number), "heartbeat", d.agent, "60s", params)
}

func (d *bundleDef) writePorts(opts *strings.Builder, address string) {
	for _, p := range d.ports {
		switch {
		case address != "":
			opts.WriteString(" -p " + address + ":" + p.outer + ":" + p.inner)
		case !strings.EqualFold(d.network, "host"):
			opts.WriteString(" -p " + p.outer + ":" + p.inner)
		}
	}
}

func (d *bundleDef) ip(address string) *cib.Element {
	params := []string{"ip", address}
	if d.iface != "" {
		params = append(params, "nic", d.iface)
	}
	params = append(params, "cidr_netmask", cmp.Or(d.netmask, "32"))
	return implicitPrimitive(d.id+"-ip-"+address, trait.IPaddr2.Provider, trait.IPaddr2.Type, "60s", params)
}

// connection returns the definition of the remote connection to a replica's container.
func (d *bundleDef) connection(number int, address, container string) *cib.Element {
	id := fmt.Sprintf("%s-%d", d.id, number)
	e := implicitPrimitive(id, "pacemaker", "remote", "30s", []string{"addr", cmp.Or(address, "#uname"), "port", d.controlPort()})
	e.SelectElement("operations").SelectElement("op").CreateAttr("timeout", "30s")
	e.AddChild(attributeSet("meta_attributes", id, "internal_rsc", "true", "container", container))
	return e
}

func (d *bundleDef) innerClone() *cib.Element {
	id := d.id + "-clone"
	if d.promotedMax > 0 {
		id = d.id + "-master"
	}
	meta := []string{"ordered", "true", "clone-max", strconv.Itoa(d.replicas), "clone-node-max", strconv.Itoa(d.perHost),
		"globally-unique", strconv.FormatBool(d.perHost > 1)}
	if d.promotedMax > 0 {
		meta = append(meta, "promotable", "true", "promoted-max", strconv.Itoa(d.promotedMax))
	}
	e := cib.NewElement("clone", "id", id)
	e.AddChild(attributeSet("meta_attributes", id, meta...))
	e.AddChild(d.primitive.Copy())
	return e
}
