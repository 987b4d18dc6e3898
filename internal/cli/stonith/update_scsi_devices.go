package stonith

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/fence"
)

func newUpdateScsiDevices() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "update-scsi-devices <stonith id> (set <device-path> [<device-path>...]) | (add <device-path> " +
			"[<device-path>...] delete|remove <device-path> [<device-path>...])",
		Summary:    "Change the disks of a fence_scsi or fence_mpath device.",
		Details:    "The online nodes are unfenced on the added disks first. Other resources are not restarted.",
		Options:    opt.List{opt.RequestTimeout, opt.SkipOffline.WithHelp("Has no effect, because offline nodes are unfenced when they join.")},
		Examples:   []string{"scsi-fence add /dev/disk/by-id/scsi-data2"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanEffects,
		Run:        subcommand.AtLeast(2, updateScsiDevices),
	})
}

func updateScsiDevices(ctx context.Context, c *console.Call) error {
	var change stonith.ScsiDevices
	var deleted []string
	none := console.UsageError{Hint: "You must specify either list of set devices or at least one device for add or delete/remove devices"}
	err := subcommand.Form{
		{Name: "set", Once: true, Read: subcommand.Some(&change.Set, none)},
		{Name: "add", Once: true, Read: subcommand.Args(&change.Add)},
		{Name: "remove", Once: true, Read: subcommand.Args(&change.Remove)},
		{Name: "delete", Once: true, Read: subcommand.Args(&deleted)},
	}.Read(c.Args[1:])
	if err != nil {
		return err
	}
	change.Remove = append(change.Remove, deleted...)
	if changes := len(change.Add) + len(change.Remove); (change.Set == nil) == (changes == 0) {
		return none
	}
	return (&scsiUpdate{Call: c, id: c.Args[0], change: change}).run(ctx)
}

// scsiUpdate changes the disks of a SCSI fence device without restarting the resources that require unfencing.
type scsiUpdate struct {
	*console.Call
	id     string
	change stonith.ScsiDevices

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
	u.members = fence.UnfencedMembers(doc, u.id, u.Clock().Unix())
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
	if reports := stonith.UpdateScsiDevices(doc, u.id, u.change); reports.Failed() {
		return nil, reports
	}
	had := stonith.ScsiDisks(before, u.id)
	return slices.DeleteFunc(stonith.ScsiDisks(doc, u.id), func(disk string) bool { return slices.Contains(had, disk) }), nil
}

func (u *scsiUpdate) unfenceMembers(ctx context.Context) error {
	if len(u.added) == 0 || u.DryRun() {
		return nil
	}
	daemon, err := u.Cluster()
	if err != nil {
		return err
	}
	for _, node := range slices.Sorted(maps.Keys(u.members)) {
		_, err := daemon.UseFenceDevice(ctx, api.FenceDeviceRequest{Do: api.DeviceAddDisk, Device: u.id, Node: node, Disks: u.added})
		if err != nil {
			return command.Errorf("STONITH_UNFENCING_FAILED", report.Payload{"reason": console.ErrorReason(err)},
				"Unfencing of node '%s' failed, so the disks of '%s' were not changed: %s", node, u.id, console.ErrorReason(err))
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
	if slices.Equal(added, u.added) && maps.Equal(fence.UnfencedMembers(before, u.id, now), u.members) {
		err = model.CarryOverUnfencing(before, doc, u.id, slices.Collect(maps.Keys(u.members)), now)
	} else {
		err = errors.New("the cluster membership or the fence device changed during the update")
	}
	if err != nil {
		return report.List{report.NewError("STONITH_RESTARTLESS_UPDATE_UNABLE_TO_PERFORM",
			"Unable to perform restartless update of scsi devices: "+err.Error())}
	}
	return nil
}
