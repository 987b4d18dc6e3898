package lrm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
)

// TestScripts runs the scripts in testdata. Each script drives the real core of one node in virtual time, and plays the
// DC, the agents and the files of the operation record. After each command, the node's results are written to a real
// CIB, which the core then gets. To update the expected output, run the test with -rewrite.
//
// A block has one command on each line. Its output has one line for each effect:
//
//	save db: ...     the entry of db in the operation record is written, and its summary has changed
//	run start db     an agent starts; "adopt" instead waits for the agent of an earlier daemon
//	report ...       a result goes to the DC
//	submit ...       the operation record goes to the DC
//
// The node:
//
//	node [remote] [metadata=unknown]  starts over with a member that has joined, and the resource db
//	quietly                  hides the rest of the block's output, which an earlier block has shown
//	restart [run=ID]         a new daemon loads the record. With "run", cluster services have restarted too
//	close                    the daemon is about to exit
//	leave                    the node has left the cluster cleanly
//	join                     the DC admits the node, and asks for its record
//	lease expired|held       the node lacks its lease at the moment, or has it
//	lease lost               the core is told that the lease has ended at some time
//	release                  the node has released resources, and has not told the core which
//	withdraw [RSC]           the virtual IPs are removed, because the lease has ended
//	killed RSC               the node has killed the resource, because the lease has ended
//	recheck                  the lease is back, so the withdrawn resources are probed
//	notice RSC               the state of the resource is known to have changed
//	disconnect               a remote node loses the cluster's connection
//	lose writes|results      until the next restart, the record is not written, or results do not reach the CIB
//	wait DURATION            advances the clock, and ticks the core when it has asked for that
//
// Operations. OP is an action such as start, or "probe", or "cancel" for a monitor:
//
//	request OP RSC [interval=10s] [start-delay=0s] [NAME=VALUE...]  NAME is a parameter, or meta.NAME
//	end RSC OUTCOME          the agent exits: ok, error, not-running, promoted, timeout, lost, refused or cancelled
//	do OP RSC OUTCOME ...    request, then end
//	unkillable RSC           the agent has timed out, and has survived SIGKILL
//
// The CIB:
//
//	resource RSC [agent=CLASS:PROVIDER:TYPE] [action-parameters]  adds or replaces a resource
//	remove RSC               removes it from the configuration
//	location NAME=VALUE...   adds a location constraint with these XML attributes
//	property NAME=VALUE      sets a cluster property
//	cib erase                the status is lost, as after a restart of all daemons
//	cib cleanup RSC          the history of the resource is deleted
//	cib expire RSC           only its failure is deleted
//	cib pending OP RSC       the DC records an operation as pending
//	cib elsewhere RSC        another node has started the resource
//	cib fenced               the DC has fenced the daemon that joined last
//	cib cut-off              a fabric device has cut the node off from its storage
//	cib new-dc               a new DC asks for the unfinished operations
//
// Queries:
//
//	history RSC              prints the entries of the resource's history in the CIB
//	active                   prints the resources that may be active according to the record
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		n := &scriptNode{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			line := []string{d.Cmd}
			for _, arg := range d.CmdArgs {
				line = append(line, arg.String())
			}
			return n.run(t, strings.Join(line, " ")+"\n"+d.Input)
		})
	})
}

// scriptNode is the node n1, together with the CIB that receives its results.
type scriptNode struct {
	t       *testing.T
	output  string
	heading string // precedes the next line of output
	isQuiet bool

	core          *Core
	now           Now
	wakeAt        time.Time
	isRemote      bool
	lacksMetadata bool
	runID         string
	daemon, view  int
	membershipID  string // "" until the current daemon joins
	record        map[string]Entry
	agents        []Run // runs that have not ended
	unwritten     []ophistory.Result
	loses         string // the argument of the command "lose"

	doc       *cib.Document
	resources map[string]graph.Resource
	// config holds the XML of the configuration, by the tag of its section and a key.
	config map[string]map[string]string
}

var (
	reloadable = ophistory.Agent{Reload: ophistory.ReloadAgent, Restart: []string{"port"}}
	self       = ophistory.Node{ID: "1", Name: "n1"}
)

