package fence

import (
	"testing"
	"time"
)

func TestPlan_LoserOfRaceTriesNoOtherDevice(t *testing.T) {
	doc := parseConfig(t, "device san pcmk_host_list=n1 provides=unfencing\ndevice power pcmk_host_list=n1\n"+
		"level 1 target=n1 san\nlevel 2 target=n1 power")
	for _, c := range []struct {
		delayMS    int64
		ownFabrics []string
		want       bool
	}{{2000, []string{"san"}, true}, {0, []string{"san"}, false}, {2000, nil, false}} {
		plan := NewPlan(doc, Request{Target: "n1", Action: Reboot, TimeoutMS: 1000, Members: []Member{{2, "n2"}},
			DelayMS: c.delayMS, OwnFabrics: c.ownFabrics})
		run := plan.Begin(time.Time{})[0].(Run)
		if run.OnlyIfNotCutOff != c.want {
			t.Errorf("%+v: OnlyIfNotCutOff = %t", c, run.OnlyIfNotCutOff)
		}
		if !c.want {
			continue
		}
		effects := plan.HandleReply(time.Time{}, run.Seq, Reply{LostRace: true})
		if ended, isEnded := effects[0].(Ended); !isEnded || ended.OK {
			t.Errorf("effects after a lost race = %+v, want a failure", effects)
		}
	}
}

func TestPlan_SCSIDeviceNeedsNoRaceCheck(t *testing.T) {
	plan := &Plan{req: Request{OwnFabrics: []string{"san"}}}
	for _, agent := range SCSIAgents {
		if plan.mayHaveLostRace(Run{Job: Job{DelayMS: 2000, Device: Device{ID: "san", Agent: agent, Unfences: true}}}) {
			t.Errorf("mayHaveLostRace(%s) = true, want false", agent)
		}
	}
}
