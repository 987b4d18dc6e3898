package program

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/console"
	"gpcs/internal/fence"
	"gpcs/internal/status"
)

const stonithAdminOptions = `
register|R=DEVICE        Not supported. Use 'pcs stonith create'.
deregister|D=DEVICE      Not supported. Use 'pcs stonith delete'.
register-level|r=NODE    Not supported. Use 'pcs stonith level add'.
deregister-level|d=NODE  Not supported. Use 'pcs stonith level delete'.
list|l=NODE              List the configured fence devices. The list is not filtered by the node.
list-registered|L        List the configured fence devices.
list-installed|I         List the installed fence agents.
list-targets|s=DEVICE    Not supported.
metadata|M               Print the metadata of the agent that --agent names.
query|Q=DEVICE           Not supported. Use 'pcs stonith status --full'.
history|H=NODE           Show the fencing history of a node, or of all nodes with '*'.
last|h=NODE              Print when a node was last fenced.
validate|K               Not supported.
fence|F=NODE             Power a node off.
unfence|U=NODE           Not supported. The cluster unfences nodes by itself.
reboot|B=NODE            Reboot a node.
confirm|C=NODE           Tell the cluster that a node is powered off. If it is not, data can be corrupted.
cleanup|c                With --history, clear the history.
broadcast|b              Has no effect, because all nodes share one fencing history.
agent|a=AGENT            The fence agent for --metadata.
option|o=NAME=VALUE      Accepted for compatibility. Has no effect.
env-option|e=NAME        Accepted for compatibility. Has no effect.
tag|T=TAG                Accepted for compatibility. Has no effect.
device|v=DEVICE          Accepted for compatibility. Has no effect.
index|i=LEVEL            Accepted for compatibility. Has no effect.
timeout|t=SECONDS        Accepted for compatibility. Has no effect.
delay|y=SECONDS          Accepted for compatibility. Has no effect.
as-node-id|n             Accepted for compatibility. Has no effect.
tolerance=SECONDS        Accepted for compatibility. Has no effect.
quiet-old|q              Accepted for compatibility. Has no effect.
html-cgi                 Accepted for compatibility. Has no effect.
html-stylesheet=URL      Accepted for compatibility. Has no effect.
html-title=TEXT          Accepted for compatibility. Has no effect.
`

// stonithAdmin fences and shows what was fenced: stonith_admin(8). Devices are
// resources of the configuration, so it registers none.
func stonithAdmin(ctx context.Context, a *answer) int {
	for _, o := range []struct{ option, do string }{{"reboot", api.FenceReboot}, {"fence", api.FenceOff}, {"confirm", api.FenceConfirm}} {
		if node, ok := a.value(o.option); ok {
			return a.fence(ctx, o.do, node)
		}
	}
	switch {
	case a.has("metadata"):
		agent, ok := a.value("agent")
		if !ok {
			return a.end(exitUsage, "Please specify an agent to query using -a,--agent [value]")
		}
		return a.metadata(ctx, "stonith:"+strings.TrimPrefix(agent, "stonith:"))
	case a.has("list-installed"):
		return a.asPcs(ctx, "stonith", "list", "--nodesc")
	}
	doc, err := a.document(ctx)
	switch {
	case err == errToolStopped:
		return a.end(ExitDisconnected, "Could not connect to fencer: Transport endpoint is not connected")
	case err != nil:
		return a.failed(err)
	}
	if node, ok := a.value("history"); ok {
		return a.fencingHistory(ctx, doc, node)
	}
	if node, ok := a.value("last"); ok {
		return a.lastFenced(doc, node)
	}
	if a.has("list-registered") || a.has("list") {
		var ids []string
		for _, p := range doc.Section("resources").FindElements(".//primitive") {
			if p.SelectAttrValue("class", "") == "stonith" {
				ids = append(ids, p.SelectAttrValue("id", ""))
			}
		}
		for _, id := range ids {
			a.put(cib.NewElement("item", "name", id), "%s\n", id)
		}
		word := "fence devices"
		if len(ids) == 1 {
			word = "fence device"
		}
		return a.print(nil, "%d %s found\n", len(ids), word)
	}
	return a.end(exitUsage, "no command given that works here; devices are resources, use: pcs stonith")
}

func (a *answer) fence(ctx context.Context, do, node string) int {
	if _, err := a.running(ctx); err != nil {
		return a.end(ExitDisconnected, "Could not connect to fencer: Transport endpoint is not connected")
	}
	daemon, err := a.Local()
	if err != nil {
		return a.failed(err)
	}
	if err := daemon.Fence(ctx, api.FenceRequest{Do: do, Node: node}); err != nil {
		return a.end(exitError, "Couldn't fence %s: %s", node, console.Why(err))
	}
	return a.end(exitOK, "")
}

// fencingHistory prints what was fenced, newest first, or forgets it.
func (a *answer) fencingHistory(ctx context.Context, doc *cib.Document, node string) int {
	if node == "*" {
		node = ""
	}
	if a.has("cleanup") {
		daemon, err := a.Local()
		if err != nil {
			return a.failed(err)
		}
		if err := daemon.Fence(ctx, api.FenceRequest{Do: api.FenceForget, Node: node}); err != nil {
			return a.end(exitError, "%s", console.Why(err))
		}
		return a.end(exitOK, "")
	}
	lines := HistoryLines(doc, node)
	if !a.has("verbose") && len(lines) > 1 {
		lines = append(lines[:1], "", "1 event found")
	}
	for _, line := range lines {
		a.put(nil, "%s\n", line)
	}
	return a.end(exitOK, "")
}

// lastFenced tells when a node was fenced last.
func (a *answer) lastFenced(doc *cib.Document, node string) int {
	for _, r := range slices.Backward(fence.Records(doc)) {
		if r.State == fence.Success && strings.EqualFold(r.Target, node) {
			return a.print(cib.NewElement("last-fenced", "target", node, "when", fmt.Sprint(r.CompletedMS/1000)), "Node %s last fenced at: %d\n", node, r.CompletedMS/1000)
		}
	}
	return a.print(nil, "Node %s has never been fenced\n", node)
}

// asPcs carries out a verb of pcs; a helper program that does the same prints
// the same.
func (t *toolCall) asPcs(ctx context.Context, words ...string) int { return t.pcs(ctx, t.Env, words) }

// saying is asPcs for a program that answers where pcs only tells how it goes.
func (t *toolCall) saying(ctx context.Context, words ...string) int {
	var said bytes.Buffer
	env := t.Env
	env.Stderr = &said
	code := t.pcs(ctx, env, words)
	to := t.Stdout
	if code != exitOK {
		to = t.Stderr
	}
	_, _ = said.WriteTo(to) // CheckedOutput knows of an error
	return code
}

// HistoryLines words the history as stonith_admin --history --verbose does,
// newest first; what is under way is the newest.
func HistoryLines(doc *cib.Document, node string) []string {
	var lines []string
	list := append(fence.History(doc), fence.Pending(doc)...)
	for i := len(list) - 1; i >= 0; i-- {
		if node == "" || strings.EqualFold(list[i].Target, node) {
			lines = append(lines, status.FencingLine(list[i], time.Local))
		}
	}
	count := fmt.Sprintf("%d events found", len(lines))
	if len(lines) == 1 {
		count = "1 event found"
	}
	return append(lines, count)
}
