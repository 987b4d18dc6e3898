package simulator

import "testing"

func TestWorkloads_FirstSeedsPromoteAndMigrate(t *testing.T) {
	total := runSeeds(t, 8, Options{Workloads: true})
	if total.Promotions == 0 || total.Migrations == 0 {
		t.Errorf("got %d promotions and %d migrations, want some of each", total.Promotions, total.Migrations)
	}
}
