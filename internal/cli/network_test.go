package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools"
	"gpcs/test/testutil/testnode"
)

func TestMain(m *testing.M) {
	env := console.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Root: paths.FromEnv()}
	programs := map[string]func(){"pcs": func() { os.Exit(Main(context.Background(), env, os.Args[1:])) }}
	for name := range tools.Tools() {
		programs[name] = func() {
			status, _ := RunTool(context.Background(), env, name, os.Args[1:])
			os.Exit(status)
		}
	}
	testscript.Main(m, programs)
}

// TestNetwork runs scripts against real API servers on loopback addresses, with a fake cluster behind each server. The
// scripts can use these commands:
//
//	node NAME IP           start a node under $WORK/NAME and set $NAME_port and $NAME_addr
//	on NAME                run the following pcs commands on this node
//	die NAME               stop the node
//	break NAME COMMAND     make the node die when it receives this command
//	recert NAME            restart the node with a new certificate
//	outdate NAME           make the node act like an old gpcs that does not report its version
//	quorum NAME ONLINE...  make the node see these members online, out of three
//	asked NAME dc|own      check whether the last CIB request was for the DC's copy or the node's own
//	unreadable NAME        make the node's cluster run, and fail to return the CIB
//	records NAME FILE...   make successive reads of the CIB on the node find these job records
//	rival NAME N           make the next N CIB changes on the node conflict with a concurrent change
func TestNetwork(t *testing.T) { testscript.Run(t, networkParams(t, "testdata/network")) }

func networkParams(t *testing.T, dir string) testscript.Params {
	return testscript.Params{
		Dir: dir,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"node": func(ts *testscript.TestScript, _ bool, args []string) {
				n := &testnode.Node{Name: args[0], IP: args[1], Root: paths.Root(ts.MkAbs(args[0]))}
				ts.Check(n.Prepare())
				ts.Check(n.Start(0))
				nodesOf(ts)[n.Name] = n
				ts.Setenv(n.Name+"_port", strconv.Itoa(n.Port))
				ts.Setenv(n.Name+"_addr", fmt.Sprintf("%s:%d", n.IP, n.Port))
			},
			"on":    func(ts *testscript.TestScript, _ bool, args []string) { ts.Setenv(paths.Env, ts.MkAbs(args[0])) },
			"die":   func(ts *testscript.TestScript, _ bool, args []string) { ts.Check(nodesOf(ts)[args[0]].Stop()) },
			"break": func(ts *testscript.TestScript, _ bool, args []string) { nodesOf(ts)[args[0]].DieAt(args[1]) },
			"recert": func(ts *testscript.TestScript, _ bool, args []string) {
				n := nodesOf(ts)[args[0]]
				ts.Check(errors.Join(n.Stop(), n.NewCertificate(), n.Start(n.Port)))
			},
			"asked": func(ts *testscript.TestScript, _ bool, args []string) {
				if own := nodesOf(ts)[args[0]].LastReadWasLocal(); own != (args[1] == "own") {
					ts.Fatalf("last request was for the node's own CIB = %v, want %v", own, !own)
				}
			},
			"unreadable": func(ts *testscript.TestScript, _ bool, args []string) {
				nodesOf(ts)[args[0]].FailReads(errors.New("the DC does not respond"))
			},
			"records": func(ts *testscript.TestScript, _ bool, args []string) {
				var records []*cib.Element
				for _, file := range args[1:] {
					record, err := cib.ParseElement([]byte(ts.ReadFile(file)))
					ts.Check(err)
					records = append(records, record)
				}
				nodesOf(ts)[args[0]].ShowRecords(records...)
			},
			"rival": func(ts *testscript.TestScript, _ bool, args []string) {
				count, err := strconv.Atoi(args[1])
				ts.Check(err)
				nodesOf(ts)[args[0]].SimulateConflicts(count)
			},
			"outdate": func(ts *testscript.TestScript, _ bool, args []string) { nodesOf(ts)[args[0]].ClearVersion() },
			"quorum":  func(ts *testscript.TestScript, _ bool, args []string) { nodesOf(ts)[args[0]].SetOnline(args[1:]) },
		},
		Setup: func(env *testscript.Env) error {
			nodes := map[string]*testnode.Node{}
			env.Values[nodesKey{}] = nodes
			env.Defer(func() {
				for _, n := range nodes {
					if err := n.Stop(); err != nil {
						t.Errorf("stop %s: %v", n.Name, err)
					}
				}
			})
			return nil
		},
	}
}

type nodesKey struct{}

func nodesOf(ts *testscript.TestScript) map[string]*testnode.Node {
	return ts.Value(nodesKey{}).(map[string]*testnode.Node)
}
