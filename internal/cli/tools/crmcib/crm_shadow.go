package crmcib

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/report"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

const crmShadowOptions = `
which|w                 Print the name of the active shadow copy.
display|p               Print the active shadow copy.
edit|E                  Edit the active shadow copy in $EDITOR.
diff|d                  Show how the active shadow copy differs from the live CIB.
file|F                  Print the path of the active shadow copy.
create|c=NAME           Create a shadow copy of the live CIB.
create-empty|e=NAME     Create a shadow copy with an empty configuration.
commit|C=NAME           Replace the live configuration with a shadow copy. Requires --force.
delete|D=NAME           Delete a shadow copy. Requires --force.
reset|r=NAME            Replace a shadow copy with the live CIB.
switch|s=NAME           Print the shell command that activates a shadow copy.
force|f                 Confirm a command that overwrites or deletes data.
batch|b                 Do not start a shell that uses the shadow copy. This is the default.
all|a                   With --commit, replace the status section too.
validate-with|v=SCHEMA  With --create-empty, use this schema.
`

// shadow is one invocation of crm_shadow.
type shadow struct {
	*tool.Buffered
	active string // name of the active shadow copy, or "" if there is none
}

// crmShadow implements crm_shadow(8), which creates, compares and commits shadow copies of the CIB. While CIB_shadow
// names a copy, the other tools use that copy instead of the live CIB.
func crmShadow(ctx context.Context, a *tool.Buffered) int {
	s := &shadow{Buffered: a, active: os.Getenv("CIB_shadow")}
	for _, q := range []string{"which", "display", "edit", "diff", "file"} {
		if a.HasOption(q) {
			if s.active == "" {
				return a.End(tool.ExitNoSuch, "No active shadow configuration defined")
			}
			return s.query(ctx, q)
		}
	}
	for _, c := range []struct {
		name string
		run  func(context.Context, string) int
	}{{"create", s.create}, {"create-empty", s.createEmpty}, {"commit", s.commit}, {"delete", s.remove}, {"reset", s.reset}, {"switch", s.use}} {
		if name, ok := a.Option(c.name); ok {
			return c.run(ctx, name)
		}
	}
	return a.End(tool.ExitUsage, "No query or command given")
}

func (s *shadow) query(ctx context.Context, what string) int {
	file := s.ShadowFile(s.active)
	container := cib.NewElement("shadow", "instance", s.active)
	switch what {
	case "which":
		return s.Succeed(container, "%s\n", s.active)
	case "file":
		container.CreateAttr("file", file)
		return s.Succeed(container, "%s\n", file)
	}
	if what == "diff" {
		if live, code := s.liveCIB(ctx); live == nil {
			return code // report a missing live CIB before a missing shadow copy
		}
	}
	doc, code := s.read(s.active)
	if doc == nil {
		return code
	}
	switch what {
	case "display":
		container.AddChild(tool.WithChildren(cib.NewElement("content")))
		container.ChildElements()[0].CreateCData(string(doc.Bytes()))
		s.Put(container, "%s", doc.Bytes())
	case "edit":
		return s.edit(ctx, file)
	case "diff":
		return s.compare(ctx, doc, container)
	}
	return s.End(tool.ExitOK, "")
}

func (s *shadow) compare(ctx context.Context, doc *cib.Document, container *cib.Element) int {
	live, code := s.liveCIB(ctx)
	if live == nil {
		return code
	}
	diff := cib.PacemakerDiff(live, doc, true)
	if cib.DiffEmpty(diff) {
		return s.Succeed(container, "")
	}
	patch := cib.NewElement("xml-patchset")
	patch.CreateCData(string(cib.Print(diff)))
	s.Put(tool.WithChildren(container, patch), "%s", cib.DiffText(diff))
	return s.End(tool.ExitError, "")
}

// read returns a shadow copy. On failure, it prints the error and returns nil and the exit status.
func (s *shadow) read(name string) (*cib.Document, int) {
	data, err := os.ReadFile(s.ShadowFile(name))
	if err != nil {
		return nil, s.End(tool.ExitNoSuch, "Could not access shadow instance '%s': %s", name, report.Capitalize(console.SystemReason(err)))
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return nil, s.End(tool.ExitDataError, "Could not parse shadow instance '%s': %v", name, err)
	}
	return doc, tool.ExitOK
}

// liveCIB returns the CIB from which shadow copies are created: the file in CIB_file, or else the cluster's CIB. On
// failure, it prints the error and returns nil and the exit status.
func (s *shadow) liveCIB(ctx context.Context) (*cib.Document, int) {
	var doc *cib.Document
	err := s.withoutShadow(func() (err error) {
		if name := os.Getenv("CIB_file"); name != "" {
			if _, err := os.Stat(name); err != nil {
				return err
			}
		}
		doc, err = s.LoadCIB(ctx)
		return err
	})
	if err != nil {
		return nil, s.End(tool.ExitNoSuch, "Could not connect to CIB: No such device or address")
	}
	return doc, tool.ExitOK
}

// withoutShadow calls fn as if no shadow copy were active.
func (s *shadow) withoutShadow(fn func() error) error {
	s.NoShadow = true
	defer func() { s.NoShadow = false }()
	return fn()
}

