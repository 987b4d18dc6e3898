package migration

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
)

// Effect classifies how a migration to gpcs affects one part of a Corosync and Pacemaker cluster.
type Effect string

// Effects in order of increasing severity.
const (
	Carried Effect = "carried over"
	Differs Effect = "different"
	Lost    Effect = "not carried over"
)

// Finding is one item in the result of a migration check.
type Finding struct {
	Code    string `json:"code"` // stable identifier for programs
	Effect  Effect `json:"effect"`
	Subject string `json:"subject"`
	Text    string `json:"text"`
	Advice  string `json:"advice,omitempty"` // recommended action, if any
}

// Facts is the input of a migration check. A nil field means that this part is not checked.
type Facts struct {
	Corosync *FileFact
	CIB      *FileFact
	Node     *NodeFacts
	Replay   *Replay
}

// FileFact holds the name and contents of a configuration file.
type FileFact struct {
	Name   string
	Text   []byte
	Absent bool
	Digest string // for a CIB, the contents of cib.xml.sig, or "" if that file is missing
}

// NodeFacts describes the local node's setup, apart from corosync.conf and the CIB.
type NodeFacts struct {
	Name             string                                // hostname
	IsLocal          func(n conf.Node, soleNode bool) bool // reports whether a nodelist entry is this host
	CorosyncKey      int                                   // key length in bytes, or -1 if the key is missing
	RemoteKey        bool                                  // a key or certificates for remote nodes exist
	Installed        func(metadata.Name) bool
	Hosts            []string // names in known-hosts
	HostsError       string
	Certificate      string      // problem with the pcsd certificate, or ""
	Enabled          []string    // units that start at boot
	DropIns          []string    // systemd drop-in files for the cluster units
	SBD              []conf.Attr // SBD settings
	Environment      []Setting   // environment variables of the cluster daemons
	Booth            bool
	QDeviceCertError string // why the quorum device certificate cannot be imported, or ""
	Account          bool   // the user hacluster exists
	Monitors         []Monitor
}

// Setting is a variable in a file of /etc/default or /etc/sysconfig.
type Setting struct{ File, Name string }

// Result is the outcome of a migration check.
type Result struct {
	Cluster  string    `json:"cluster_name"`
	Node     string    `json:"node,omitempty"`
	Version  string    `json:"cib_version,omitempty"` // admin_epoch.epoch.num_updates
	Schema   string    `json:"cib_schema,omitempty"`
	Complete bool      `json:"carried_over"` // no finding has the effect Lost
	List     []Finding `json:"findings"`
	// Maintenance is true if the CIB sets maintenance-mode.
	Maintenance bool `json:"maintenance_mode"`
	// Pacemaker is the version that CheckBack has checked against, if it is known.
	Pacemaker string  `json:"pacemaker_version,omitempty"`
	Replay    *Replay `json:"replay,omitempty"`

	filesOnly bool // the node's keys, agents and services were not checked
}

func (m *Result) add(e Effect, code, subject, text, advice string) {
	m.List = append(m.List, Finding{code, e, subject, text, advice})
}

// Check reports which parts of a Corosync and Pacemaker cluster carry over to gpcs. The findings are sorted by
// increasing severity.
func Check(f Facts) Result {
	m := Result{List: []Finding{}, filesOnly: f.Node == nil}
	var cluster *conf.Corosync
	if f.Corosync != nil {
		cluster = m.checkCorosync(*f.Corosync)
	}
	var doc *cib.Document
	if f.CIB != nil {
		doc = m.checkCIB(*f.CIB, f.Node)
	}
	if cluster != nil {
		m.checkTolerance(cluster, doc)
	}
	if f.Node != nil {
		m.checkNode(*f.Node, cluster)
	} else if cluster != nil {
		m.checkKeyIsUsed(cluster)
	}
	m.checkMonitors(f.Node)
	m.checkReplay(f.Replay)
	m.conclude()
	return m
}

// conclude sorts the findings and sets m.Complete.
func (m *Result) conclude() {
	order := []Effect{Carried, Differs, Lost}
	slices.SortStableFunc(m.List, func(a, b Finding) int {
		return cmp.Compare(slices.Index(order, a.Effect), slices.Index(order, b.Effect))
	})
	m.Complete = m.count(Lost) == 0
}

func (m Result) count(e Effect) int {
	n := 0
	for _, f := range m.List {
		if f.Effect == e {
			n++
		}
	}
	return n
}

// parseCIB returns the parsed CIB. If the file is missing or invalid, it adds a finding and returns nil.
func (m *Result) parseCIB(f FileFact) *cib.Document {
	if f.Absent {
		m.add(Carried, "CIB_ABSENT", f.Name, "does not exist; this node will get the configuration from the other nodes, or start with an empty one", "")
		return nil
	}
	doc, err := cib.Parse(f.Text)
	if err != nil {
		m.add(Lost, "CIB_DAMAGED", f.Name, "cannot be read: "+err.Error(),
			"restore the newest valid cib-N.raw in the same directory, or copy cib.xml from another node")
		return nil
	}
	if f.Digest != "" && f.Digest != cib.FileDigest(doc.Root()) {
		m.add(Lost, "CIB_DIGEST", f.Name, "was edited by hand or is damaged. Its digest does not match cib.xml.sig, so neither Pacemaker nor gpcs accepts it",
			"make changes with 'pcs' or 'cibadmin'; to keep the current contents, remove cib.xml.sig")
	}
	m.Version, m.Schema = doc.Version().String(), doc.Root().SelectAttrValue("validate-with", "")
	m.Maintenance = inMaintenance(doc, 0)
	return doc
}

