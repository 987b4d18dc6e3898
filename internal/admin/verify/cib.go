package verify

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/upgrade"
)

// InvalidCIBLine follows the errors of a configuration, whatever their kind.
const InvalidCIBLine = "error: CIB did not pass schema validation"

// CIB checks a parsed CIB for configuration errors. It returns one line per error, followed by the closing lines
// that declare the configuration invalid. It returns nil if the configuration has no errors.
func CIB(doc *cib.Document) []string {
	errors, _ := CheckCIB(doc, 0)
	if errors == nil {
		return nil
	}
	return append(errors, InvalidCIBLine, "Configuration invalid")
}

// CheckCIB returns the errors and warnings of crm_verify for the problems that the schema allows, one per line. now is
// the Unix time for date rules.
func CheckCIB(doc *cib.Document, now int64) (errors, warnings []string) {
	if FencingMissing(doc) {
		errors = append(errors, "error: Resource start-up disabled since no fencing resources have been defined. Either configure some or disable "+
			"fencing with the fencing-enabled option. NOTE: Clusters with shared data need fencing to ensure data integrity.")
	}
	for _, r := range cib.Resources(doc) {
		errors = append(errors, unreachableBundle(r)...)
	}
	// As in Pacemaker, syntax that the schema upgrade converts is not a problem.
	if name := cib.SchemaName(doc); strings.HasPrefix(name, "pacemaker-") && !upgrade.SchemaAtLeast(doc, 4, 0) {
		doc = doc.Copy()
		upgrade.UpgradeSchema(doc)
	}
	cluster, err := model.Unpack(doc, now)
	if err != nil {
		return errors, nil // the schema check reports a CIB without a configuration
	}
	v := &verifier{doc: doc, cluster: cluster, read: option.NewReader(doc), errors: errors, seen: map[string]bool{}}
	v.checkProperties()
	v.checkElements(doc.Configuration())
	for _, r := range cluster.All {
		if !r.Removed {
			v.checkResource(r)
		}
	}
	v.checkConstraints()
	v.checkNodes()
	return v.errors, v.warnings
}

// verifier collects the problems of one CIB. It reports each line once, although all instances of a clone cause it.
type verifier struct {
	doc              *cib.Document
	cluster          *model.Cluster
	read             *option.Reader
	errors, warnings []string
	seen             map[string]bool
}

func (v *verifier) errorf(format string, args ...any) { v.add(&v.errors, "error: "+format, args) }

func (v *verifier) warnf(format string, args ...any) { v.add(&v.warnings, "warning: "+format, args) }

func (v *verifier) add(lines *[]string, format string, args []any) {
	if line := fmt.Sprintf(format, args...); !v.seen[line] {
		*lines, v.seen[line] = append(*lines, line), true
	}
}

// FencingMissing reports whether fencing is enabled but no fence device is configured. As in the scheduler, a watchdog
// counts as a fence device.
func FencingMissing(doc *cib.Document) bool {
	read := option.NewReader(doc)
	return resource.FencingEnabled(doc) && !option.Read(doc, 0).Flag("have-watchdog") && !slices.ContainsFunc(cib.Resources(doc), func(e *cib.Element) bool {
		resolved, _ := read.Primitive(e)
		return cib.IsFenceDevice(resolved)
	})
}
