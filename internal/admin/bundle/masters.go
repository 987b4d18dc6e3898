package bundle

import (
	"slices"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// renameMasters converts the container option masters, which pcs accepted up to version 0.11, to promoted-max. If the
// existing container has a masters attribute, the update also removes it. container is nil for a new bundle.
//
// The options are left unchanged if b.Force is set, or if the existing container has neither attribute.
func (b *Parts) renameMasters(container *cib.Element) report.List {
	masters, given := b.Container.Get("masters")
	plain := container != nil && container.SelectAttr("masters") == nil && container.SelectAttr("promoted-max") == nil
	if !given || masters == "" || masters == "0" || b.Force || plain {
		return nil
	}
	if promoted, _ := b.Container.Get("promoted-max"); promoted != "" {
		return report.List{edit.ExclusiveOptions("container", []string{"masters", "promoted-max"})}
	}
	b.Container = slices.Clone(b.Container.Without("promoted-max").Without("masters")).With("promoted-max", masters)
	if container != nil && container.SelectAttr("masters") != nil {
		b.Container = b.Container.With("masters", "")
	}
	return report.List{report.NewDeprecation("DEPRECATED_OPTION",
		"container option 'masters' is deprecated and might be removed in a future release, use 'promoted-max' instead")}
}
