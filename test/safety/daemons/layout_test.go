package daemons

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/test/safety/histories"
)

// layout describes a cluster. README.md lists its resources.
type layout struct {
	isSlow  bool // the test belongs to the slow tier
	members int
	// Without one of the following three, the cluster has a power device.
	fabric      bool // the fence device cuts off the storage instead of the power
	isUnfenced  bool
	isProtected bool // as after pcs cluster protect: watchdogs and a witness

	remote, guest   bool
	hasAddress      bool // the group has a virtual IP
	hasSite         bool // see layout_site_test.go
	lacksDatabase   bool
	permanentScores bool
	token           time.Duration // zero means the default
	timing          uint64        // selects the durations of the agents
	// scoringMonitor makes each monitor of db set its promotion score, as pgsql and DRBD do.
	scoringMonitor bool
	delayedStart   bool // each start of solo waits for startDelay
	// lateArrival makes a migrated service report "not running" on its target until migrate_from, as ocf:pacemaker:Dummy does.
	lateArrival bool
	// stickySolo gives solo the stickiness of the other resources. Its placement then depends on when the scheduler runs: a
	// stopped resource has no stickiness.
	stickySolo bool
	isEmpty    bool // omit the resources, and disable fencing; see runScenario
}

const (
	remoteNode      = "far"
	guestNode       = "guest"
	addressResource = "ip"
	monitorInterval = 4 * time.Second
	startDelay      = 10 * time.Second
)

// virtualIPs holds the addresses of the virtual IPs, by resource.
var virtualIPs = map[string]netip.Addr{
	addressResource:     netip.MustParseAddr("192.0.2.100"),
	siteAddressResource: netip.MustParseAddr("192.0.2.101"),
}

func isVirtualIP(rsc string) bool { return virtualIPs[rsc].IsValid() }

// layouts holds the layouts by their names in history files.
var layouts = map[string]layout{
	"tutorial-pair":  {members: 2, isUnfenced: true},
	"protected-pair": {members: 2, isProtected: true},
	"unfenced-trio":  {members: 3, isUnfenced: true},
	"bmc-trio":       {members: 3},
	"bmc-pair":       {members: 2},
	"fabric-pair":    {members: 2, fabric: true},
	"fabric-trio":    {members: 3, fabric: true},
}

// parseLayout reads the layout line of a history.
func parseLayout(line histories.Line) (l layout, err error) {
	l, isKnown := layouts[line[0]]
	if !isKnown {
		return l, fmt.Errorf("unknown layout %q", line[0])
	}
	hasDatabase := false
	flags := map[string]*bool{"database": &hasDatabase, "ip": &l.hasAddress, "remote": &l.remote, "guest": &l.guest, "sticky": &l.stickySolo,
		"permanent-scores": &l.permanentScores, "scoring-monitor": &l.scoringMonitor, "delayed-start": &l.delayedStart,
		"late-arrival": &l.lateArrival, "site": &l.hasSite}
	for _, word := range line[1:] {
		switch name, value, _ := strings.Cut(word, "="); {
		case name == "token":
			l.token, err = time.ParseDuration(value)
		case name == "timing":
			l.timing, err = strconv.ParseUint(value, 10, 64)
		case flags[word] != nil:
			*flags[word] = true
		default:
			err = fmt.Errorf("unknown layout option %q", word)
		}
		if err != nil {
			return l, err
		}
	}
	if l.lacksDatabase = !hasDatabase; l.remote && !l.hasPowerDevice() {
		return l, errors.New("a remote node needs a layout with BMCs")
	}
	return l, nil
}

func (l layout) hasPowerDevice() bool { return !l.fabric && l.hasDevice() }
func (l layout) hasDevice() bool      { return !l.isUnfenced && !l.isProtected && !l.isEmpty }

// memberNames returns the names of the first members, except for those in omit.
func (l layout) memberNames(omit ...string) (names []string) {
	for i := range l.members {
		if !slices.Contains(omit, memberName(i)) {
			names = append(names, memberName(i))
		}
	}
	return names
}

// hostNames returns the names of the nodes and the witness.
func (l layout) hostNames() []string {
	names := l.memberNames()
	for name, exists := range map[string]bool{remoteNode: l.remote, guestNode: l.guest, witnessHost: l.isProtected} {
		if exists {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// tolerated returns the longest silence that must cause no action; see docs/concepts/guarantees.md.
func (l layout) tolerated() time.Duration {
	tolerance := l.tolerance()
	if l.isUnfenced && l.token == 0 { // without data, the default is shorter
		tolerance = time.Second
	}
	return tolerance - min(tolerance*4/10, 750*time.Millisecond)
}

// recoveryBound returns the time within which the cluster must be at rest. It covers the loss of a node, its fencing, boot and
// probes, and the agents.
func (l layout) recoveryBound() time.Duration {
	const dcDeadtime, agents, connectTimeout = 20 * time.Second, 25 * time.Second, time.Minute
	bound := 2*l.tolerance() + dcDeadtime + agents + 3*bootTime
	if l.isProtected { // the wait for the watchdog, and SBD_DELAY_START
		bound += protectedWatchdogWait + 2*l.tolerance()
	}
	if l.remote || l.guest {
		bound += connectTimeout
	}
	return bound
}

func memberName(i int) string { return fmt.Sprint("node", i+1) }

// tolerance returns the silence after which a member is lost, by Corosync's formula.
func (l layout) tolerance() time.Duration {
	token := cmp.Or(l.token, 3*time.Second) + time.Duration(l.members-2)*650*time.Millisecond
	return token + token*6/5
}

// memberIDs returns the node IDs that the members have at first.
func (l layout) memberIDs() []int { return []int{1, 2, 3}[:l.members] }

// corosyncConf returns the file for the first members of the layout, with the given node IDs.
func (l layout) corosyncConf(ids []int) string {
	var b strings.Builder
	b.WriteString("totem {\nversion: 2\ncluster_name: lab\ntransport: knet\n")
	if l.token > 0 {
		fmt.Fprintf(&b, "token: %d\n", l.token.Milliseconds())
	}
	switch b.WriteString("}\n"); {
	case l.isProtected:
		b.WriteString(witnessQuorum)
	case len(ids) == 2:
		b.WriteString("quorum {\nprovider: corosync_votequorum\ntwo_node: 1\n}\n")
	default:
		b.WriteString("quorum {\nprovider: corosync_votequorum\n}\n")
	}
	b.WriteString("\nnodelist {\n")
	for i, id := range ids {
		fmt.Fprintf(&b, "node {\nring0_addr: %s\nname: %[1]s\nnodeid: %d\n}\n", memberName(i), id)
	}
	return b.String() + "}\n"
}
