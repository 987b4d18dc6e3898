package migration

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"gpcs/internal/admin/switchover"
	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/cib/value"
	"gpcs/internal/conf"
	"gpcs/internal/engine/alert"
)

// BackFacts is the input of the check for a migration back to Pacemaker. A nil field means that this part is not checked.
type BackFacts struct {
	Corosync, CIB *FileFact
	// Pacemaker is the version that the administrator will install. If it is set, no downloaded packages are required.
	Pacemaker string
	Node      *BackNodeFacts
}

// BackNodeFacts describes the local node.
type BackNodeFacts struct {
	Name string
	// Packages lists the file names in the caches of apt and dnf.
	Packages []string
	SBD      bool
	// HasProgram reports whether an agent is installed as a file.
	HasProgram func(metadata.Name) bool
}

// CheckBack reports which parts of a gpcs cluster carry over to Corosync and Pacemaker.
func CheckBack(f BackFacts) Result {
	m := Result{List: []Finding{}, Pacemaker: f.Pacemaker, filesOnly: f.Node == nil}
	needed := []string{"pacemaker", "corosync", "pcs"}
	if f.Corosync != nil {
		if c := m.parseCorosync(*f.Corosync); c != nil && c.Device() != nil {
			needed = append(needed, "corosync-qdevice")
			m.checkDeviceBack(c.Device())
		}
	}
	if f.Node != nil {
		if m.Node = f.Node.Name; f.Node.SBD {
			needed = append(needed, "sbd")
		}
		if f.Pacemaker == "" {
			m.checkPackages(needed, f.Node.Packages)
		}
	}
	if f.CIB != nil {
		if doc := m.parseCIB(*f.CIB); doc != nil {
			m.checkRelease(doc)
			m.checkNewPropertyNames(doc)
			m.checkOwnAgents(doc, f.Node)
			m.checkFenceDurations(doc)
			m.checkOwnOptions(doc)
			m.checkTemporaryChanges(doc)
			m.checkTransientAttributes(doc)
			m.checkLocks(doc)
		}
	}
	m.conclude()
	return m
}

func (m *Result) checkDeviceBack(d *conf.Device) {
	m.add(Differs, "QDEVICE", "quorum.device", "needs the daemon corosync-qdevice to reach "+d.ModelOpts["host"],
		"after replacing the packages, follow 'Quorum device' in docs/migrate/from-pacemaker.md of the gpcs manual")
}

// checkPackages adds the finding for the distribution's packages, and takes the Pacemaker version from them. Once gpcs is
// removed, a failed download would leave the node without any cluster software.
func (m *Result) checkPackages(needed, files []string) {
	versions := map[string]string{}
	for _, file := range files {
		if name, v, ok := parsePackageFile(file); ok && rule.CompareVersions(v, versions[name]) > 0 {
			versions[name] = v
		}
	}
	m.Pacemaker = versions["pacemaker"]
	missing := slices.DeleteFunc(slices.Clone(needed), func(name string) bool { return versions[name] != "" })
	if len(missing) == 0 {
		m.add(Carried, "PACKAGES", "packages "+strings.Join(needed, ", "), "are in the package cache", "")
		return
	}
	m.add(Lost, "PACKAGES", "packages "+strings.Join(missing, ", "), "have not been downloaded. If that fails after gpcs is removed, the node has no cluster software",
		"download them as docs/migrate/back-to-pacemaker.md in the gpcs manual shows. If you have them elsewhere, add --pacemaker-version=VERSION")
}

// parsePackageFile returns the name and the upstream version of a deb or rpm file. ok is false for other files, and for
// the transitional packages of gpcs.
func parsePackageFile(file string) (name, upstream string, ok bool) {
	switch parts := strings.Split(file, "-"); {
	case strings.Contains(file, "gpcs"):
	case strings.HasSuffix(file, ".deb"): // NAME_[EPOCH%3a]VERSION-REVISION_ARCH.deb
		name, upstream, _ = strings.Cut(file, "_")
		if _, rest, hasEpoch := strings.Cut(upstream, "%3a"); hasEpoch {
			upstream = rest
		}
	case strings.HasSuffix(file, ".rpm") && len(parts) >= 3: // NAME-VERSION-RELEASE.ARCH.rpm
		name, upstream = strings.Join(parts[:len(parts)-2], "-"), parts[len(parts)-2]
	}
	upstream = leadingVersion(upstream)
	return name, upstream, upstream != ""
}

