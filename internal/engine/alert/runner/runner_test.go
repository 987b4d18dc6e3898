package runner

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"gpcs/internal/cib"
	"gpcs/internal/engine/alert"
	"gpcs/test/testutil/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// agent appends the node name to a file named after the recipient. It hangs if the recipient's name starts with "slow"
// and the node is "first".
const agent = `#!/bin/sh
case $CRM_alert_recipient in
slow*) [ "$CRM_alert_node" = first ] && { echo begun >>DIR/slow; sleep 1000 & wait; } ;;
esac
echo "$CRM_alert_node" >>DIR/$CRM_alert_recipient
`

type testBed struct {
	dir     string
	runner  *Runner
	targets []alert.Target
}

func start(t *testing.T, o Options, timeout string, recipients ...string) *testBed {
	t.Helper()
	b := &testBed{dir: t.TempDir(), runner: New(o)}
	path := filepath.Join(b.dir, "agent")
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(agent, "DIR", b.dir)), 0o755); err != nil {
		t.Fatal(err)
	}
	text := `<alert id="a" path="` + path + `"><meta_attributes id="m"><nvpair id="n" name="timeout" value="` + timeout + `"/></meta_attributes>`
	for _, r := range recipients {
		text += `<recipient id="` + r + `" value="` + r + `"/>`
	}
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><alerts>` +
		text + `</alert></alerts></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	b.targets = alert.Targets(doc, time.Now())
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- b.runner.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-ended })
	return b
}

func (b *testBed) send(names ...string) {
	for _, n := range names {
		b.runner.Send(b.targets, alert.NodeChanged(n, "1", true))
	}
}

func (b *testBed) received(recipient string) []string {
	data, _ := os.ReadFile(filepath.Join(b.dir, recipient)) // a missing file means no alerts yet
	return strings.Fields(string(data))
}

func (b *testBed) await(t *testing.T, recipient string, want ...string) {
	t.Helper()
	wait.NoError(t, func() error {
		if got := b.received(recipient); !slices.Equal(got, want) {
			return fmt.Errorf("%s received %v, want %v", recipient, got, want)
		}
		return nil
	})
}

func TestRunner_DeliversInOrder(t *testing.T) {
	b := start(t, Options{SlowAfter: time.Hour}, "30s", "a", "b")
	names := strings.Fields("one two three four five six seven eight nine ten")
	b.send(names...)
	b.await(t, "a", names...)
	b.await(t, "b", names...)
}

func TestRunner_SlowAgentDelaysOthersOnlyBriefly(t *testing.T) {
	b := start(t, Options{SlowAfter: time.Millisecond}, "30s", "slow", "quick")
	b.send("first")
	b.await(t, "slow", "begun")
	b.await(t, "quick", "first") // with such a short SlowAfter, the second alert could overtake the first
	b.send("second")
	b.await(t, "quick", "first", "second")
	b.await(t, "slow", "begun", "second")
}

// SlowAfter is an hour, so the second agent can run only because the first one was killed.
func TestRunner_KillsHungAgent(t *testing.T) {
	b := start(t, Options{SlowAfter: time.Hour}, "200ms", "slow")
	b.send("first", "second")
	b.await(t, "slow", "begun", "second")
}

func TestRunner_RunsNoAgentWithoutAccount(t *testing.T) {
	asked := make(chan bool, 1)
	b := start(t, Options{Account: func() (int, int, bool) { asked <- true; return 0, 0, false }}, "30s", "a")
	b.send("first")
	<-asked
	if received := b.received("a"); len(received) > 0 {
		t.Error("the agent ran although its user does not exist")
	}
}

// An environment that another node has built is passed to the agent unchanged.
func TestExec_UsesGivenEnvironment(t *testing.T) {
	b := start(t, Options{}, "30s", "a")
	b.runner.Exec(b.targets[0], []string{"CRM_alert_recipient=b", "CRM_alert_node=far"})
	b.await(t, "b", "far")
}

func TestRunner_RemembersFailureUntilSuccess(t *testing.T) {
	changed := make(chan struct{}, 2)
	b := start(t, Options{FailuresChanged: func() { changed <- struct{}{} }}, "30s", "a")
	output := filepath.Join(b.dir, "a")
	if err := os.Mkdir(output, 0o755); err != nil { // the agent cannot append to a directory
		t.Fatal(err)
	}
	b.send("one")
	<-changed
	if got := b.runner.Failure(b.targets[0]); !strings.Contains(got, "status") {
		t.Errorf("Failure() = %q after a failure, want the exit status", got)
	}
	if err := os.Remove(output); err != nil {
		t.Fatal(err)
	}
	b.send("two")
	<-changed
	if got := b.runner.Failure(b.targets[0]); got != "" || b.runner.HasFailures() {
		t.Errorf("Failure() = %q after a success, want none", got)
	}
}
