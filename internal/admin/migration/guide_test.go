package migration

import (
	"strings"
	"testing"
)

func TestGuide_Stages(t *testing.T) {
	passed := &Result{Complete: true, Version: "0.4.0", Maintenance: true}
	failed := &Result{List: []Finding{{Effect: Lost, Subject: "key", Text: "is missing"}}}
	locks := &Result{Complete: true, List: []Finding{{Code: lockManagerCode, Effect: Differs, Subject: "DLM", Text: "runs"}}}
	var (
		oldUp, oldDown = Node{Stack: Pacemaker, Running: true}, Node{Stack: Pacemaker}
		newUp, newDown = Node{Stack: Gpcs, Running: true, Check: passed}, Node{Stack: Gpcs, Check: passed}
		silent         = Node{Error: "timed out"}
	)
	const on, off = "maintenance-mode=true", "maintenance-mode=false"
	for name, c := range map[string]struct {
		n1, n2      Node
		live        string // properties of the cluster on n1, or "" if it is stopped
		isAlone     bool   // n2 is not a member of that cluster
		back, force bool
		stage       Stage
		command     string // "refuse" if there must be a problem, and "end" if the caller ends maintenance mode
		text        string
	}{
		"prepare":           {n1: oldUp, n2: oldUp, live: off, stage: Prepare, command: "pcs property set " + on, text: "n2: Pacemaker is running; its files were not checked"},
		"node is offline":   {n1: oldUp, n2: oldDown, live: off, isAlone: true, stage: Prepare, command: "refuse", text: "n2 is not online"},
		"pcsd is down":      {n1: oldUp, n2: silent, live: on, force: true, stage: Unknown, command: "refuse", text: "n2: not examined"},
		"check fails":       {n1: Node{Stack: Pacemaker, Check: failed}, n2: oldUp, live: off, stage: Prepare, command: "refuse", text: "n1: key: is missing"},
		"check is forced":   {n1: Node{Stack: Pacemaker, Check: failed}, n2: oldUp, live: on, force: true, stage: Stop, command: "pcs cluster stop --all"},
		"lock manager":      {n1: Node{Stack: Pacemaker, Check: locks}, n2: oldUp, live: on, force: true, stage: Stop, command: "refuse"},
		"partitioned":       {n1: oldUp, n2: oldUp, live: on, isAlone: true, stage: Stop, command: "refuse", text: "n2 runs cluster services but"},
		"runs elsewhere":    {n1: oldDown, n2: oldUp, stage: Unknown, command: "refuse", text: "run this command on n2"},
		"two clusters":      {n1: oldUp, n2: newUp, live: on, isAlone: true, stage: Stop, command: "pcs cluster stop --force n1", text: "two separate clusters"},
		"install":           {n1: newDown, n2: oldDown, stage: Install, text: "Install gpcs on n2,"},
		"started too early": {n1: newUp, n2: oldDown, live: off, isAlone: true, stage: Install, command: "refuse", text: "without maintenance mode"},
		"silent node":       {n1: newDown, n2: silent, force: true, stage: Unknown, command: "refuse", text: "n2 could not be examined: timed out"},
		"start":             {n1: newDown, n2: newDown, stage: Start, command: "pcs cluster start --all"},
		"unchecked node":    {n1: newDown, n2: Node{Stack: Gpcs, Error: "denied"}, force: true, stage: Start, command: "refuse", text: "n2 could not be checked: denied"},
		"SBD on one node":   {n1: newDown, n2: Node{Stack: Gpcs, Check: passed, SBD: true}, stage: Start, command: "refuse", text: "SBD is enabled on n2"},
		"cold":              {n1: newDown, n2: Node{Stack: Gpcs, Check: &Result{Version: "1"}}, stage: Start, command: "pcs cluster start --all", text: "CIB on n2 is not in"},
		"has not joined":    {n1: newUp, n2: newUp, live: on, isAlone: true, stage: Resume, command: "refuse", text: "have not joined the cluster: n2"},
		"never joined":      {n1: newUp, n2: silent, live: on, isAlone: true, stage: Unknown, command: "refuse"},
		"member, no token":  {n1: newUp, n2: silent, live: on, stage: Resume, command: "end"},
		"done":              {n1: newUp, n2: newUp, live: off, stage: Done, text: "All nodes run gpcs"},
		"back: prepare":     {back: true, n1: newUp, n2: newUp, live: off, stage: Prepare, command: "pcs property set " + on, text: "'gpcs migrate back' again"},
		"back: never ends":  {back: true, n1: newUp, n2: newUp, live: on, stage: Stop, command: "pcs cluster stop --all"},
		"back: check fails": {back: true, n1: oldDown, n2: Node{Stack: Gpcs, Check: failed}, stage: Install, command: "refuse"},
		"back: install":     {back: true, n1: oldUp, n2: newDown, live: on, isAlone: true, stage: Install, text: "Install Pacemaker on n2,"},
		"back: resume":      {back: true, n1: oldUp, n2: oldUp, live: on, stage: Resume, command: endCommand},
	} {
		c.n1.Name, c.n2.Name = "n1", "n2"
		cluster := Cluster{Back: c.back, Force: c.force, Nodes: []Node{c.n1, c.n2}, Local: "n1", Now: now}
		if c.live != "" {
			cluster.Live, cluster.LiveStack = fixture{properties: c.live}.doc(t), c.n1.Stack
		}
		if c.isAlone {
			status := cluster.Live.Section("status")
			status.RemoveChild(status.ChildElements()[1])
		}
		step := Guide(cluster)
		if step.Stage != c.stage || outcome(step) != c.command {
			t.Errorf("%s: stage %q with %q, want %q with %q\n%s", name, step.Stage, outcome(step), c.stage, c.command, step.Text())
		}
		wantText(t, name, step.Text(), c.text)
	}
}