func (s *shadow) edit(ctx context.Context, file string) int {
	editor := os.Getenv("EDITOR")
	if editor == "" {
		return s.End(tool.ExitError, "No value for EDITOR defined")
	}
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", editor+` "$0"`, file)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = s.Stdin, console.UnwrapWriter(s.Stdout), console.UnwrapWriter(s.Stderr)
	if err := cmd.Run(); err != nil {
		return s.End(tool.ExitError, "Could not invoke EDITOR (%s %s): %v", editor, file, err)
	}
	return tool.ExitOK // as in Pacemaker, only the editor writes to standard output
}

// putInstruction adds an instruction for the user to the output.
func (s *shadow) putInstruction(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	s.Put(tool.TextElement("instruction", text), "%s\n", text)
}

// create creates a shadow copy of the live CIB.
func (s *shadow) create(ctx context.Context, name string) int {
	if code, exists := s.rejectExisting(name); exists {
		return code
	}
	return s.copy(ctx, name)
}

func (s *shadow) copy(ctx context.Context, name string) int {
	doc, code := s.liveCIB(ctx)
	if doc == nil {
		return code
	}
	return s.writeCopy(name, doc)
}

// reset overwrites a shadow copy with the live CIB.
func (s *shadow) reset(ctx context.Context, name string) int {
	if code, ok := s.requireForce(name, "The reset command overwrites the active shadow configuration.", "shadow file"); !ok {
		return code
	}
	return s.copy(ctx, name)
}

func (s *shadow) createEmpty(_ context.Context, name string) int {
	if code, exists := s.rejectExisting(name); exists {
		return code
	}
	schema, ok := s.Option("validate-with")
	if !ok {
		schema = version.NewestSchema
	}
	doc := crmtools.EmptyCIB(schema)
	s.Put(nil, "Created new %s configuration\n", schema)
	return s.writeCopy(name, doc)
}

// rejectExisting reports whether the shadow copy exists and --force is absent. If so, it prints an error and returns
// the exit status.
func (s *shadow) rejectExisting(name string) (code int, exists bool) {
	if _, err := os.Stat(s.ShadowFile(name)); err != nil || s.HasOption("force") {
		return tool.ExitOK, false
	}
	return s.End(tool.ExitCantCreate, "A shadow instance '%s' already exists.\nTo prevent accidental destruction of the shadow file, "+
		"the --force flag is required in order to proceed.", name), true
}

func (s *shadow) writeCopy(name string, doc *cib.Document) int {
	if err := console.WriteFile(s.ShadowFile(name), doc.Bytes()); err != nil {
		return s.End(tool.ExitCantCreate, "%v", err)
	}
	s.putInstruction("A new shadow instance was created. To begin using it, enter the following into your shell:\n\texport CIB_shadow=%s", name)
	return s.End(tool.ExitOK, "")
}

// requireForce reports whether --force is given. If not, it prints the warning and returns the exit status. atRisk
// names the object that the command would destroy.
func (s *shadow) requireForce(name, warning, atRisk string) (code int, ok bool) {
	if s.HasOption("force") {
		return tool.ExitOK, true
	}
	if s.active != "" && s.active != name {
		warning += "\nAdditionally, the supplied shadow instance (" + name + ") is not the same as the active one (" + s.active + ")."
	}
	return s.End(tool.ExitUsage, "%s\nTo prevent accidental destruction of the %s, the --force flag is required in order to proceed.", warning, atRisk), false
}

// commit replaces the live configuration with that of a shadow copy. With --all, it also replaces the status section.
func (s *shadow) commit(ctx context.Context, name string) int {
	if code, ok := s.requireForce(name, "The commit command overwrites the active cluster configuration.", "cluster"); !ok {
		return code
	}
	if live, code := s.liveCIB(ctx); live == nil {
		return code
	}
	doc, code := s.read(name)
	if doc == nil {
		return code
	}
	ops := []cib.Op{{Kind: cib.Replace, Path: "/cib/configuration", XML: string(cib.Print(doc.Configuration()))}}
	if s.HasOption("all") {
		ops[0] = cib.Op{Kind: cib.Replace, XML: string(doc.Bytes())}
		ops = append(ops, cib.Op{Kind: cib.Replace, Path: "/cib/status", XML: string(cib.Print(doc.Section("status")))})
	}
	err := s.withoutShadow(func() error {
		for _, op := range ops {
			if err := s.Change(ctx, op); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return s.End(tool.ExitError, "Could not commit shadow instance '%s' to the CIB: %s", name, console.ErrorReason(err))
	}
	return s.End(tool.ExitOK, "")
}

func (s *shadow) remove(_ context.Context, name string) int {
	if code, ok := s.requireForce(name, "The delete command removes the specified shadow file.", "shadow file"); !ok {
		return code
	}
	if err := os.Remove(s.ShadowFile(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return s.End(tool.ExitError, "Could not remove shadow instance '%s': %s", name, report.Capitalize(console.SystemReason(err)))
	}
	if s.active == name {
		s.putInstruction("Remember to unset the CIB_shadow variable by entering the following into your shell:\n\tunset CIB_shadow")
	}
	return s.End(tool.ExitOK, "")
}

func (s *shadow) use(_ context.Context, name string) int {
	if _, err := os.Stat(s.ShadowFile(name)); err != nil {
		return s.End(tool.ExitNoSuch, "Could not access shadow instance '%s': %s", name, report.Capitalize(console.SystemReason(err)))
	}
	s.putInstruction("To switch to the named shadow instance, enter the following into your shell:\n\texport CIB_shadow=%s", name)
	return s.End(tool.ExitOK, "")
}
