package testnode

import (
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/jobrecord"
)

// Load replaces the CIB and marks the cluster as running. react stands in for the cluster: it is applied to the CIB now
// and after each change.
func (n *Node) Load(doc *cib.Document, react func(*cib.Document) error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.doc, n.react, n.state.Running = doc, react, true
	return react(doc)
}

// ShowRecords marks the cluster as running, and simulates the progress of a job. Each read of the DC's CIB finds the
// next record in the status section. The last record stays.
func (n *Node) ShowRecords(records ...*cib.Element) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.records, n.state.Running = records, true
}

// nextRecord stores the next record of ShowRecords, if there is one. The caller holds n.mu.
func (n *Node) nextRecord() {
	if len(n.records) > 0 {
		jobrecord.Replace(n.doc, n.records[0].Tag, n.records[0])
		n.records = n.records[1:]
	}
}

// FailReads marks the cluster as running, and makes all reads of the CIB fail with err.
func (n *Node) FailReads(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.readError, n.state.Running = err, true
}

// CIB returns a copy of the CIB.
func (n *Node) CIB() *cib.Document {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.doc.Copy()
}

// TookRequest reports whether the node has received a request to refresh or fence since the last call. The fake cluster
// accepts these requests without acting on them.
func (n *Node) TookRequest() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	took := n.tookRequest
	n.tookRequest = false
	return took
}

func (n *Node) takeRequest() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.tookRequest = true
	return nil
}

// SetFenceTests sets the results of the fence device tests. The members that ran them are online.
func (n *Node) SetFenceTests(tests ...api.FenceTest) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state.Fencing, n.state.View.Members = tests, nil
	for _, t := range tests {
		n.state.View.Members = append(n.state.View.Members, api.Member{Name: t.Node, Online: true})
	}
}

// AddOfflineMember adds a member that is offline to the node's view.
func (n *Node) AddOfflineMember(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state.View.Members = append(n.state.View.Members, api.Member{Name: name})
}

func (n *Node) recordCommand(line string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if line != "" {
		n.commands = append(n.commands, line)
	}
}

// TakeRecordedCommands returns the command lines that a real cluster would have added to its history since the last
// call.
func (n *Node) TakeRecordedCommands() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	commands := n.commands
	n.commands = nil
	return commands
}