// A disabled DLM keeps running if maintenance mode was set before it had stopped.
func TestGuide_RefusesWhileLockManagerIsActive(t *testing.T) {
	dlm := `<clone id="dlm-clone">` + pairs("meta_attributes", "m", "target-role=Stopped") + primitive("dlm", "ocf:pacemaker:controld", "") + `</clone>`
	for _, c := range []struct {
		third                          Stack
		maintenance, probe, want, text string
	}{
		{Pacemaker, "true", "dlm=0", "refuse", "end maintenance mode"},
		{Gpcs, "true", "dlm=0", "refuse", "keep maintenance mode"},
		{Pacemaker, "false", "dlm=0", "refuse", "still active: dlm."},
		{Pacemaker, "true", "dlm=7", "pcs cluster stop --all", ""},
	} {
		live := fixture{properties: "maintenance-mode=" + c.maintenance, resources: dlm, probes: [2]string{"dlm=7", c.probe}}
		step := Guide(Cluster{Force: true, Local: "n1", Live: live.doc(t), LiveStack: Pacemaker, Now: now,
			Nodes: []Node{{Name: "n1", Stack: Pacemaker}, {Name: "n2", Stack: Pacemaker}, {Name: "n3", Stack: c.third}}})
		if outcome(step) != c.want {
			t.Errorf("%+v: got %q\n%s", c, outcome(step), step.Text())
		}
		wantText(t, c.probe, step.Text(), c.text)
	}
}

func outcome(s Step) string {
	switch {
	case s.EndsMaintenance:
		return "end"
	case len(s.Problems) > 0:
		return "refuse" + s.Command
	}
	return s.Command
}

func resumed(t *testing.T, f fixture, stack Stack) Cluster {
	f.properties += " maintenance-mode=true"
	return Cluster{Back: stack == Pacemaker, Force: true, Local: "n1", Live: f.doc(t), LiveStack: stack, Now: now, Nodes: []Node{{Name: "n1"}, {Name: "n2"}}}
}

