package simulator

import "testing"

func TestWorkloads_FirstSeedsPromoteAndMigrate(t *testing.T) {
	total := runSeeds(t, 8, Options{Workloads: true})
	if total.Promotions == 0 || total.Migrations == 0 {
		t.Errorf("got %d promotions and %d migrations, want some of each", total.Promotions, total.Migrations)
	}
}

// In this history, a command is retransmitted on a new connection as soon as the other end has accepted it.
func TestRun_CommandSurvivesConnectionReset(t *testing.T) {
	opt := Options{Seed: 13907037, Workloads: true}
	if _, err := Run(opt); err != nil {
		t.Errorf("%v\nreplay: %s", err, opt.Replay())
	}
}
