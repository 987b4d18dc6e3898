package tree

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
)

// Install applies the staged changes of a run, and keeps the replaced files as the version with the run's name. It then calls test. After
// any error, it puts the files back. The result lists what was left undone.
func (t *Tree) Install(run string, test func() error) (warnings []string, err error) {
	return t.InstallAs(run, run, test)
}

// InstallAs is like Install, with another name for the version.
func (t *Tree) InstallAs(run, version string, test func() error) (warnings []string, err error) {
	defer func() { _ = t.DiscardStaged() }() // the next run tries again
	b, err := t.openBundle(stagedPrefix + run)
	if err != nil {
		return nil, fmt.Errorf("read the new files: %w", err)
	}
	defer b.data.Close()
	var offset int64
	for i, c := range b.changes {
		b.changes[i].Offset, offset = offset, offset+c.DataSize()
	}
	w, modified, err := t.newWrite(b)
	if err != nil {
		return nil, err
	} else if modified != nil {
		return nil, fmt.Errorf("%s has changed since the command began. Run the command again", modified[0])
	}
	return w.install(version, test)
}

// openVersion prepares the restoration of a version. Each change of a file that was modified in the meantime has IsNewer set.
func (t *Tree) openVersion(version string) (*write, error) {
	if !slices.Contains(t.versionNames(), version) {
		return nil, fmt.Errorf("the version '%s' is not kept on this node", version)
	}
	b, err := t.openBundle(path.Join(keptDir, version))
	if err != nil {
		return nil, err
	}
	b.changes = slices.DeleteFunc(b.changes, func(c storedChange) bool { // the path may have been excluded since
		_, err := t.rootOf(c.Path)
		return err != nil
	})
	w, _, err := t.newWrite(b)
	if err != nil {
		return nil, errors.Join(err, b.data.Close())
	}
	return w, nil
}

// Preview returns the changes that Restore would make.
func (t *Tree) Preview(version string) (changes []api.FileChange, err error) {
	w, err := t.openVersion(version)
	if err != nil {
		return nil, err
	}
	for _, c := range w.changes {
		changes = append(changes, c.FileChange)
	}
	return changes, w.data.Close()
}

// Restore is like Install, for the files of a kept version.
func (t *Tree) Restore(version, run string, test func() error) (warnings []string, err error) {
	w, err := t.openVersion(version)
	if err != nil {
		return nil, err
	}
	defer w.data.Close()
	return w.install(run, test)
}

// RollBack reverts the installation of a run without a test, and forgets its version. It does nothing if there is no such version.
func (t *Tree) RollBack(run string) (warnings []string, err error) {
	if !slices.Contains(t.versionNames(), run) {
		return nil, nil
	}
	w, err := t.openVersion(run)
	if err != nil {
		return nil, err
	}
	defer w.data.Close()
	if slices.ContainsFunc(w.changes, func(c storedChange) bool { return c.IsNewer }) { // keep that edit
		warnings, err = w.install(run+editedSuffix, func() error { return nil })
		return append(warnings, "files that were edited in the meantime are kept as the version "+run+editedSuffix), err
	}
	if err := w.apply(); err != nil {
		return nil, err
	}
	return w.warnings, t.discard(run)
}

// newWrite checks a bundle against the present files. It drops the changes that are already made, and returns the paths that have
// neither the old nor the new state.
func (t *Tree) newWrite(b bundle) (w *write, modified []string, err error) {
	w = &write{Tree: t, bundle: bundle{data: b.data}, seen: map[string]version{}, touched: map[string]bool{}}
	slices.SortStableFunc(b.changes, func(a, b storedChange) int { return strings.Compare(a.Path, b.Path) })
	for _, c := range b.changes {
		present, v, err := t.current(c.Path)
		if err != nil {
			return nil, nil, err
		}
		if present.Identity() == c.New.Identity() && (present != nil || c.New == nil) {
			continue
		}
		if c.IsNewer = present.Identity() != c.Old.Identity(); c.IsNewer {
			modified = append(modified, c.Path)
		}
		c.Old, w.seen[c.Path] = present, v
		if err := t.check(c.FileChange); err != nil {
			return nil, nil, fmt.Errorf("cannot %s: %w", files.Describe(c.FileChange), err)
		}
		w.changes = append(w.changes, c)
	}
	return w, modified, nil
}