// leadingVersion returns the dotted number with which text begins, or "".
func leadingVersion(text string) string {
	return strings.Trim(text[:len(text)-len(strings.TrimLeft(text, "0123456789."))], ".")
}

// ParsePacemakerVersion returns the release in a version such as "2.1.5-1", or an error if CheckBack does not know it.
func ParsePacemakerVersion(text string) (string, error) {
	v := leadingVersion(text)
	if _, known := releaseOf(v); !known || strings.Count(v, ".") != 2 {
		return "", fmt.Errorf("'%s' is not a Pacemaker version from %s on. Give all three numbers, as in 2.1.5", text, version.PacemakerReleases[0].Version)
	}
	return v, nil
}

// releaseOf returns the newest known release that is not newer than v.
func releaseOf(v string) (version.PacemakerRelease, bool) {
	for _, r := range slices.Backward(version.PacemakerReleases) {
		if rule.CompareVersions(r.Version, v) <= 0 {
			return r, true
		}
	}
	return version.PacemakerRelease{}, false
}

func schemaNumber(name string) string { return leadingVersion(strings.TrimPrefix(name, "pacemaker-")) }

// checkRelease adds the findings for the schema and the feature set. Pacemaker refuses a CIB if either is newer than its own.
func (m *Result) checkRelease(doc *cib.Document) {
	features := cib.FeatureSet(doc)
	knowsSchema := func(r version.PacemakerRelease) bool {
		return rule.CompareVersions(schemaNumber(m.Schema), schemaNumber(r.Schema)) <= 0
	}
	knowsFeatures := func(r version.PacemakerRelease) bool { return rule.CompareVersions(features, r.Features) <= 0 }
	accepts := func(r version.PacemakerRelease) bool { return knowsSchema(r) && knowsFeatures(r) }
	subject := fmt.Sprintf("schema %s and feature set %s", cmp.Or(m.Schema, "none"), cmp.Or(features, "none"))
	target, known := releaseOf(m.Pacemaker)
	if !known {
		oldest := "newer than " + version.Pacemaker
		if i := slices.IndexFunc(version.PacemakerReleases, accepts); i >= 0 {
			oldest = version.PacemakerReleases[i].Version + " or later"
		}
		m.add(Differs, "PACEMAKER_VERSION", subject, "need Pacemaker "+oldest, "to check against one version, add --pacemaker-version=VERSION")
		return
	}
	if accepts(target) {
		m.add(Carried, "PACEMAKER_VERSION", subject, "are accepted by Pacemaker "+m.Pacemaker, "")
	}
	const modify = `run: cibadmin --modify --xml-text '<cib %s="%s"/>'`
	if !knowsFeatures(target) {
		m.add(Lost, "FEATURE_SET_NEWER", "feature set "+features, "is newer than the "+target.Features+" of Pacemaker "+m.Pacemaker+", which would refuse the CIB",
			fmt.Sprintf(modify, "crm_feature_set", target.Features))
	}
	if !knowsSchema(target) {
		advice := fmt.Sprintf(modify, "validate-with", target.Schema)
		if faults := doc.ViolationsAs(target.Schema); len(faults) > 0 {
			advice = "install a newer Pacemaker, or first change what " + target.Schema + " does not allow: " + faults[0].String()
		}
		m.add(Lost, "SCHEMA_NEWER", "schema "+m.Schema, "is unknown to Pacemaker "+m.Pacemaker+", which would refuse the CIB", advice)
	}
}