// inMaintenance reports whether maintenance-mode is set at the Unix time now.
func inMaintenance(doc *cib.Document, now int64) bool {
	return option.Read(doc, now).Flag("maintenance-mode")
}

// checkCIB adds the findings for cib.xml. It returns the parsed CIB, or nil if the file is missing or invalid.
func (m *Result) checkCIB(f FileFact, node *NodeFacts) *cib.Document {
	doc := m.parseCIB(f)
	if doc == nil {
		return nil
	}
	m.checkSchema(f)
	m.checkProperties(doc)
	if text := upgrade.NewerFeatureSet(doc); text != "" {
		m.add(Lost, "FEATURE_SET_NEWER", f.Name, text, "use a newer gpcs release, or check that the configuration does not use newer options")
	}
	for _, found := range ignored.Unusual(ignored.InCIB(doc)) {
		m.add(Differs, "OPTION_HAS_NO_EFFECT", found.Kind+" "+found.Name, "has no effect: "+found.Why, "")
	}
	resources := m.checkResources(doc, node)
	m.checkLocks(doc)
	m.checkRemoteNodes(doc, node)
	m.checkTransientAttributes(doc)
	m.add(Carried, "CIB", f.Name, fmt.Sprintf("version %s with %s and %s; names and IDs are preserved", m.Version,
		report.Count(resources, "resource"), report.Count(len(doc.Section("constraints").ChildElements()), "constraint")), "")
	if len(doc.Section("constraints").SelectElements("rsc_ticket")) > 0 {
		m.add(Differs, "TICKETS", "tickets", "ticket grants are not stored in cib.xml. As with Pacemaker, they are lost when the cluster is stopped on all nodes",
			"grant them again with 'pcs booth ticket grant', or let booth grant them")
	}
	return doc
}

// checkSchema adds the findings for the CIB's schema version and schema violations.
func (m *Result) checkSchema(f FileFact) {
	if m.Schema == "" || m.Schema == "none" {
		m.add(Differs, "SCHEMA_NONE", f.Name, "does not name a schema, so neither Pacemaker nor gpcs validates it", "pcs cluster cib-upgrade")
		return
	}
	faults := cib.Validate(f.Text)
	for _, fault := range faults[:min(len(faults), 3)] {
		m.add(Differs, "SCHEMA_FAULT", f.Name, "does not conform to "+m.Schema+": "+fault.String(),
			"fix the error; gpcs loads the CIB, but rejects changes that leave it invalid")
	}
	doc, err := cib.Parse(f.Text)
	if err != nil || len(faults) > 0 {
		return
	}
	if major, _ := upgrade.SchemaVersion(doc); major < 3 {
		m.add(Differs, "SCHEMA_OLD", f.Name, "uses the old schema "+m.Schema+"; obsolete syntax is converted when the CIB is upgraded",
			"run 'pcs cluster cib-upgrade' before or after the migration")
	}
}

// checkProperties adds the findings for cluster properties.
func (m *Result) checkProperties(doc *cib.Document) {
	options := option.Read(doc, 0)
	if !options.Flag("enable-startup-probes") {
		m.add(Lost, "NO_PROBES", "enable-startup-probes=false", "gpcs needs probes to detect running resources. Without probes, it would start them a second time",
			"before gpcs starts, run: pcs property set enable-startup-probes=")
	}
	if !options.Flag("maintenance-mode") {
		m.add(Differs, "NO_MAINTENANCE", "maintenance-mode", "is not set, so resources will be stopped and restarted when the packages are replaced",
			"to keep them running, run: pcs property set maintenance-mode=true")
	}
}

// Text formats the result for display.
func (m Result) Text() string {
	var b strings.Builder
	var head []string
	for _, part := range [][2]string{{"cluster ", m.Cluster}, {"node ", m.Node}, {"CIB ", m.Version}, {"schema ", m.Schema},
		{"for Pacemaker ", m.Pacemaker}} {
		if part[1] != "" {
			head = append(head, part[0]+part[1])
		}
	}
	if len(head) > 0 {
		fmt.Fprintf(&b, "Checked: %s\n", strings.Join(head, ", "))
	}
	for _, e := range []Effect{Carried, Differs, Lost} {
		if m.count(e) == 0 {
			continue
		}
		fmt.Fprintf(&b, "\n%s:\n", strings.ToUpper(string(e[:1]))+string(e[1:]))
		for _, f := range m.List {
			if f.Effect != e {
				continue
			}
			fmt.Fprintf(&b, "  * %s: %s\n", f.Subject, f.Text)
			if f.Advice != "" {
				fmt.Fprintf(&b, "    -> %s\n", f.Advice)
			}
		}
	}
	if m.Replay != nil {
		b.WriteString("\nReplay of the scheduler inputs:\n" + m.Replay.text())
	}
	if m.filesOnly {
		b.WriteString("\nOnly the given files were checked. To check keys, agents and services, run the command without options on each node.\n")
	}
	if m.Complete {
		b.WriteString("\nEverything is carried over")
		if n := m.count(Differs); n > 0 {
			fmt.Fprintf(&b, "; review the %s above", report.Count(n, "difference"))
		}
		return b.String() + ".\n"
	}
	fmt.Fprintf(&b, "\n%s not carried over.\n", itemsAre(m.count(Lost)))
	return b.String()
}

func itemsAre(n int) string {
	if n == 1 {
		return "1 item is"
	}
	return fmt.Sprintf("%d items are", n)
}

// JSON returns the result as indented JSON.
func (m Result) JSON() (string, error) {
	text, err := json.MarshalIndent(m, "", "  ")
	return string(text) + "\n", err
}
