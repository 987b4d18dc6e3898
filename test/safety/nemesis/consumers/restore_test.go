package consumers

import (
	"fmt"
	"strings"
	"time"

	"gpcs/test/testutil/wait"
)

// checkRestores recovers the cluster to random times of the run, on random nodes. Each result must have exactly the rows that were
// committed up to its time.
func (r *run) checkRestores() {
	const timeFormat = "2006-01-02 15:04:05.000000+00"
	writes := r.writer.Acknowledged()
	timeline := r.sh(r.primary, psql("select ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int"))
	backup := strings.Fields(r.sh(r.primary, asOwner("pgbackrest --stanza=db info | grep 'full backup:'")))[2]
	first, last := writes[0].At, writes[len(writes)-2].At
	want := map[string]string{}
	for range *restores {
		target := first.Add(time.Duration(r.random.Int64N(int64(last.Sub(first))))).UTC().Format(timeFormat)
		want[target] = r.sh(r.primary, psql("select n from numbers where pg_xact_commit_timestamp(xmin) <= '"+target+"'"))
	}
	for target, rows := range want {
		node := r.Nodes()[r.random.IntN(len(r.Nodes()))]
		r.sh(node, "pcs resource disable db-clone --wait")
		r.sh(node, asOwner(fmt.Sprintf("pgbackrest --stanza=db --delta --type=time --target='%s' --target-timeline=%s --set=%s restore",
			target, timeline, backup)))
		r.sh(node, "pcs postgresql adopt db "+node+" --yes --wait")
		for _, each := range r.Nodes() {
			if err := wait.Poll(timeout, time.Second, func() error { return compareRows(r.sh(each, psql("table numbers")), rows) }); err != nil {
				r.t.Fatalf("after the restore to %s on %s, on %s: %v", target, node, each, err)
			}
			r.sh(each, "rm -rf "+dataDir+".replaced-*")
		}
		r.t.Logf("restore to %s on %s: all nodes have exactly its %d rows", target, node, len(strings.Fields(rows)))
	}
}
