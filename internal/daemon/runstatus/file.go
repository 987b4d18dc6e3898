package runstatus

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
)

const fileName = "status.xml"

// earlierFiles hold the parts of the snapshot in release 0.4.0 and earlier. Each has one element of the snapshot, or a list of
// them. They take precedence, because only a daemon of such a release leaves them behind.
var earlierFiles = []string{"attributes.xml", "remote-attributes.xml", "tickets.xml", "notifications.xml"}

// load returns the saved snapshot. It is empty if there is none.
func load(root paths.Root, log *slog.Logger) *cib.Element {
	saved, isFound := cib.NewElement("snapshot"), false
	add := func(name string) {
		text, err := os.ReadFile(filepath.Join(root.RunDir(), name))
		if errors.Is(err, fs.ErrNotExist) {
			return
		}
		if isFound = true; err == nil && len(text) == 0 {
			return
		}
		var e *cib.Element
		if err == nil {
			e, err = cib.ParseElement(text)
		}
		switch {
		case err != nil:
			log.Warn("failed to load the saved status; agents will have to set their attributes again", "file", name, "err", err)
		case e.Tag == "snapshot" || e.Tag == "remote_attributes":
			for _, child := range e.ChildElements() {
				saved.AddChild(child.Copy())
			}
		default:
			saved.AddChild(e.Copy())
		}
	}
	for _, name := range earlierFiles {
		add(name)
	}
	if !isFound {
		add(fileName)
	}
	return saved
}

func save(root paths.Root, text []byte) error {
	return atomicfile.Write(filepath.Join(root.RunDir(), fileName), text, 0o600)
}

// Remove deletes the snapshot. Call it when cluster services have ended.
func Remove(root paths.Root) error {
	return errors.Join(remove(root, fileName), remove(root, earlierFiles...))
}

func remove(root paths.Root, names ...string) (err error) {
	for _, name := range names {
		if removeErr := os.Remove(filepath.Join(root.RunDir(), name)); !errors.Is(removeErr, fs.ErrNotExist) {
			err = errors.Join(err, removeErr)
		}
	}
	return err
}
