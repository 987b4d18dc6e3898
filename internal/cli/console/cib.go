package console

import (
	"context"
	"crypto/rand"
	"errors"
	"os"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/verify"
	"gpcs/internal/admin/warning"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/report"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

// ReadCIB returns the CIB that the command works on: a copy of the dry run's CIB, the -f file, or the live CIB.
func (c *Call) ReadCIB(ctx context.Context) (*cib.Document, error) {
	if c.Plan != nil {
		return c.Plan.Doc.Copy(), nil
	}
	if name, ok := c.Value("-f"); ok {
		if _, err := os.Stat(name); name == "-" && c.ReadOnly && err != nil { // as in pcs, a file can have that name
			return c.stdinCIB()
		}
		return ReadCIBFile(name)
	}
	if c.ReadOnly && !c.BesidePacemaker() {
		return liveOrLocalCIB(ctx, c)
	}
	return LiveCIB(ctx, c)
}

// stdinCIB returns the CIB on standard input, which it reads only once.
func (c *Call) stdinCIB() (*cib.Document, error) {
	const name = "standard input"
	if c.piped == nil {
		data, err := bounded.ReadAll(c.Stdin, cib.MaxSize)
		if err != nil {
			return nil, Fail("unable to read the CIB from %s: %v", name, err)
		}
		if c.piped, err = parseCIBFile(name, data); err != nil {
			return nil, err
		}
	}
	return c.piped.Copy(), nil
}

// WarnIfNoStatus warns if doc comes from a file without the status of the nodes, such as the cib.xml that a node stores.
func (c *Call) WarnIfNoStatus(doc *cib.Document) {
	if c.Has("-f") && len(cib.Nodes(doc)) > 0 && len(cib.NodeStates(doc)) == 0 {
		c.Report(report.NewWarning("", "The file has only the configuration, so all nodes appear to be down and all resources stopped. "+
			"To include the status, save the CIB of a running cluster with 'pcs cluster cib FILE'"))
	}
}

// RequireWholeConfiguration implements command.Env.
func (c *Call) RequireWholeConfiguration(ctx context.Context) error {
	if c.Offline() {
		return nil
	}
	if c.BesidePacemaker() {
		if os.Geteuid() != 0 {
			return Fail("Pacemaker's ACLs may hide parts of the configuration from you. Run the command as root")
		}
		return nil
	}
	daemon, err := c.Cluster()
	if err != nil {
		return err
	}
	if err := daemon.RequireWholeConfiguration(ctx); err != nil {
		return command.Errorf("CIB_LOAD_ERROR", report.Payload{"reason": ErrorReason(err)}, "%s", ErrorReason(err))
	}
	return nil
}

// EditCIB applies edit to the CIB that the command works on, and stores the result in the -f file or in the live
// cluster. It prints the reports that edit returns, and stores nothing if one of them is an error.
//
// If a concurrent change to the live CIB comes first, edit runs again on the newer CIB. It must therefore depend only
// on its argument.
func (c *Call) EditCIB(ctx context.Context, edit func(*cib.Document) report.List) error {
	if c.Has(IfNotExists) {
		return c.editIfNotExists(ctx, edit)
	}
	return c.editCIB(ctx, edit)
}

func (c *Call) editCIB(ctx context.Context, edit func(*cib.Document) report.List) error {
	edit = c.withValidation(c.protectingLinks(ctx, edit))
	if c.Plan != nil {
		return c.Plan.edit(c, edit)
	}
	if name, ok := c.Value("-f"); ok {
		doc, err := ReadCIBFile(name)
		if err != nil {
			return err
		}
		old, before := doc.Copy(), string(doc.Bytes())
		if err := c.Conclude(edit(doc)); err != nil {
			return err
		}
		if string(doc.Bytes()) == before {
			return nil
		}
		doc.BumpVersion(old) // otherwise a cluster would reject the file as older than its own CIB
		c.Advise(warning.AboutChange(old, doc, warning.ChangeTarget{Now: c.Clock()})...)
		return WriteFile(name, doc.Bytes())
	}
	return editLiveCIB(ctx, c, edit)
}

// withValidation wraps edit so that it fails if it turns a schema-valid CIB into an invalid one. This applies even with
// --force, because the cluster could not load the result. The edit also fails if it adds a value that cannot be stored
// unchanged or cannot be passed to an agent.
//
// The result follows the DC's rule for database records, because a file and a plan do not apply it.
func (c *Call) withValidation(edit func(*cib.Document) report.List) func(*cib.Document) report.List {
	return func(doc *cib.Document) report.List {
		original := doc.Copy()
		out := edit(doc)
		if out.Failed() {
			return out
		}
		dbrecord.Guard(doc, original, nil, rand.Text())
		if err := cib.CheckChange(original, doc); err != nil {
			return append(out, report.Stop("CIB_PUSH_ERROR", "Unable to update cib\n"+err.Error()+"\n"+c.edits.summary()))
		}
		return append(out, verify.CheckSchema(original.Bytes(), doc, "Unable to update cib")...)
	}
}

// ReadCIBFile reads a CIB file, which may be compressed. If the file does not exist, it returns an empty CIB.
func ReadCIBFile(name string) (*cib.Document, error) {
	data, err := bounded.ReadFile(name, cib.MaxSize)
	if errors.Is(err, os.ErrNotExist) {
		return cib.New(version.FileSchema, version.FileFeatures), nil
	}
	if err != nil {
		return nil, Fail("unable to read the CIB file '%s': %v", name, err)
	}
	return parseCIBFile(name, data)
}

func parseCIBFile(name string, data []byte) (*cib.Document, error) {
	data, err := Decompress(data)
	if err != nil {
		return nil, Fail("unable to read the CIB file '%s': %v", name, err)
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return nil, Fail("unable to get cib: '%s' is not a valid CIB: %v", name, err)
	}
	return doc, nil
}

// WriteFile overwrites a user's CIB file in place, which preserves links, owner and mode. It refuses to overwrite a
// compressed file, and to write a CIB that is too large to be read again.
func WriteFile(name string, data []byte) error {
	if len(data) > cib.MaxSize {
		return Fail("'%s' was not changed, because the CIB would have %d bytes and the limit is %d", name, len(data), cib.MaxSize)
	}
	if isCompressed(name) {
		return Fail("'%s' is compressed and was not changed. Decompress it first with bunzip2 or gunzip", name)
	}
	if err := Overwrite(name, data); err != nil {
		return Fail("unable to write '%s': %v", name, err)
	}
	return nil
}