// outcomes holds the outcomes of agents, by their names in scripts.
var outcomes = map[string]ophistory.Outcome{
	"ok":          {},
	"error":       {RC: ophistory.RCError},
	"not-running": {RC: ophistory.RCNotRunning},
	"promoted":    {RC: ophistory.RCPromoted},
	"timeout":     {RC: ophistory.RCError, Status: cib.ExecTimeout},
	"lost":        {RC: ophistory.RCError, Status: cib.ExecError},
	"refused":     ophistory.NotStarted("released"),
	"cancelled":   {Status: cib.ExecCancelled},
}

// run executes a block of commands and returns its output.
func (n *scriptNode) run(t *testing.T, block string) string {
	n.t, n.output, n.isQuiet = t, "", false
	for line := range strings.Lines(strings.TrimSpace(block)) {
		args := strings.Fields(line)
		n.execute(args[0], args[1:])
		n.exchangeWithDC()
	}
	return n.output
}

func (n *scriptNode) printf(format string, args ...any) {
	if !n.isQuiet {
		n.output += n.heading + fmt.Sprintf(format, args...) + "\n"
	}
	n.heading = ""
}

// argument returns the value of the argument name=VALUE, or fallback.
func argument(args []string, name, fallback string) string {
	for _, arg := range args {
		if text, found := strings.CutPrefix(arg, name+"="); found {
			return text
		}
	}
	return fallback
}

func (n *scriptNode) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		n.t.Fatal(err)
	}
	return d
}

func (n *scriptNode) execute(command string, args []string) {
	switch command {
	case "node":
		n.reset(args)
	case "quietly":
		n.isQuiet = true
	case "restart":
		n.runID = argument(args, "run", n.runID)
		n.restart()
	case "close":
		n.perform(n.core.Close())
	case "leave":
		n.perform(n.core.Left(n.now))
	case "join":
		n.join()
	case "lease":
		n.now.NoLease = args[0] == "expired"
		if args[0] == "lost" {
			n.core.LeaseLost()
		}
	case "withdraw":
		n.now.Epoch++
		n.core.Withdrawn(n.now, args)
	case "release":
		n.now.Epoch++
	case "killed":
		n.now.Epoch++
		n.perform(n.core.Killed(n.now, []KilledResource{{ID: args[0]}}))
	case "recheck":
		n.perform(n.core.Recheck(n.now))
	case "notice":
		n.perform(n.core.RunMonitorsNow(n.now, args[0]))
	case "disconnect":
		n.core.SnapshotMonitors()
		_, effects := n.core.Cancel(n.now, "db", ophistory.Monitor, 10_000)
		n.perform(effects)
	case "lose":
		n.loses = args[0]
	case "wait":
		n.wait(n.duration(args[0]))
	case "request":
		_, effects := n.core.Do(n.now, n.operation(args))
		n.perform(effects)
	case "end":
		n.end(args[0], args[1])
	case "do":
		n.execute("request", args)
		n.end(args[1], args[2])
	case "unkillable":
		n.perform(n.core.Unkillable(n.now, n.agents[n.agentOf(args[0])].ID, outcomes["timeout"]))
	case "resource", "remove", "location", "property":
		n.editConfig(command, args)
	case "cib":
		n.editStatus(args[0], args[1:])
	case "history":
		n.printf("history of %s: %s", args[0], n.describeHistory(args[0]))
	case "active":
		n.printf("may be active: %s", cmp.Or(strings.Join(n.core.Active(), ", "), "nothing"))
	default:
		n.t.Fatalf("unknown command %q", command)
	}
}

func (n *scriptNode) reset(args []string) {
	wasQuiet := n.isQuiet
	*n = scriptNode{t: n.t, output: n.output, isQuiet: true, now: Now{Time: time.Unix(1000, 0)}, runID: "r1",
		isRemote: slices.Contains(args, "remote"), lacksMetadata: slices.Contains(args, "metadata=unknown"),
		record: map[string]Entry{}, resources: map[string]graph.Resource{}, config: map[string]map[string]string{}}
	n.editConfig("resource", []string{"db"})
	n.restart()
	if !n.isRemote {
		n.join()
		n.exchangeWithDC()
	}
	n.isQuiet = wasQuiet
}

