package actions

import (
	"context"
	"fmt"
	"html"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/cib/nonce"
)

// This file models membership, fencing and the CIB, and the Pacemaker tools through which the agent uses them.

type cluster struct {
	configuration []byte // corosync.conf
	key           []byte
	// ring increases with each change of the membership, and version with each change of the record.
	ring, version int
	// isLossy makes some requests fail, before or after they take effect.
	isLossy bool
	// keepsRunningCIB lets the CIB of a running node win against the later CIB of a joining one.
	keepsRunningCIB bool
	// isUnmanaged is shown in the CIB. The model of the scheduler ignores it.
	isUnmanaged bool
	// isInMaintenance is shown in the CIB too. It ends the transitions, and all monitors but the primary's.
	isInMaintenance bool
	// isDeleted is true while the CIB has neither the resource nor its record.
	isDeleted bool
	scheduler
}

// member is the cluster's view of a node.
type member struct {
	// A partitioned node stays a member until dueAt. It is then unclean, and is fenced at the next dueAt.
	isMember, isPartitioned, isUnclean bool
	dueAt                              time.Time
	attributes                         map[string]string
	stored                             storedRecord
	// hasReleased is true for an unclean node whose instance the CIB shows as stopped.
	hasReleased bool
}

// storedRecord is the record in the CIB on a node's disk.
type storedRecord struct {
	text    string
	version int
}

func isMember(n *node) bool { return n.isMember }
func isSilent(n *node) bool { return n.isMember && n.isPartitioned }

func awaitsFencing(n *node) bool { return n.isUnclean && !n.hasReleased }

func (n *node) status() postgresql.Status {
	return postgresql.ParseStatus(n.attributes[postgresql.StatusAttribute(resourceID)])
}

// hasQuorum reports whether the members have quorum. The quorum device votes for any one node of a pair.
func (w *world) hasQuorum() bool { return 2*len(w.nodesThat(isMember)) >= w.size }

func (w *world) partition(n *node) {
	if !n.isPartitioned {
		n.isPartitioned, n.dueAt = true, time.Now().Add(w.upTo(2*time.Second))
	}
}

func (w *world) runMembership(p *process) {
	for {
		p.sleep(w.upTo(400 * time.Millisecond))
		for _, n := range w.nodes {
			switch isDue := time.Now().After(n.dueAt); {
			case isSilent(n) && isDue:
				w.logf("%s is lost", n.name)
				n.isMember, n.isUnclean, n.dueAt = false, true, time.Now().Add(w.upTo(3*time.Second))
				w.ring++
			case awaitsFencing(n) && w.releases && w.hasQuorum() && w.find(isSilent) == nil:
				w.release(n)
			case n.isUnclean && isDue && n.isPaused && w.hasQuorum() && w.find(isSilent) == nil:
				w.logf("%s counts as fenced", n.name) // its watchdog has stopped too
				n.isUnclean, n.hasReleased, w.hasFenced = false, false, true
			case n.isUnclean && isDue && w.hasQuorum() && w.find(isSilent) == nil:
				w.logf("%s is fenced", n.name)
				w.powerOff(n, w.upTo(10*time.Second))
				n.isUnclean, n.hasReleased, n.resource, w.hasFenced = false, false, resource{}, true
			case !n.isUp && time.Now().After(n.bootAt) && w.find(isSilent) == nil:
				w.boot(n)
			}
		}
	}
}

func (w *world) boot(n *node) {
	w.logf("%s boots", n.name)
	n.isUp, n.resource = true, resource{}
	w.admit(n, map[string]string{})
	w.startProcess(n, "monitors", w.runMonitors)
}

// admit makes a node a member, and chooses the CIB.
func (w *world) admit(n *node, attributes map[string]string) {
	winner := n.stored
	if running := w.find(isMember); running != nil && (running.stored.version > winner.version || w.keepsRunningCIB) {
		winner = running.stored
	}
	n.member = member{isMember: true, attributes: attributes}
	for _, other := range w.nodesThat(isMember) {
		other.stored = winner
	}
	w.ring++
}

