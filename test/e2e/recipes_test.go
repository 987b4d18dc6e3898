package e2e

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/checks/docs"
	"gpcs/test/internal/dbclient"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

var (
	recipeSwitchovers = flag.Int("switchovers", 1, "number of switchovers for each database recipe")
	recipePowerLosses = flag.Int("power-losses", 1, "number of power losses for each database recipe")
)

func isDatabaseRecipe(page *docs.Page) bool { return slices.Contains(page.Extras, "database") }

// The cluster that a database recipe builds loses no acknowledged write in switchovers and power losses. No event
// causes a second outage, even when the failed node rejoins, and the configuration stays the same.
//
// The blocks before a page's switchover set up the database. Those after it run on the node that lost power.
func TestRecipe_KeepsAcknowledgedWrites(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	for _, id := range slices.Sorted(maps.Keys(recipes)) {
		page := databasePage(t, id)
		t.Run(cmp.Or(page.Name, strings.TrimSuffix(path.Base(page.File), ".md")), func(t *testing.T) { runRecipe(t, page) })
	}
}

// Each database page is a recipe, the sequel of one, or has its own test.
func TestRecipe_EveryPageIsRun(t *testing.T) {
	run := []string{readmePage, postgresqlFailuresPage, postgresqlTwoNodesPage}
	run = append(run, postgresqlBackupsPage, postgresqlStandbysPage, pgBouncerPage)
	run = append(run, postgresqlRecoveryPage, postgresqlUpgradePage, patroniPage)
	for id, recipe := range recipes {
		run = append(append(run, id), recipe.sequels...)
	}
	files, err := docs.Files(repository(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		pages, _ := docs.Read(repository(t), file) // the test of the other pages reports an error
		for _, page := range pages {
			if !isDatabaseRecipe(page) {
				continue
			}
			if !slices.Contains(run, page.ID()) {
				t.Errorf("%s:%d: no test runs the database page %s", file, page.Line, page.ID())
			}
			// The tests find only the first page with an ID.
			run = slices.DeleteFunc(run, func(id string) bool { return id == page.ID() })
		}
	}
}

// databasePage returns the database page with the given [docs.Page.ID].
func databasePage(t *testing.T, id string) *docs.Page {
	file, _, _ := strings.Cut(id, "#")
	pages, err := docs.Read(repository(t), file)
	at := slices.IndexFunc(pages, func(page *docs.Page) bool { return isDatabaseRecipe(page) && page.ID() == id })
	if at < 0 {
		t.Fatalf("there is no database page %s: %v", id, err)
	}
	return pages[at]
}

// setUpRecipe runs the blocks of a page that precede its switchover, and starts the clients. It returns the index of the
// switchover.
func setUpRecipe(t *testing.T, page *docs.Page) (r *recipeRun, switchover int) {
	switchover = slices.IndexFunc(page.Blocks, func(b *docs.Block) bool {
		return strings.Contains(b.Text, "pcs resource switchover")
	})
	if switchover < 0 {
		t.Fatalf("%s has no switchover", page.File)
	}
	r = newRecipeRun(t, page)
	for _, b := range page.Blocks[:switchover] {
		r.runBlock(*b, b.Place)
	}
	r.startClients()
	return r, switchover
}

func runRecipe(t *testing.T, page *docs.Page) {
	r, switchover := setUpRecipe(t, page)
	before := r.configuration()
	for i := range *recipeSwitchovers {
		r.switchOver(fmt.Sprint("switchover ", i+1), *page.Blocks[switchover])
	}
	for i := range *recipePowerLosses {
		r.observe(fmt.Sprint("power loss ", i+1), func(primary string) {
			r.powerCycle(primary)
			for _, b := range page.Blocks[switchover+1:] {
				r.runBlock(*b, primary)
			}
		})
	}
	if after := r.configuration(); after != before {
		t.Errorf("the configuration is:\n%s\nwant it unchanged:\n%s", after, before)
	}
	for _, id := range r.recipe.sequels {
		blocks := databasePage(t, id).Blocks
		for i, b := range blocks {
			_, _, outages := r.measure(b.At(), func(string) {
				if r.runBlock(*b, b.Place); i == len(blocks)-1 {
					r.server.agent = cmp.Or(r.recipe.sequelAgent, r.server.agent)
				}
			})
			if len(outages) > 1 {
				t.Errorf("%s: the outages are %q, want one at most", b.At(), outages)
			}
		}
	}
}

// recipeRun is the cluster of a database recipe, with its clients.
type recipeRun struct {
	*replicatedDatabase
	recipe recipe
	// replacer adapts the commands of the pages. It may be nil.
	replacer *strings.Replacer
	// durableWriter made the writes that must survive. It is the same as writer if replication is synchronous.
	durableWriter *dbclient.Writer
	// observed is the index of the last acknowledged write that observe has seen.
	observed int
}

// newRecipeRun creates a cluster that meets the prerequisites of a page.
func newRecipeRun(t *testing.T, page *docs.Page) *recipeRun {
	recipe, ok := recipes[page.ID()]
	if !ok {
		t.Fatalf("recipes has no entry for %s", page.ID())
	}
	for _, file := range recipe.files {
		if _, err := os.Stat(file); err != nil {
			t.Skipf("NOT RUN: %v; install the Debian packages that %s lists", err, page.File)
		}
	}
	c := newNodesWith(t, sandbox.Options{Nodes: page.Nodes, BMC: true, SharedDir: sharedDirectory(t)})
	form(t, c, failover.Layout{})
	if err := c.FenceByBMC("", ""); err != nil {
		t.Fatal(err)
	}
	// A sandbox node reboots so quickly that it could take its role back, which would leave the failover untested.
	sh(t, c, "node1", "pcs property set stonith-action=off")
	for _, node := range c.Nodes() {
		sh(t, c, node, recipe.atBoot)
	}
	d := &replicatedDatabase{Cluster: c, t: t, server: recipe.client}
	t.Cleanup(d.saveArtifacts)
	r := &recipeRun{replicatedDatabase: d, recipe: recipe}
	if recipe.prepare != nil {
		r.replacer = recipe.prepare(t, c)
	}
	return r
}

func (r *recipeRun) runBlock(b docs.Block, node string) {
	if b.Place = node; r.replacer != nil {
		b.Text = r.replacer.Replace(b.Text)
	}
	if err := (&pageRun{c: r.Cluster}).block(r.t, &b); err != nil {
		r.t.Fatalf("%s on %s: %v", b.At(), node, err)
	}
}

func (r *recipeRun) startClients() {
	sh(r.t, r.Cluster, r.awaitReady(), r.recipe.schema)
	r.writer = startWriter(r.t, r.Cluster, r.recipe.client)
	r.durableWriter = r.writer
	if r.recipe.durable != nil {
		r.server.read = r.recipe.durable.read
		r.durableWriter = startWriter(r.t, r.Cluster, *r.recipe.durable)
	}
	r.awaitHealthy(r.durableWriter, 0)
	r.observed = len(r.writer.Acknowledged()) - 1
}

// awaitReady waits until every instance could take over, and returns the node that has the virtual IP.
func (r *recipeRun) awaitReady() (primary string) {
	r.await(func() (err error) {
		for _, node := range r.Nodes() {
			if _, err := r.Sh(node, r.recipe.ready); err != nil {
				return err
			}
		}
		if err := r.checkRoles(); err != nil {
			return err
		}
		primary, err = r.Owner()
		return err
	})
	return primary
}

// observe is like measure, but also requires that the event moves the primary with one outage.
func (r *recipeRun) observe(name string, event func(primary string)) {
	from, to, outages := r.measure(name, event)
	if to == from {
		r.t.Errorf("%s: the virtual IP is on %s again, want it on another node", name, from)
	}
	if len(outages) != 1 {
		r.t.Errorf("%s: the outages are %q, want one", name, outages)
	}
}

// measure runs an event and waits until all nodes have all acknowledged writes. It returns the primaries before and
// after the event, and the outages. An outage is a sequence of failed writes.
func (r *recipeRun) measure(name string, event func(primary string)) (from, to string, outages []string) {
	from = r.awaitReady()
	began := time.Now()
	event(from)
	to = r.awaitReady()
	r.awaitHealthy(r.durableWriter, 0)

	writes := r.writer.Acknowledged()[r.observed:]
	r.observed += len(writes) - 1
	for _, outage := range dbclient.Outages(writes) {
		outages = append(outages, fmt.Sprintf("%.1f s from %.1f s", outage.Duration().Seconds(),
			outage.Before.At.Sub(began).Seconds()))
	}
	r.t.Logf("%s: %s to %s, outages %q, longest gap %.1f s, all %d durable writes on all nodes after %.0f s",
		name, from, to, outages, dbclient.LongestGap(writes).Seconds(), len(r.durableWriter.Acknowledged()),
		time.Since(began).Seconds())
	return from, to, outages
}

// switchOver runs the block that switches over, and checks its effects.
func (r *recipeRun) switchOver(name string, b docs.Block) {
	var demoted string
	r.observe(name, func(primary string) {
		demoted = primary
		sh(r.t, r.Cluster, primary, r.recipe.stallConnection)
		r.runBlock(b, "node1")
	})
	sh(r.t, r.Cluster, demoted, r.recipe.endStall)
	for _, node := range r.Nodes() {
		if left := sh(r.t, r.Cluster, node, r.recipe.leftovers); left != "" {
			r.t.Errorf("%s left on %s:\n%s", name, node, left)
		}
	}
}

// powerCycle cuts a node's power, and boots the node when another one accepts writes.
func (r *recipeRun) powerCycle(node string) {
	if r.recipe.stallReplica != "" {
		sh(r.t, r.Cluster, node, r.recipe.stallReplica)
		r.awaitWrites(r.writer, 20)
	}
	if _, err := r.Kill(node); err != nil {
		r.t.Fatal(err)
	}
	r.awaitWrites(r.writer, 2) // the first one may have been acknowledged before the power loss
	if err := r.Boot(node); err != nil {
		r.t.Fatal(err)
	}
	r.await(func() error { _, err := r.State(node); return err })
	sh(r.t, r.Cluster, node, r.recipe.atBoot)
}

// agentState matches the values that agents keep in the configuration: the promotion scores of pgsqlms, the record of
// ocf:gpcs:postgresql, and the name of the last Redis primary.
var agentState = regexp.MustCompile(`<nvpair [^>]*name="(master-db|gpcs-postgresql-db|db_REPL_INFO)"[^>]*>`)

// configuration returns the CIB's configuration without the agents' state.
func (r *recipeRun) configuration() string {
	return agentState.ReplaceAllString(sh(r.t, r.Cluster, "node1", "cibadmin --query --scope configuration"), "")
}
