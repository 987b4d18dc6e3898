package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/view"
	"gpcs/internal/durable"
	"gpcs/internal/engine/attr"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence/service"
	"gpcs/internal/paths"
)

// keepOwn sets this node's transient attributes again where it was cut off, or
// its daemon died, and the others forgot them meanwhile.
func (i *instance) keepOwn(ctx context.Context) error {
	docs, stop := i.cluster.WatchDocument()
	defer stop()
	own, noted, tickets := i.recallOwn(), "", ""
	for {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			tickets = i.noteTickets(doc, tickets)
			again := own.Document(doc, i.node().ID, viewOf(i.cluster.State()).Life())
			if again == nil {
				noted = i.noteOwn(own.Sets(), noted)
				continue
			}
			r := cib.Request{Origin: i.name, Client: "attrd", User: "hacluster", Ops: []cib.Op{{Kind: cib.Modify, XML: string(cib.Print(again))}}}
			if _, err := i.cluster.Submit(ctx, r); err != nil && ctx.Err() == nil {
				i.log.Warn("this node's attributes from before it was cut off could not be set again", "err", err)
			}
		}
	}
}

// These files have this node's transient and its private attributes, and the site's
// tickets, while cluster services run. They outlast the daemon, as the resources do that they
// speak of, and no stop and no boot.
func attributesFile(root paths.Root) string { return filepath.Join(root.RunDir(), "attributes.xml") }
func privateFile(root paths.Root) string    { return filepath.Join(root.RunDir(), "private.json") }
func ticketsFile(root paths.Root) string    { return filepath.Join(root.RunDir(), "tickets.xml") }

func dropAttributes(root paths.Root) error {
	return errors.Join(mark(attributesFile(root), false), mark(privateFile(root), false), mark(ticketsFile(root), false),
		service.ForgetDeparted(root))
}

func (i *instance) recallOwn() attr.Own {
	text, err := os.ReadFile(attributesFile(i.root))
	if err != nil || len(text) == 0 {
		return attr.Own{}
	}
	sets, err := cib.ParseElement(text)
	if err != nil {
		i.log.Warn("this node's attributes from before the daemon was started again are lost, agents set theirs again", "err", err)
		return attr.Own{}
	}
	return attr.Recall(sets)
}

// noteOwn writes them down where they are others than noted, and returns what is noted.
func (i *instance) noteOwn(sets *cib.Element, noted string) string {
	text := ""
	if sets != nil {
		text = string(cib.Print(sets))
	}
	if text == noted {
		return noted
	}
	if err := durable.Write(attributesFile(i.root), []byte(text), 0o600); err != nil {
		i.log.Warn("this node's attributes will not outlast the daemon", "err", err)
		return noted
	}
	return text
}

// private are the attributes that nodes tell each other beside the document.
type private struct {
	mu    sync.Mutex // guards the following
	known attr.Private
	heard controller.Audience
}

func (i *instance) recallPrivate() {
	var all map[string]string
	text, err := os.ReadFile(privateFile(i.root))
	if err == nil && json.Unmarshal(text, &all) == nil {
		i.private.known.Take(i.self, all)
	}
}

// privateNews is one change, to the node that it is about, or all that the
// sender has.
type privateNews struct {
	Name  string            `json:"name,omitempty"`
	Value *string           `json:"value,omitempty"` // nil = remove it
	All   map[string]string `json:"all,omitempty"`
	// Remote is what remote nodes have for which the sender speaks.
	Remote map[string]map[string]string `json:"remote,omitempty"`
}

func (i *instance) setPrivate(ctx context.Context, d *cib.Dampen) error {
	id, err := strconv.ParseUint(d.Node, 10, 32)
	if err != nil {
		i.changeRemotePrivate(ctx, func(p *attr.Private) { p.SetRemote(d.Node, d.Attribute, d.Value) })
		return nil
	}
	if node := uint32(id); node != i.self {
		return i.cluster.SendJSON(ctx, node, kindPrivate, privateNews{Name: d.Attribute, Value: d.Value})
	}
	i.private.mu.Lock()
	defer i.private.mu.Unlock() // the others hear of changes in order
	text, err := json.Marshal(i.private.known.Set(i.self, d.Attribute, d.Value))
	if err == nil {
		err = durable.Write(privateFile(i.root), text, 0o600)
	}
	if err != nil {
		i.log.Warn("this node's private attributes will not outlast the daemon", "err", err)
	}
	i.tellPrivate(ctx, i.cluster.State().OnlinePeers())
	return nil
}

