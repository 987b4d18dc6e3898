package console

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/idempotent"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// IfNotExists is the option that makes a creating command idempotent: an element that already exists as specified is
// not an error.
const IfNotExists = "--if-not-exists"

// editIfNotExists implements EditCIB for --if-not-exists. It prints "changed" or "unchanged" for playbooks.
func (c *Call) editIfNotExists(ctx context.Context, edit func(*cib.Document) report.List) error {
	changed := false
	err := c.editCIB(ctx, func(doc *cib.Document) (out report.List) {
		var missing []string
		if changed, missing, out = idempotent.CreateIfMissing(doc, c.Args, edit); len(missing) > 0 {
			out = append(report.List{report.NewInfo("", "The existing configuration lacks: "+strings.Join(missing, ", "))}, out...)
		}
		return out
	})
	if err != nil || c.Plan != nil {
		return err
	}
	fmt.Fprintln(c.Stdout, map[bool]string{true: "changed", false: "unchanged"}[changed])
	return nil
}
