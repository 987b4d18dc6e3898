package stonith

import (
	"context"

	"gpcs/internal/admin"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

func newUpdateScsiDevices() *verb.Command {
	return verb.New(verb.Spec{
		Use: "update-scsi-devices <stonith id> (set <device-path> [<device-path>...]) | (add <device-path> " +
			"[<device-path>...] delete|remove <device-path> [<device-path>...])",
		Summary: "Change the disks of a fence_scsi or fence_mpath device.",
		Details: "The cluster unfences the nodes with the new list. Unlike with pcs, resources that require " +
			"unfencing are restarted.",
		Options:    opt.List{opt.RequestTimeout, opt.SkipOffline},
		Examples:   []string{"scsi-fence add /dev/disk/by-id/scsi-data2"},
		Permission: verb.Write,
		Plan:       verb.PlanEffects,
		Run:        verb.AtLeast(2, updateScsiDevices),
	})
}

func updateScsiDevices(ctx context.Context, c *console.Call) error {
	var change admin.ScsiDevices
	var deleted []string
	none := console.UsageError{Hint: "You must specify either list of set devices or at least one device for add or delete/remove devices"}
	err := verb.Form{
		{Name: "set", Once: true, Read: verb.Some(&change.Set, none)},
		{Name: "add", Once: true, Read: verb.Words(&change.Add)},
		{Name: "remove", Once: true, Read: verb.Words(&change.Remove)},
		{Name: "delete", Once: true, Read: verb.Words(&deleted)},
	}.Read(c.Args[1:])
	if err != nil {
		return err
	}
	change.Remove = append(change.Remove, deleted...)
	if changes := len(change.Add) + len(change.Remove); (change.Set == nil) == (changes == 0) {
		return none
	}
	err = c.EditCIB(ctx, func(doc *cib.Document) report.List { return admin.UpdateScsiDevices(doc, c.Args[0], change) })
	if err == nil {
		c.Say(report.NewWarning("SCSI_RESTART", "The cluster unfences its nodes with the new devices; "+
			"resources that need unfencing are started again"))
	}
	return err
}