func TestGuide_EndsMaintenanceOnlyIfNothingIsDisrupted(t *testing.T) {
	const ends, waits, refuses = "ends", "waits", "refuses"
	onN1 := [2]string{"web=0", "web=7"}
	remote := func(meta string) string {
		return primitive("r1", "ocf:pacemaker:remote", pairs("meta_attributes", "m", meta))
	}
	location := func(attributes string) string { return `<rsc_location id="l" rsc="web" ` + attributes + `/>` }
	for name, c := range map[string]struct {
		fixture
		want, text string
	}{
		"running":         {fixture{resources: web, probes: onN1}, ends, ""},
		"only a start":    {fixture{resources: web, probes: [2]string{"web=7", "web=7"}}, ends, "web would start on n1"},
		"not probed":      {fixture{resources: web, probes: [2]string{"web=7"}}, waits, "not been probed yet: web on n2"},
		"probe in flight": {fixture{resources: web, probes: [2]string{"web=7", "web=pending"}}, waits, "web on n2"},
		"no probes":       {fixture{resources: web, properties: "enable-startup-probes=false"}, refuses, "enable-startup-probes is false"},
		"move":            {fixture{resources: web, probes: onN1, constraints: location(`node="n2" score="50"`)}, refuses, "web would move from n1 to n2"},
		"standby":         {fixture{resources: web, probes: onN1, permanent: [2]string{"standby=on"}}, refuses, "stop web on n1"},
		"runs twice":      {fixture{resources: web, probes: [2]string{"web=0", "web=0"}}, refuses, "stop web on n2"},
		"failed probe":    {fixture{resources: web, probes: [2]string{"web=1", "web=7"}}, refuses, "stop web on n1"},
		"lost attribute":  {fixture{resources: web, probes: onN1, constraints: needs("role")}, refuses, "The attribute role is not set on any node"},
		"dampened ping": {fixture{resources: web + ping, constraints: needs("pingd"), probes: [2]string{"web=0 up=0", "web=7 up=0"},
			transient: [2]string{"pingd=1"}}, waits, "up has not set the attribute pingd on n2"},
		"ping": {fixture{resources: web + ping, constraints: needs("pingd"), probes: [2]string{"web=0 up=0", "web=7 up=0"},
			transient: [2]string{"pingd=1", "pingd=1"}}, ends, ""},
		"lost score": {fixture{resources: db, probes: [2]string{"db=8", "db=0"}}, refuses, "crm_attribute --promotion db --node n1 --update SCORE"},
		"score":      {fixture{resources: db, probes: [2]string{"db=8", "db=0"}, transient: [2]string{"master-db=10"}}, ends, ""},
		"never probed": {fixture{resources: web, probes: [2]string{"web=7"}, constraints: location(`node="n2" score="0" resource-discovery="never"`)},
			refuses, "is not probed on n2, where it may be running"},
		"banned and never probed": {
			fixture{resources: web, probes: [2]string{"web=7"}, constraints: location(`node="n2" score="-INFINITY" resource-discovery="never"`)}, ends, ""},
		"banned by a lost attribute": {fixture{resources: web, probes: [2]string{"web=7"}, transient: [2]string{"role=1"},
			constraints: strings.Replace(needs("role"), `rsc="web"`, `rsc="web" resource-discovery="never"`, 1)}, refuses, "is not probed on n2"},
		"agent is missing": {fixture{resources: web, probes: [2]string{"web=7", "web=5"}}, refuses, "may be running on n2"},
		"banned and not installed": {fixture{resources: web, probes: [2]string{"web=7", "web=5"}, constraints: location(`node="n2" score="-INFINITY"`)},
			ends, ""},
		"may be promoted twice": {fixture{resources: db, probes: [2]string{"db=0", "db=5"}, transient: [2]string{"master-db=10"}},
			refuses, "db would be promoted on n1, but may be running on n2"},
		"remote node":          {fixture{resources: remote(""), probes: [2]string{"r1=7", "r1=7"}}, refuses, "the resources on r1 are unknown"},
		"disabled remote node": {fixture{resources: remote("target-role=Stopped"), probes: [2]string{"r1=7", "r1=7"}}, ends, ""},
	} {
		step := Guide(resumed(t, c.fixture, Gpcs))
		got := refuses
		if step.EndsMaintenance {
			got = ends
		} else if step.Awaited() != "" {
			got = waits
		}
		if got != c.want || step.IsResumable() != (got == ends) {
			t.Errorf("%s: the guide %s, want that it %s\n%s", name, got, c.want, step.Text())
		}
		wantText(t, name, step.Text(), c.text)
	}
}

// Such a cluster is past its migration. It may be in maintenance mode for the way back.
func TestGuide_KeepsMaintenanceOfClusterThatHasManagedResources(t *testing.T) {
	c := resumed(t, fixture{resources: web, probes: [2]string{"web=0", "web=7"}}, Gpcs)
	op := c.Live.Root().FindElement(".//lrm_rsc_op")
	for name, value := range map[string]string{"operation": "start", "transition-key": "1:1:0:x", "transition-magic": "0:0;1:1:0:x"} {
		op.CreateAttr(name, value)
	}
	step := Guide(c)
	if step.EndsMaintenance || step.Command != endCommand {
		t.Errorf("the guide ends maintenance mode, or does not show the command:\n%s", step.Text())
	}
	wantText(t, "after a start", step.Text(), "may have another purpose", "pcs resource refresh")
}

func TestGuide_PacemakersSchedulerMustAgree(t *testing.T) {
	for _, operation := range []string{"start", "stop"} {
		c := resumed(t, fixture{resources: web, probes: [2]string{"web=0", "web=7"}}, Pacemaker)
		c.PacemakerGraph = transition(operation + " web n1")
		if step := Guide(c); step.EndsMaintenance || (step.Command == endCommand) != (operation == "start") {
			t.Errorf("if Pacemaker would %s web, the step is:\n%s", operation, step.Text())
		}
	}
}

// transition returns a graph with one action for each "OPERATION RESOURCE NODE".
func transition(actions ...string) []byte {
	text := "<transition_graph>"
	for _, action := range actions {
		f := strings.Fields(action)
		text += `<synapse><action_set><rsc_op id="` + action + `" operation="` + f[0] + `" on_node="` + f[2] + `"><primitive id="` + f[1] +
			`"/></rsc_op></action_set></synapse>`
	}
	return []byte(text + "</transition_graph>")
}