// changeRemotePrivate changes what a remote node has, whose connection this node holds.
func (i *instance) changeRemotePrivate(ctx context.Context, change func(*attr.Private)) {
	i.private.mu.Lock()
	defer i.private.mu.Unlock()
	change(&i.private.known)
	i.tellPrivate(ctx, i.cluster.State().OnlinePeers())
}

// tellPrivate has members know what this node has; it needs private.mu.
func (i *instance) tellPrivate(ctx context.Context, to []uint32) {
	news := privateNews{All: i.private.known.Of(i.self), Remote: i.private.known.Spoken()}
	for _, id := range to {
		if i.cluster.SendJSON(ctx, id, kindPrivate, news) != nil {
			i.private.heard.Missed(id) // who is lost now is told in the next view
		}
	}
}

func (i *instance) hearPrivate(from uint32, payload []byte) {
	var news privateNews
	if err := json.Unmarshal(payload, &news); err != nil {
		i.log.Error("private attributes cannot be read", "node", from, "err", err)
		return
	}
	if news.Name != "" { // at once: a later change must not be overtaken
		if err := i.setPrivate(i.ctx, &cib.Dampen{Attribute: news.Name, Node: i.node().ID, Value: news.Value}); err != nil {
			i.log.Error("a private attribute cannot be set", "attribute", news.Name, "node", from, "err", err)
		}
		return
	}
	i.private.mu.Lock()
	defer i.private.mu.Unlock()
	i.private.known.Take(from, news.All)
	i.private.known.TakeRemote(news.Remote)
}

// joinedPrivate tells who is new in a view what this node has.
func (i *instance) joinedPrivate(ctx context.Context, v controller.View) {
	i.private.mu.Lock()
	defer i.private.mu.Unlock()
	i.tellPrivate(ctx, i.private.heard.Anew(v))
}

// privateAttributes are those of all members and remote nodes, by node id.
func (i *instance) privateAttributes() map[string]map[string]string {
	i.private.mu.Lock()
	defer i.private.mu.Unlock()
	found := map[string]map[string]string{}
	for _, m := range i.cluster.State().Members {
		if all := i.private.known.Of(m.ID); len(all) > 0 && (m.Online || m.ID == i.self) {
			found[strconv.FormatUint(uint64(m.ID), 10)] = all
		}
	}
	for node, all := range i.private.known.Remote() {
		if len(all) > 0 {
			found[node] = all
		}
	}
	return found
}

// dampen hands a change of a node attribute to the DC, which holds the changes
// of all nodes. One that a DC takes along when it dies is made again by the
// agent's next monitor.
func (i *instance) dampen(ctx context.Context, r cib.Request) error {
	v := i.cluster.State().View
	switch {
	case v == nil:
		return &api.Error{Code: api.CodeNotRunning, Message: "the node is in no membership yet"}
	case v.DC == i.self:
		i.dampened.Put(r)
		return nil
	}
	return i.cluster.SendJSON(ctx, v.DC, kindDampen, r)
}

func (i *instance) takeDampened(from uint32, payload []byte) {
	var r cib.Request
	if err := json.Unmarshal(payload, &r); err != nil || r.Dampen == nil {
		i.log.Error("change of a node attribute cannot be read", "node", from, "err", err)
		return
	}
	i.dampened.Put(r)
}

// releaseAttributes submits changes once they have waited long enough.
func (i *instance) releaseAttributes(ctx context.Context) error {
	var held attr.Held
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-i.dampened.Ready():
			for _, r := range i.dampened.Take() {
				held.Add(time.Now(), r, i.attribute(r.Dampen))
			}
		case <-timer.C:
			for _, r := range held.Due(time.Now(), i.isMember) {
				if _, err := i.cluster.Submit(ctx, r); err != nil {
					i.log.Warn("a node attribute could not be changed", "request", r.ID, "err", err)
				}
			}
		}
		if at, ok := held.Next(); ok {
			timer.Reset(time.Until(at))
		}
	}
}

// attribute is the value that the document has, nil if it has none.
func (i *instance) attribute(d *cib.Dampen) *string {
	for _, pair := range cib.Transient(cib.NodeState(i.cluster.Document(), d.Node)) {
		if pair.SelectAttrValue("name", "") == d.Attribute {
			v := pair.SelectAttrValue("value", "")
			return &v
		}
	}
	return nil
}

// isMember tells whether a node has a part in the cluster. Names are those of
// remote nodes, of which the membership knows nothing.
func (i *instance) isMember(node string) bool {
	id, err := strconv.ParseUint(node, 10, 32)
	v := i.cluster.State().View
	return err != nil || v != nil && slices.ContainsFunc(v.Members, func(p view.Peer) bool { return uint64(p.ID) == id })
}