func (n *scriptNode) restart() {
	n.daemon++
	n.membershipID, n.loses = "", ""
	n.agents, n.unwritten = nil, nil
	if n.isRemote {
		n.core = NewRemote()
		return
	}
	n.core = New(0)
	n.core.SetServices(Services{RunID: n.runID, Agent: func(graph.Resource) *ophistory.Agent {
		if n.lacksMetadata {
			return nil
		}
		return &reloadable
	}})
	var entries []Entry
	for _, id := range slices.Sorted(maps.Keys(n.record)) {
		entries = append(entries, n.record[id])
	}
	n.core.Restore(n.now, entries)
	n.perform(n.core.Tick(n.now))
}

func (n *scriptNode) join() {
	n.view++
	n.membershipID = fmt.Sprintf("%d-%d", n.daemon, n.view)
	state := cib.NewElement("node_state", "id", "1", "uname", "n1", "crmd", "online", "incarnation", n.membershipID)
	state.AddChild(cib.NewTransient("1", ophistory.AwaitRecord("1", n.membershipID)))
	n.change(cib.ModifyStatus(state))
}

// exchangeWithDC writes the node's results to the CIB, and passes the CIB to the core, until no result is left.
func (n *scriptNode) exchangeWithDC() {
	if n.membershipID == "" || n.loses == "results" {
		return
	}
	for {
		hasRecord := ophistory.HasRecord(n.unwritten)
		agent := func(ophistory.Op) ophistory.Agent {
			if hasRecord {
				return ophistory.Agent{} // a new daemon has not loaded any metadata yet
			}
			return reloadable
		}
		n.change(ophistory.Batch(n.doc, self, n.unwritten, agent, n.now.Unix())...)
		n.unwritten = nil
		if hasRecord {
			n.core.Submitted()
		}
		n.perform(n.core.Document(n.now, n.doc, "1", n.membershipID))
		if len(n.unwritten) == 0 {
			return
		}
	}
}

func (n *scriptNode) wait(d time.Duration) {
	start, end := n.now.Time, n.now.Add(d)
	for !n.wakeAt.IsZero() && !n.wakeAt.After(end) {
		n.now.Time, n.wakeAt = n.wakeAt, time.Time{}
		n.heading = fmt.Sprintf("after %v:\n", n.now.Sub(start))
		n.perform(n.core.Tick(n.now))
	}
	n.now.Time = end
	n.heading = ""
}

// operation returns the operation for the arguments OP RSC NAME=VALUE...
func (n *scriptNode) operation(args []string) ophistory.Op {
	op := ophistory.Op{Rsc: n.resources[args[1]], Operation: args[0], TimeoutMS: 10_000, TransitionKey: "1:1:0:dc",
		StartDelayMS: n.duration(argument(args, "start-delay", "0s")).Milliseconds()}
	switch args[0] {
	case "probe":
		op.Operation, op.TransitionKey = ophistory.Monitor, "1:1:7:dc"
	case ophistory.Cancel:
		op.Attrs = []value.Attr{{Name: "CRM_meta_operation", Value: ophistory.Monitor}}
		fallthrough
	case ophistory.Monitor:
		op.IntervalMS = n.duration(argument(args, "interval", "10s")).Milliseconds()
	}
	for _, arg := range args[2:] {
		if name, text, found := strings.Cut(arg, "="); found && name != "interval" && name != "start-delay" {
			op.Attrs = append(op.Attrs, value.Attr{Name: strings.Replace(name, "meta.", "CRM_meta_", 1), Value: text})
		}
	}
	return op
}

// agentOf returns the index in n.agents of the resource's agent.
func (n *scriptNode) agentOf(rsc string) int {
	i := slices.IndexFunc(n.agents, func(run Run) bool { return run.Op.Rsc.ID == rsc })
	if i < 0 {
		n.t.Fatalf("no agent of %s is running", rsc)
	}
	return i
}

func (n *scriptNode) end(rsc, outcome string) {
	out, found := outcomes[outcome]
	if !found {
		n.t.Fatalf("unknown outcome %q", outcome)
	}
	i := n.agentOf(rsc)
	run := n.agents[i]
	n.agents = slices.Delete(n.agents, i, i+1)
	n.perform(n.core.Ended(n.now, run.ID, out))
}

func (n *scriptNode) perform(effects []Effect) {
	for _, effect := range effects {
		switch e := effect.(type) {
		case Save:
			n.store(e.Entry)
		case Run:
			n.agents = append(n.agents, e)
			verb := "run"
			if e.Adopt {
				verb = "adopt"
			}
			n.printf("%s %s", verb, describeOp(e.Op))
		case Abort:
			n.printf("kill the agent")
		case Report:
			n.unwritten = append(n.unwritten, e.Result)
			if e.Result.Record != nil {
				n.printRecord(e.Result.Record)
			} else {
				n.printf("report %s", describeResult(e.Result))
			}
		case Wake:
			n.wakeAt = e.At
		}
	}
}

