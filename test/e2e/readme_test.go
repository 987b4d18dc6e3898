package e2e

import (
	"testing"
)

const readmePage = "README.md"

// The failover of PostgreSQL in README.md prints what the page shows. The first block creates the database, and the
// second one follows the loss of the primary.
func TestRecipe_README(t *testing.T) {
	slowTier(t)
	blocks := databasePage(t, readmePage).Blocks
	r := newRecipeRun(t, databasePage(t, postgresqlPage))
	r.runBlock(*blocks[0], blocks[0].Place)
	primary := r.awaitReady()
	if _, err := r.Kill(primary); err != nil {
		t.Fatal(err)
	}
	r.await(func() error {
		_, err := r.Sh("node2", "pcs postgresql status | grep 'node3: standby, streaming, synchronous' && "+
			"pcs resource status db-ip | grep 'Started node2' && pcs status wait 60")
		return err
	})
	for _, b := range blocks[1:] {
		r.runBlock(*b, b.Place)
	}
}
