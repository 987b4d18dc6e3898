package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"gpcs/internal/fence/sbd"
	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
)

// This file collects the cluster's actions from the agent and from the fence devices. The daemons' logs only identify a known issue.

// addAgentActions records what the agents of the writer and of the fabric have logged.
func (r *run) addAgentActions() error {
	log, err := os.ReadFile(r.sharedPath(actionsFile))
	if err != nil {
		return err
	}
	events, err := history.ParseAgentLog(string(log), r.At)
	returns, returnsErr := r.returnsAfterCutOff()
	history.MarkSecondCutOffs(events, returns)
	r.Add(events...)
	return errors.Join(err, returnsErr)
}

var cutOffMessage = regexp.MustCompile(`(?m)^time=(\S+) level=ERROR msg="this node was fenced from its storage`)

// returnsAfterCutOff returns, by node, the times at which its daemon has logged that it was fenced from its storage.
func (r *run) returnsAfterCutOff() (map[string][]time.Duration, error) {
	returns := map[string][]time.Duration{}
	for _, node := range r.cluster.Nodes() {
		log, err := os.ReadFile(filepath.Join(r.dir, node+".log"))
		if err != nil {
			return nil, err
		}
		for _, match := range cutOffMessage.FindAllSubmatch(log, -1) {
			at, err := time.Parse(time.RFC3339, string(match[1]))
			if err != nil {
				return nil, err
			}
			returns[node] = append(returns[node], r.At(at))
		}
	}
	return returns, nil
}

// addBMCFencings records the commands to power a node off that the BMCs have received.
func (r *run) addBMCFencings() error {
	if r.setup.fencing != bmcFencing {
		return nil
	}
	commands, err := r.cluster.PowerEvents()
	for _, c := range commands {
		if !c.On {
			r.Add(oracle.Event{At: r.At(c.At), Kind: oracle.Fence, Node: c.Node, Name: "power-off"})
		}
	}
	return err
}

// watchSlots records each fence message that appears on the SBD disk, until ctx is done.
func (r *run) watchSlots(ctx context.Context) {
	const sectorSize = 512
	disk, err := os.Open(r.sharedPath(sbdDiskFile))
	if err != nil {
		r.Note("%v", err)
		return
	}
	defer disk.Close()
	data := make([]byte, sbd.SlotSector(r.setup.nodes)*sectorSize)
	sector := func(n int64) []byte { return data[n*sectorSize:][:sectorSize] }
	fenced := make([]bool, r.setup.nodes)
	for ; ctx.Err() == nil; time.Sleep(sampleInterval) {
		if _, err := disk.ReadAt(data, 0); err != nil {
			r.Note("read the SBD disk: %v", err)
			return
		}
		for slot, was := range fenced {
			if fenced[slot] = sbd.ParseMail(sector(sbd.MailSector(slot))).Message.Fatal(); fenced[slot] && !was {
				owner := sbd.Owner(sector(sbd.SlotSector(slot)))
				r.Add(oracle.Event{At: r.Now(), Kind: oracle.Fence, Node: owner, Name: "fence message"})
			}
		}
	}
}