// Obstacles says why changes cannot be made, with one change for each reason. It needs no data, and writes nothing.
func (t *Tree) Obstacles(changes []api.FileChange) (obstacles []string) {
	seen := map[string]bool{}
	for _, c := range changes {
		_, err := t.rootOf(c.Path)
		if err == nil {
			err = cmp.Or(t.check(c), t.checkWritable(c.Path))
		}
		if err != nil && !seen[err.Error()] {
			seen[err.Error()], obstacles = true, append(obstacles, fmt.Sprintf("cannot %s: %v", files.Describe(c), err))
		}
	}
	return obstacles
}

// checkWritable returns an error if the service's user may not write in the directory of a file.
func (t *Tree) checkWritable(name string) error {
	if t.IsUnprivileged && unix.Access(t.Base.Join(path.Dir(name)), unix.W_OK) == unix.EACCES {
		return notWritable(name)
	}
	return nil
}

func notWritable(name string) error {
	return fmt.Errorf("the service's user may not write in %s. Make that user its owner", path.Dir(name))
}

// check returns an error for a change that cannot be made.
func (t *Tree) check(c api.FileChange) error {
	switch {
	case c.Old != nil && c.Old.Kind == api.KindLeftOut:
		return errors.New(c.Old.Content)
	case files.ReplacesDirectory(c):
		return fmt.Errorf("it is a %s here, and would become a %s. Move it away first", c.Old.Kind, c.New.Kind)
	case c.New == nil:
		return nil
	case c.New.Path != c.Path || c.New.Size < 0 || !slices.Contains([]api.FileKind{api.KindFile, api.KindDirectory, api.KindLink}, c.New.Kind):
		return errors.New("the request is invalid")
	}
	if r, _ := t.rootOf(c.Path); r.Path == c.Path {
		if _, err := t.parent(c.Path, false); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s does not exist, and is not one of the resource's files. Create it first", path.Dir(c.Path))
		}
	}
	if _, _, err := t.encodeACLs(c.New); err != nil || t.IsUnprivileged {
		return err
	}
	_, _, err := t.accounts.ids(c.New.Owner, c.New.Group)
	return err
}

// install keeps the old files as a version, applies the changes and tests them.
func (w *write) install(version string, test func() error) (warnings []string, err error) {
	if len(w.changes) == 0 {
		return nil, test()
	}
	if err := w.keep(version, w.changes); err != nil {
		return nil, err
	}
	if err = w.apply(); err == nil {
		err = test()
	}
	if err != nil {
		switch isEdited, undoErr := w.undo(version); {
		case undoErr != nil:
			return nil, fmt.Errorf("%w\nThe old files could not be put back: %v. They are kept as the version %s", err, undoErr, version)
		case isEdited:
			return nil, fmt.Errorf("%w\nThe files on this node are as before. Edits in the meantime are kept as the version %s", err, version+editedSuffix)
		}
		return nil, fmt.Errorf("%w\nThe files on this node are as before", err)
	}
	_ = w.State.Remove(path.Join(keptDir, version, unfinishedFile)) // the next run tries again
	w.prune(version)
	return w.warnings, nil
}

// editedSuffix ends the name of a version with the files that somebody has edited between an installation and its rollback.
const editedSuffix = "-edited"

// undo puts back the files that w has touched, exactly as they were. If one was edited since, it first keeps them as another version.
func (w *write) undo(version string) (isEdited bool, err error) {
	b, err := w.openBundle(path.Join(keptDir, version))
	if err != nil {
		return false, err
	}
	defer b.data.Close()
	b.changes = slices.DeleteFunc(b.changes, func(c storedChange) bool { return !w.touched[c.Path] })
	if present, edited, _ := w.newWrite(b); edited != nil { // apply reports a path that cannot be read
		if err := w.keep(version+editedSuffix, present.changes); err != nil {
			return true, err
		}
		isEdited = true
	}
	if err := (&write{Tree: w.Tree, bundle: b, isExact: true, touched: map[string]bool{}}).apply(); err != nil {
		return isEdited, err
	}
	return isEdited, w.discard(version)
}