func (n *scriptNode) store(e Entry) {
	if n.isRemote || n.loses == "writes" {
		return
	}
	if text := describeEntry(e); text != describeEntry(n.record[e.Rsc.ID]) {
		n.printf("save %s: %s", e.Rsc.ID, text)
	}
	n.record[e.Rsc.ID] = e
	if e.Empty() {
		delete(n.record, e.Rsc.ID)
	}
}

func (n *scriptNode) change(ops ...cib.Op) {
	if len(ops) == 0 {
		return
	}
	doc, err := txn.Apply(n.doc, txn.Request{Ops: ops}, "")
	if err != nil {
		n.t.Fatal(err)
	}
	n.doc = doc
}

func (n *scriptNode) editConfig(command string, args []string) {
	section, key, xml := "resources", args[0], ""
	switch command {
	case "resource":
		agent := strings.Split(argument(args, "agent", "ocf:test:db"), ":")
		n.resources[key] = graph.Resource{ID: key, Class: agent[0], Provider: agent[1], Type: agent[2]}
		xml = fmt.Sprintf(`<primitive id="%s" class="%s" provider="%s" type="%s">`, key, agent[0], agent[1], agent[2])
		if agent[2] == "fence_scsi" {
			xml += `<meta_attributes id="m"><nvpair id="p" name="provides" value="unfencing"/></meta_attributes>`
		}
		if slices.Contains(args, "action-parameters") {
			xml += `<operations><op id="o" name="start" interval="0s"><instance_attributes id="i">` +
				`<nvpair id="v" name="port" value="1"/></instance_attributes></op></operations>`
		}
		xml += `</primitive>`
	case "location":
		section, xml = "constraints", `<rsc_location id="l" node="n1" score="0"`
		for _, arg := range args {
			xml += " " + strings.Replace(arg, "=", `="`, 1) + `"`
		}
		xml += "/>"
	case "property":
		name, text, _ := strings.Cut(key, "=")
		section, xml = "cluster_property_set", fmt.Sprintf(`<nvpair id="%s" name="%[1]s" value="%s"/>`, name, text)
	}
	if n.config[section] == nil {
		n.config[section] = map[string]string{}
	}
	n.config[section][key] = xml
	status := "<status/>"
	if n.doc != nil {
		status = string(cib.Print(n.doc.Find("status")))
	}
	n.rebuildCIB(status)
}

