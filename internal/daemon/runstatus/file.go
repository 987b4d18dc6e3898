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

// load returns the saved snapshot. It is empty if there is none.
func load(root paths.Root, log *slog.Logger) *cib.Element {
	text, err := os.ReadFile(filepath.Join(root.RunDir(), fileName))
	if errors.Is(err, fs.ErrNotExist) || (err == nil && len(text) == 0) {
		return cib.NewElement("snapshot")
	}
	var saved *cib.Element
	if err == nil {
		saved, err = cib.ParseElement(text)
	}
	if err != nil {
		log.Warn("failed to load the saved status; agents will have to set their attributes again", "file", fileName, "err", err)
		return cib.NewElement("snapshot")
	}
	return saved
}

func save(root paths.Root, text []byte) error {
	return atomicfile.Write(filepath.Join(root.RunDir(), fileName), text, 0o600)
}

// Remove deletes the snapshot. Call it when cluster services have ended.
func Remove(root paths.Root) error {
	if err := os.Remove(filepath.Join(root.RunDir(), fileName)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
