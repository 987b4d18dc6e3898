package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
)

// The clients use a key-value map and a set. Both are stored as node attributes of node1.
const (
	writers = 4 // each writes a private key and a key that it shares with one other writer
	adders  = 3
	readers = 2

	attributes = "/cib/configuration/nodes/node[@id='1']/instance_attributes[@id='nodes-1']"
	keyPrefix  = "key-"
	setPrefix  = "item-"
)

func (r *run) startClients(ctx context.Context) {
	for i := range writers + adders + readers {
		random := rand.New(rand.NewPCG(r.random.Uint64(), uint64(i)))
		r.background.Go(func() {
			for n := 1; sleepRandomly(ctx, random, r.pace); n++ {
				r.clients.RLock()
				target := r.nodes[random.IntN(len(r.nodes))]
				switch value := fmt.Sprintf("%d-%d", i+1, n); {
				case i < writers:
					r.write(target, []string{fmt.Sprint(i), fmt.Sprintf("shared-%d", i/2)}[random.IntN(2)], value)
				case i < writers+adders:
					r.add(target, value)
				default:
					r.read(target)
				}
				r.clients.RUnlock()
			}
		})
	}
	r.background.Go(func() { r.runCLIClient(ctx) })
}

// sleepRandomly sleeps for a random time with the given mean. It reports false if ctx is done first.
func sleepRandomly(ctx context.Context, random *rand.Rand, mean time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(time.Duration(random.Int64N(int64(2 * mean)))):
		return true
	}
}

func attribute(name, value string) txn.Request {
	set := cib.NewElement("instance_attributes", "id", "nodes-1")
	set.AddChild(cib.NewElement("nvpair", "id", "nodes-1-"+name, "name", name, "value", value))
	node := cib.NewElement("node", "id", "1")
	node.AddChild(set)
	nodes := cib.NewElement("nodes")
	nodes.AddChild(node)
	return txn.Request{Client: "nemesis", Ops: []cib.Op{{Kind: cib.Modify, XML: string(cib.Print(nodes))}}}
}

// record runs an operation and records its start and end times, its outcome, and the quorum state of the node. A read that
// returns no values is not recorded.
func (r *run) record(target *node, request oracle.Event, operation func(e *history.Event)) {
	before, err := target.state()
	e := history.Event{Event: request}
	e.Node, e.Began = target.name, r.Now()
	operation(&e)
	e.At = r.Now()
	after, afterErr := target.state()
	switch {
	case e.Kind == history.MinorityRead && e.Values == nil:
		return
	case err != nil || afterErr != nil || before.View.Counter != after.View.Counter:
		e.Quorum = history.ViewChanged
	case !before.View.Quorate || !after.View.Quorate:
		e.Quorum = history.Inquorate
	case r.setup.nodes == 2 && slices.ContainsFunc(after.View.Members, func(m api.Member) bool { return !m.Online }):
		e.Quorum = history.Alone
	default:
		e.Quorum = history.Majority
		if e.Kind == history.MinorityRead {
			e.Kind = oracle.Read
		} else if e.Outcome == oracle.Replaceable {
			e.Outcome = oracle.Kept
		}
	}
	r.Record(e)
}

func (r *run) write(target *node, key, value string) {
	r.record(target, oracle.Event{Kind: oracle.Write, ID: value, Values: map[string]string{key: value}}, func(e *history.Event) {
		e.Outcome, e.Version = target.changeCIB(attribute(keyPrefix+key, value))
	})
}

func (r *run) add(target *node, item string) {
	r.record(target, oracle.Event{Kind: oracle.Change, ID: item}, func(e *history.Event) {
		e.Outcome, e.Version = target.changeCIB(attribute(setPrefix+item, "1"))
	})
}

func (r *run) read(target *node) {
	r.record(target, oracle.Event{Kind: history.MinorityRead}, func(e *history.Event) {
		if doc, err := target.readCIB(false); err == nil {
			e.Values, _ = contents(doc)
		}
	})
}

// contents extracts the keys and the set from a CIB. A missing key has the value "".
func contents(doc *cib.Document) (keys map[string]string, set []string) {
	keys = map[string]string{cliKey: ""}
	for i := range writers {
		keys[fmt.Sprint(i)] = ""
		keys[fmt.Sprintf("shared-%d", i/2)] = ""
	}
	found, err := doc.XPath(attributes + "/nvpair")
	if err != nil {
		return keys, nil
	}
	for _, e := range found {
		name := e.SelectAttrValue("name", "")
		if key, ok := strings.CutPrefix(name, keyPrefix); ok {
			keys[key] = e.SelectAttrValue("value", "")
		}
		if value, ok := strings.CutPrefix(name, setPrefix); ok {
			set = append(set, value)
		}
	}
	return keys, set
}

// cliKey is the key that the command-line client writes.
const cliKey = "typed"

// runCLIClient changes its key with crm_attribute, as an administrator would.
func (r *run) runCLIClient(ctx context.Context) {
	random := rand.New(rand.NewPCG(r.seed, 1))
	for n := 1; sleepRandomly(ctx, random, 4*r.pace); n++ {
		r.clients.RLock()
		target := r.nodes[random.IntN(len(r.nodes))]
		value := fmt.Sprint(n)
		write := oracle.Event{Kind: oracle.Write, Values: map[string]string{cliKey: value}, Outcome: oracle.Unknown}
		r.record(target, write, func(e *history.Event) {
			r.spawning.Lock()
			defer r.spawning.Unlock()
			if target.shell(requestTimeout, "exec crm_attribute --node node1 --name "+keyPrefix+cliKey+" --update "+value) == nil {
				e.Outcome = oracle.Replaceable
			}
		})
		r.clients.RUnlock()
	}
}