func (n *scriptNode) rebuildCIB(status string) {
	content := func(tag string) string { return strings.Join(slices.Sorted(maps.Values(n.config[tag])), "") }
	epoch := int64(1)
	if n.doc != nil {
		epoch = n.doc.Version().Epoch + 1
	}
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib admin_epoch="0" epoch="%d" num_updates="0"><configuration>`+
		`<crm_config><cluster_property_set id="options">%s</cluster_property_set></crm_config>`+
		`<resources>%s</resources><constraints>%s</constraints></configuration>%s</cib>`,
		epoch, content("cluster_property_set"), content("resources"), content("constraints"), status))
	if err != nil {
		n.t.Fatal(err)
	}
	n.doc = doc
}

func (n *scriptNode) editStatus(change string, args []string) {
	switch change {
	case "erase":
		n.rebuildCIB("<status/>")
	case "cleanup":
		n.change(cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("1", args[0])})
	case "expire":
		path := cib.HistoryPath("1", args[0]) + "/lrm_rsc_op[@id='" + args[0] + lastFailureSuffix + "']"
		n.change(cib.Op{Kind: cib.Delete, Path: path})
	case "pending":
		n.unwritten = append(n.unwritten, ophistory.PendingOp(n.operation(args), 99, n.now.Unix()))
	case "elsewhere":
		start := ophistory.Result{Op: n.operation([]string{ophistory.Start, args[0]})}
		n.change(ophistory.Changes(n.doc, ophistory.Node{ID: "2", Name: "n2"}, start, reloadable, n.now.Unix())...)
	case "fenced":
		fenced := cib.Incarnation(cib.NodeState(n.doc, "1"))
		n.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "1", "fenced", fenced)))
	case "cut-off":
		record := fence.Record{ID: "f1", Target: "n1", Action: fence.Off, State: fence.Success, Fabric: true}
		n.change(fence.Append(n.doc, fence.Chain(record, ""))...)
	case "new-dc":
		state := cib.NewElement("node_state", "id", "1")
		state.AddChild(cib.NewTransient("1", ophistory.AwaitResults("1", n.membershipID)))
		n.change(cib.ModifyStatus(state))
	default:
		n.t.Fatalf("unknown change %q", change)
	}
}

func (n *scriptNode) printRecord(record *ophistory.NodeRecord) {
	switch {
	case record.Update:
		n.printf("submit the unfinished operations")
	case record.IsPause:
		n.printf("submit the record, as a pause")
	default:
		n.printf("submit the record")
	}
	for _, history := range record.Histories {
		for _, res := range history.Results {
			n.printf("    resumed: %s", describeResult(res))
		}
	}
	for _, rsc := range record.Doubtful {
		n.printf("    in doubt: %s", rsc)
	}
	for _, res := range record.Results {
		n.printf("    %s", describeResult(res))
	}
	if record.KeptResources {
		n.printf("    the node has kept resources")
	}
}

// describeHistory lists the entries of a resource's history as ID=OPERATION:OUTCOME.
func (n *scriptNode) describeHistory(rsc string) string {
	var list []string
	if history := cib.History(n.doc, "1", rsc); history != nil {
		for _, e := range cib.OperationsWithRecovered(history) {
			op := cib.ReadEntry(e)
			id := strings.TrimSuffix(strings.TrimPrefix(op.ID, rsc+"_"), "_0")
			outcome := describeOutcome(ophistory.Outcome{RC: op.ExitStatus, Status: op.ExecStatus})
			list = append(list, fmt.Sprintf("%s=%s:%s", id, op.Task, outcome))
		}
	}
	slices.Sort(list)
	return cmp.Or(strings.Join(list, " "), "none")
}

func operationName(op ophistory.Op) string {
	if op.Probe() {
		return "probe"
	}
	return op.Operation
}

func describeOp(op ophistory.Op) string {
	text := operationName(op) + " " + op.Rsc.ID
	if op.IntervalMS > 0 {
		text += fmt.Sprint("/", time.Duration(op.IntervalMS)*time.Millisecond)
	}
	for _, a := range withoutMeta(op.Attrs) {
		text += " " + a.Name + "=" + a.Value
	}
	return text
}

func describeOutcome(out ophistory.Outcome) string {
	switch {
	case out.Status == cib.ExecPending:
		return "pending"
	case out.Status == cib.ExecCancelled:
		return "cancelled"
	}
	for name, known := range outcomes {
		if out.RC == known.RC && out.Status == known.Status {
			return name
		}
	}
	return fmt.Sprintf("rc=%d status=%d", out.RC, out.Status)
}

func describeResult(res ophistory.Result) string {
	text := describeOp(res.Op) + ": " + describeOutcome(res.Outcome)
	if res.Reason != "" {
		text += " (" + res.Reason + ")"
	}
	switch {
	case res.Recovered != nil && res.RecoveredApplies:
		text += ", with the failed " + operationName(res.Recovered.Op) + ", which still applies"
	case res.Recovered != nil:
		text += ", with the failed " + operationName(res.Recovered.Op) + ", which is only shown"
	}
	for _, earlier := range res.Unrecovered {
		text += "\n    instead: " + describeResult(earlier)
	}
	return text
}

func describeEntry(e Entry) string {
	var facts []string
	add := func(isTrue bool, fact string) {
		if isTrue {
			facts = append(facts, fact)
		}
	}
	add(e.Connected, "connected")
	add(e.Active, "active")
	add(e.Active && e.Run == "", "in doubt")
	add(e.Released, "released")
	add(len(e.Monitors) > 0, "monitored")
	if e.Failure != nil {
		facts = append(facts, "failed "+operationName(e.Failure.Op))
	}
	if e.Recovered != nil {
		facts = append(facts, "recovered from a failed "+operationName(e.Recovered.Op))
	}
	if e.InFlight != nil {
		facts = append(facts, operationName(e.InFlight.Op)+" in flight")
		add(e.InFlight.Unkillable, "unkillable")
	}
	return cmp.Or(strings.Join(facts, ", "), "no entry")
}