// checkNewPropertyNames adds a finding for each property whose value would change, because it is set under a name that
// only the Pacemaker release that gpcs follows has.
func (m *Result) checkNewPropertyNames(doc *cib.Document) {
	if rule.CompareVersions(m.Pacemaker, version.Pacemaker) >= 0 {
		return
	}
	read := option.NewReader(doc)
	written := read.Values(doc.Find("crm_config"), cib.PropertySet, read.At(0))
	for _, old := range option.Properties() {
		text, isSet := written.Lookup(old.ReplacedBy)
		if !isSet || old.ReplacedBy == "" || text == written.Text(old.Name) {
			continue
		}
		m.add(Lost, "PROPERTY_NAME", old.ReplacedBy+"="+text, fmt.Sprintf("is ignored before Pacemaker %s, so %s=%s would apply", version.Pacemaker,
			old.Name, written.Text(old.Name)), fmt.Sprintf("run: pcs property set %s=%s %s=", old.Name, text, old.ReplacedBy))
	}
}

// checkOwnAgents adds the findings for the agents and alerts that are part of gpcs.
func (m *Result) checkOwnAgents(doc *cib.Document, node *BackNodeFacts) {
	read, missing := option.NewReader(doc), map[string][]string{}
	for _, e := range cib.AllPrimitives(doc) {
		r, _ := read.Primitive(e)
		name := agentOf(r)
		isBuiltIn := builtin.Has(name.Standard, name.Provider, name.Type) ||
			name.IsStonith() && name.Type != builtin.WatchdogAgent && slices.Contains(builtin.FenceAgents(), name.Type)
		switch {
		case name.Standard == "ocf" && name.Provider == option.CheckProvider:
			m.add(Lost, "GPCS_AGENT", fmt.Sprintf("primitive '%s' (%s)", cib.ID(e), name), "exists only in gpcs, so it would fail under Pacemaker",
				"place the resources that depend on it by other means, and then delete it")
		case isBuiltIn && node != nil && !node.HasProgram(name):
			missing[name.String()] = append(missing[name.String()], cib.ID(e))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		m.add(Lost, "BUILTIN_AGENT", "agent "+name, "is built into gpcs and not installed on this node, so Pacemaker could not run "+report.Quote(missing[name]),
			"install the distribution's resource agents and fence agents")
	}
	for _, a := range cib.ReadAlerts(doc) {
		if (alert.Target{Path: a.Path}).IsBuiltin() {
			m.add(Lost, "GPCS_ALERT", fmt.Sprintf("alert '%s' (%s)", a.ID, a.Path), "exists only in gpcs, so Pacemaker would send nothing",
				"replace it with an alert agent")
		}
	}
}

// checkFenceDurations adds a finding for each duration that a built-in fence agent accepts and the installed one refuses.
func (m *Result) checkFenceDurations(doc *cib.Document) {
	read := option.NewReader(doc)
	for _, e := range cib.AllPrimitives(doc) {
		r, _ := read.Primitive(e)
		agent := agentOf(r)
		if !agent.IsStonith() {
			continue
		}
		params := read.Values(r, cib.InstanceAttributes, read.At(0)).Map()
		for _, name := range builtin.BuiltinOnlyDurations(agent.Type, params) {
			d, _ := strict.StoredDuration(builtin.FenceValue(params[name]))
			m.add(Lost, "FENCE_DURATION", fmt.Sprintf("%s=%s in primitive '%s'", name, params[name], cib.ID(e)),
				"is refused by the installed "+agent.Type+", which accepts only a number of seconds, so the device would fail",
				fmt.Sprintf("run: pcs stonith update %s %s=%.0f", cib.ID(e), name, math.Ceil(d.Seconds())))
		}
	}
}

// ownOption describes an option that Pacemaker ignores.
type ownOption struct {
	effect      Effect
	consequence string
	// likePacemaker is the value with which gpcs behaves as Pacemaker does, or "".
	likePacemaker string
}

var ownOptions = map[string]ownOption{
	option.HealthPort:              {Lost, "nothing would respond on that port, and a load balancer would take all nodes out of service", ""},
	option.HealthDrainTime:         {Differs, "a planned stop would not wait for the load balancer", "0"},
	option.FollowCheck:             {Lost, "the resource would no longer follow the check", ""},
	option.HealthCheck:             {Differs, "the resource would not be restarted if it hangs", ""},
	option.ClientTest:              {Differs, "no node would test the service as a client", option.ClientTestNone},
	option.EndConnections:          {Differs, "clients could keep waiting after a virtual IP has moved", "false"},
	option.FailureThreshold:        {Differs, "the first failed monitor would cause a recovery", "1"},
	option.KillLeftovers:           {Differs, "leftover processes would not be killed before a start", "false"},
	option.MonitorOnCrash:          {Differs, "only the next monitor would notice a crash", "false"},
	option.CrashDetection:          {Differs, "only the next monitor would notice a crash", "false"},
	option.TrustPowerStatus:        {Differs, "a node that is off would be replaced only after the token timeout", "false"},
	option.FencingPowerCheck:       {Differs, "a node that is off would be replaced only after the token timeout", "false"},
	option.Takeover:                {Differs, "all resources would wait for the fencing of a lost node", "fencing"},
	option.StatelessRequires:       {Differs, "resources without data would wait for the fencing of a lost node", "fencing"},
	option.CorosyncTimeouts:        {Differs, "a silent node would be lost after Corosync's timeouts", "true"},
	option.FencingStandbyThreshold: {Differs, "a node could be fenced again and again", "0"},
}

// checkOwnOptions adds the findings for the properties and meta attributes that only gpcs has.
func (m *Result) checkOwnOptions(doc *cib.Document) {
	for _, pair := range doc.Configuration().FindElements(".//nvpair") {
		if set := pair.Parent().Tag; set != cib.PropertySet && set != cib.MetaAttributes {
			continue
		}
		name, text := cib.Name(pair), cib.PairValue(pair)
		o, isOwn := ownOptions[name]
		if name == "fence-reaction" || name == "fencing-reaction" {
			o, isOwn = ownOption{Differs, "a fenced node that still runs would stay out of the cluster", ""}, text == "rejoin"
		}
		if flag, isFlag := value.Bool(text); !isOwn || text == o.likePacemaker || isFlag && fmt.Sprint(flag) == o.likePacemaker {
			continue
		}
		advice := ""
		if o.effect == Lost {
			advice = "replace what depends on this option, and then remove it"
		}
		m.add(o.effect, "GPCS_OPTION", name+"="+text+" in "+describeOwner(pair), "is ignored by Pacemaker, so "+o.consequence, advice)
	}
}

// checkTemporaryChanges adds the findings for the changes that gpcs would end by itself. Pacemaker keeps them for good.
func (m *Result) checkTemporaryChanges(doc *cib.Document) {
	const code, permanent = "TEMPORARY_CHANGE", ", and would become permanent under Pacemaker"
	for _, r := range override.Records(doc) {
		if subject := override.Describe(r.OverrideTarget); r.IsOwned() {
			m.add(Lost, code, subject, "belongs to a command on "+r.Owner.Node+permanent, "wait until that command has ended")
		} else {
			m.add(Lost, code, subject, "was set with --for "+strict.FormatDuration(r.Duration)+permanent,
				"end it, or repeat its command without --for to keep it")
		}
	}
	if u := unconfirmed.Read(doc); u != nil {
		m.add(Lost, code, u.String(), "awaits confirmation"+permanent, "confirm it with 'pcs apply --confirm', or wait for the rollback")
	}
	for _, id := range switchover.Resources(doc) {
		m.add(Lost, code, "switchover of "+id, "has temporary constraints, which would become permanent under Pacemaker",
			"wait until the switchover has ended; 'pcs status' shows what it waits for")
	}
	if rebootjob.Read(doc).Unfinished() {
		m.add(Lost, code, "rolling reboot", "is unfinished, and Pacemaker would not continue it", "let it finish, or abort it")
	}
	if drilljob.IsRunningIn(doc) {
		m.add(Lost, code, "drill", "is running, and Pacemaker would not continue it", "let it finish, or abort it")
	}
	for _, node := range cib.Nodes(doc) {
		if brake := fencingstandby.Stored(node); brake.InStandby() {
			name := cib.NodeName(node)
			m.add(Lost, "FENCING_STANDBY", "node "+name, "is in standby because "+brake.Reason()+". Pacemaker ignores that standby",
				"fix the cause and run 'pcs node unstandby "+name+"'. To keep the node in standby, then run 'pcs node standby "+name+"'")
		}
	}
}