// renderCIB returns the CIB as a node sees it.
func (w *world) renderCIB(viewer *node) string {
	var nodes, states strings.Builder
	for _, n := range w.nodes {
		fmt.Fprintf(&nodes, `<node id="%s" uname="%[1]s"/>`, n.name)
		fmt.Fprintf(&states, `<node_state id="%s" uname="%[1]s" `, n.name)
		switch {
		case n == viewer || n.isMember && viewer.isMember:
			states.WriteString(`in_ccm="true" crmd="online" join="member" expected="member">`)
			n.renderState(&states)
		case n.hasReleased:
			states.WriteString(releasedState)
		case n.isUnclean || n.isMember:
			states.WriteString(`in_ccm="false" crmd="offline" join="down" expected="member">`)
		default:
			states.WriteString(`in_ccm="false" crmd="offline" join="down" expected="down">`)
		}
		states.WriteString(`</node_state>`)
	}
	quorum := 0
	if viewer.isMember && w.hasQuorum() {
		quorum = 1
	}
	if w.isDeleted {
		return fmt.Sprintf(`<cib have-quorum="%d"><configuration><nodes>%s</nodes><resources><primitive id="fence" class="stonith" `+
			`type="fence_ipmilan"/></resources></configuration><status>%s</status></cib>`, quorum, &nodes, &states)
	}
	return fmt.Sprintf(`<cib have-quorum="%d"><configuration><crm_config><cluster_property_set id="gpcs-postgresql">`+
		`<nvpair id="gpcs-postgresql-db" name="gpcs-postgresql-db" value="%s"/></cluster_property_set></crm_config>`+
		`<nodes>%s</nodes><resources><primitive id="fence" class="stonith" type="fence_ipmilan"/>`+
		`<master id="db-clone"><meta_attributes id="m"><nvpair id="m-1" name="is-managed" value="%t"/>`+
		`<nvpair id="m-2" name="maintenance" value="%t"/></meta_attributes>`+
		`<primitive %s><instance_attributes id="p"><nvpair id="p-1" name="reporting_nodes" value="%s"/>`+
		`<nvpair id="p-2" name="replication_password" value="%s"/></instance_attributes></primitive></master></resources></configuration><status>%s</status></cib>`,
		quorum, viewer.stored.text, &nodes, !w.isUnmanaged, w.isInMaintenance, primitiveAttributes, w.reporting, w.password, &states)
}

const primitiveAttributes = `id="db" class="ocf" provider="gpcs" type="postgresql"`

func (n *node) renderState(out *strings.Builder) {
	out.WriteString(`<transient_attributes><instance_attributes>`)
	for _, name := range slices.Sorted(maps.Keys(n.attributes)) {
		fmt.Fprintf(out, `<nvpair name="%s" value="%s"/>`, name, html.EscapeString(n.attributes[name]))
	}
	out.WriteString(`</instance_attributes></transient_attributes>`)
	if n.role != stopped {
		out.WriteString(`<lrm><lrm_resources><lrm_resource ` + primitiveAttributes + `><lrm_rsc_op id="db_last_0" ` +
			`operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm>`)
	}
}

func (p *process) runTool(ctx context.Context, name string, args ...string) (output string, status int) {
	w, n := p.w, p.node
	p.yield()
	if name == nonce.Tool {
		return p.askWitness(args[0]), 0
	}
	hasTimedOut := func() bool { return ctx.Err() != nil && !p.wasPaused }
	p.await(time.Minute, func() bool { return w.find(isSilent) == nil || hasTimedOut() })
	isQuorate := n.isMember && w.hasQuorum()
	isLost := hasTimedOut() || w.isLossy && w.oneIn(30)
	p.wasDisturbed = p.wasDisturbed || isLost || !isQuorate
	options := map[string]string{}
	for _, arg := range args {
		option, value, _ := strings.Cut(arg, "=")
		options[option] = value
	}
	switch {
	case isLost:
		return "", 1
	case name == "corosync-quorumtool":
		answer := map[bool]string{true: "Yes", false: "No"}[isQuorate]
		return fmt.Sprintf("Nodes: %d\nRing ID: 1.%d\nQuorate: %s\n", len(w.nodesThat(isMember)), w.ring, answer), 0
	case name == "crm_attribute":
		if n.attributes[options["--name"]] = options["--update"]; args[0] == "--delete" {
			delete(n.attributes, options["--name"])
		}
		p.endStep(options["--name"] + ": " + options["--update"])
	case args[0] == "--query":
		return w.renderCIB(n), 0
	case args[0] == "--delete":
		p.deletePassword(options["--xpath"])
	case w.isLossy && w.oneIn(8): // the request takes effect after the tool has given up
		w.startProcess(n, "late request", func(late *process) {
			if late.sleep(w.upTo(4 * time.Second)); w.find(isSilent) == nil {
				late.replaceRecord(options)
			}
		})
		status = 1
	case !p.replaceRecord(options):
		status = 1
	}
	if status != 0 || w.isLossy && w.oneIn(8) {
		p.wasDisturbed = true
		return "", 1
	}
	return "", 0
}

// replaceRecord executes "cibadmin --replace". Only the agent's XPath expression makes that conditional.
func (p *process) replaceRecord(options map[string]string) bool {
	w := p.w
	doc, err := cib.Parse([]byte(w.renderCIB(p.node)))
	if err != nil {
		panic(err)
	}
	if matches, err := doc.XPath(options["--xpath"]); err != nil || len(matches) == 0 {
		return false
	}
	_, text, _ := strings.Cut(options["--xml-text"], `value="`)
	text, _, _ = strings.Cut(text, `"`)
	next, _ := postgresql.ParseRecord(text) // the judge reports an error
	if old, _ := postgresql.ParseRecord(p.node.stored.text); old.Decision() == next.Decision() && old.Confirmed > next.Confirmed {
		return false
	}
	if !w.hasDisksFor(p.node, text) {
		w.logf("the DC refuses %s", text)
		return false
	}
	isOutdated := p.node.record().Decision() == next.Decision() && next.Decision() != w.recorded.Decision()
	w.version++
	for _, n := range w.nodes {
		if n == p.node || n.isMember && p.node.isMember {
			n.stored = storedRecord{text, w.version}
		}
	}
	if !isOutdated { // a replaced primary may still raise the position in its own record
		w.judgeRecord(text)
	}
	p.endStep("RECORD " + text)
	return true
}
