package stonithcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
)

// UpdateScsiDevices changes the disks of a SCSI fence device without restarting the resources that require unfencing.
type UpdateScsiDevices struct {
	ID    string
	Disks stonith.ScsiDevices
}

// Run implements Change.
func (r UpdateScsiDevices) Run(ctx context.Context, env command.Env) error {
	return (&scsiUpdate{Env: env, UpdateScsiDevices: r}).run(ctx)
}

var _ = command.Declare(command.Plain, func(r *UpdateScsiDevices) command.Descriptor {
	return command.Descriptor{
		Name: "stonith update-scsi-devices",
		Usage: "<stonith id> (set <device-path> [<device-path>...]) | (add <device-path> " +
			"[<device-path>...] delete|remove <device-path> [<device-path>...])",
		Summary:    "Change the disks of a fence_scsi or fence_mpath device.",
		Details:    "The online nodes are unfenced on the added disks first. Other resources are not restarted.",
		Examples:   []string{"scsi-fence add /dev/disk/by-id/scsi-data2"},
		Permission: auth.Write, Plan: command.PlanEffects,
		Via: []string{api.PathFenceDevice, api.PathChange},
		Syntax: command.Syntax{command.Arg(&r.ID), command.Irregular(1, r.parse, r.print), command.Accepts(opt.RequestTimeout,
			opt.SkipOffline.WithHelp("Has no effect, because offline nodes are unfenced when they join."))},
	}
})

func (r *UpdateScsiDevices) parse(_ context.Context, in *command.Input) error {
	d := &r.Disks
	var deleted []string
	none := grammar.UsageError{
		Hint: "You must specify either list of set devices or at least one device for add or delete/remove devices"}
	err := grammar.Form{
		{Name: "set", Once: true, Read: grammar.Some(&d.Set, none)},
		{Name: "add", Once: true, Read: grammar.Args(&d.Add)},
		{Name: "remove", Once: true, Read: grammar.Args(&d.Remove)},
		{Name: "delete", Once: true, Read: grammar.Args(&deleted)},
	}.Read(in.Args)
	if d.Remove = append(d.Remove, deleted...); err == nil && (d.Set == nil) == (len(d.Add)+len(d.Remove) == 0) {
		return none
	}
	return err
}

func (r *UpdateScsiDevices) print(l command.Line) command.Line {
	return l.Section("set", r.Disks.Set...).Section("add", r.Disks.Add...).Section("remove", r.Disks.Remove...)
}

// scsiUpdate is the state of a running UpdateScsiDevices.
type scsiUpdate struct {
	command.Env
	UpdateScsiDevices

	added    []string          // disks that are new to the fence device
	members  map[string]string // node name to incarnation, for the members that can access the existing disks
	unfenced []string          // nodes that have been given access to the added disks
}

func (u *scsiUpdate) run(ctx context.Context) error {
	doc, err := u.ReadCIB(ctx)
	if err != nil {
		return err
	}
	var reports report.List
	if u.added, reports = u.apply(doc.Copy()); reports.Failed() {
		return u.Conclude(reports)
	}
	u.members = fence.UnfencedMembers(doc, u.ID, u.Clock().Unix())
	if err = u.unfenceMembers(ctx); err == nil {
		err = u.EditCIB(ctx, u.edit)
	}
	if err != nil && len(u.unfenced) > 0 {
		u.Report(report.NewWarning("SCSI_KEYS_REGISTERED", fmt.Sprintf("The keys of %s remain registered on %s. Run the command again",
			report.Quote(u.unfenced), report.Quote(u.added))))
	}
	return err
}

// apply changes the device in doc, and returns the disks that were added.
func (u *scsiUpdate) apply(doc *cib.Document) ([]string, report.List) {
	before := doc.Copy()
	if reports := stonith.UpdateScsiDevices(doc, u.ID, u.Disks); reports.Failed() {
		return nil, reports
	}
	had := stonith.ScsiDisks(before, u.ID)
	return slices.DeleteFunc(stonith.ScsiDisks(doc, u.ID),
		func(disk string) bool { return slices.Contains(had, disk) }), nil
}

func (u *scsiUpdate) unfenceMembers(ctx context.Context) error {
	if len(u.added) == 0 || u.DryRun() {
		return nil
	}
	for _, node := range slices.Sorted(maps.Keys(u.members)) {
		err := u.UseFenceDevice(ctx, api.FenceDeviceRequest{Do: api.DeviceAddDisk, Device: u.ID, Node: node, Disks: u.added})
		if err != nil {
			return command.Errorf("STONITH_UNFENCING_FAILED", report.Payload{"reason": err.Error()},
				"Unfencing of node '%s' failed, so the disks of '%s' were not changed: %s", node, u.ID, err.Error())
		}
		u.unfenced = append(u.unfenced, node)
	}
	return nil
}

// edit updates the fence device in doc. In the same CIB change, it records that the members need no further unfencing.
func (u *scsiUpdate) edit(doc *cib.Document) report.List {
	before, now := doc.Copy(), u.Clock().Unix()
	added, reports := u.apply(doc)
	if reports.Failed() {
		return reports
	}
	var err error
	if slices.Equal(added, u.added) && maps.Equal(fence.UnfencedMembers(before, u.ID, now), u.members) {
		err = model.CarryOverUnfencing(before, doc, u.ID, slices.Collect(maps.Keys(u.members)), now)
		fence.CarryOverDigests(before, doc)
	} else {
		err = errors.New("the cluster membership or the fence device changed during the update")
	}
	if err != nil {
		return report.List{report.NewError("STONITH_RESTARTLESS_UPDATE_UNABLE_TO_PERFORM",
			"Unable to perform restartless update of scsi devices: "+err.Error())}
	}
	return nil
}
