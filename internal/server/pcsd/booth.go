package pcsd

import (
	"cmp"
	"encoding/base64"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
	"gpcs/internal/server/core"
)

const noBoothConfig = "Config doesn't exist"

// boothGetConfig returns the configuration of a booth instance and the key file that it refers to.
func (s *Server) boothGetConfig(c Call) Response {
	name := cmp.Or(c.Form.Get("name"), "booth")
	if len(conf.ValidateBoothName(name)) > 0 {
		return Failure("Invalid name of booth configuration")
	}
	file := name + ".conf"
	data, err := os.ReadFile(filepath.Join(s.Root.BoothDir(), file))
	if errors.Is(err, fs.ErrNotExist) {
		return Failure(noBoothConfig)
	}
	if err != nil {
		return Failure("Unable to read booth config: " + core.ReasonOf(err))
	}
	booth, err := conf.ParseBooth(data)
	if err != nil {
		return Failure(err.Error())
	}
	config, key := string(data), api.BoothFile{}
	if path := booth.Authfile(); filepath.Dir(path) == "/etc/booth" {
		content, err := os.ReadFile(filepath.Join(s.Root.BoothDir(), filepath.Base(path)))
		if err != nil {
			return Failure("Unable to read booth key: " + core.ReasonOf(err))
		}
		keyName, encoded := filepath.Base(path), base64.StdEncoding.EncodeToString(content)
		key = api.BoothFile{Name: &keyName, Data: &encoded}
	}
	return Response{JSON: api.BoothFiles{Config: api.BoothFile{Name: &file, Data: &config}, Authfile: &key}}
}

func (s *Server) boothSetConfig(c Call, sent api.BoothFiles) Response {
	if !isPlainName(sent.Config.Name, ".conf") || sent.Config.Data == nil {
		return Failure("Invalid input data format: config")
	}
	s.files.Lock()
	defer s.files.Unlock()
	if _, err := os.Stat(s.Root.BoothDir()); err != nil {
		return Failure("Configuration directory for booth '/etc/booth' is missing. Is booth installed?")
	}
	if key := sent.Authfile; key != nil && key.Name != nil && key.Data != nil {
		data, err := base64.StdEncoding.DecodeString(*key.Data)
		if err != nil || !isPlainName(key.Name, "") {
			return Failure("Invalid input data format: authfile")
		}
		if err := s.writeBooth(*key.Name, data, 0o600, true); err != nil {
			return Failure("Unable to save booth key: " + core.ReasonOf(err))
		}
	}
	if err := s.writeBooth(*sent.Config.Name, []byte(*sent.Config.Data), 0o644, false); err != nil {
		return Failure("Unable to save booth config: " + core.ReasonOf(err))
	}
	s.Log.Info("booth configuration saved", "file", *sent.Config.Name, "user", c.User.Name, "from", c.RemoteAddr)
	return Success("Booth configuration saved.")
}

// boothSaveFiles saves booth configuration and key files. An existing file is overwritten only if the form has
// rewrite_existing, and is listed as existing in either case.
func (s *Server) boothSaveFiles(c Call, files []struct {
	Name string `json:"name"`
	Data string `json:"data"` // base64 for a key file
	Key  bool   `json:"is_authfile"`
}) Response {
	s.files.Lock()
	defer s.files.Unlock()
	existing, saved, bad := []string{}, []string{}, map[string]string{}
	for _, f := range files {
		file := api.File{Name: f.Name, Type: "booth_config", Data: f.Data, Rewrite: c.Form.Has("rewrite_existing")}
		if f.Key {
			file.Type = "booth_authfile"
		}
		t, ok := boothType(s.Root, file)
		if !ok {
			bad[f.Name] = "Invalid input data format"
			continue
		}
		switch code, err := s.storeFile(t, file); {
		case err != nil:
			bad[f.Name] = core.ReasonOf(err)
		case code == "written":
			saved = append(saved, f.Name)
		default:
			existing = append(existing, f.Name)
		}
	}
	return Response{JSON: map[string]any{"existing": existing, "saved": saved, "failed": bad}}
}

// writeBooth writes a file in booth's configuration directory. A key file is owned by hacluster, because the booth
// daemon rereads a changed key as that user.
func (s *Server) writeBooth(name string, data []byte, mode os.FileMode, key bool) error {
	return auth.WriteFile(s.Root, filepath.Join(s.Root.BoothDir(), name), data, mode, key)
}

// isPlainName reports whether name is a file name that ends in suffix, is not hidden and has no directory part.
func isPlainName(name *string, suffix string) bool {
	return name != nil && *name != "" && !strings.HasPrefix(*name, ".") && !strings.ContainsAny(*name, "/\x00") && strings.HasSuffix(*name, suffix)
}
