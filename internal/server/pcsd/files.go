package pcsd

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gpcs/internal/admin/backup"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
)

// fileType describes a kind of file that other nodes may write or remove on this node.
type fileType struct {
	path      string
	mode      os.FileMode
	base64    bool // the content is sent as base64
	hacluster bool // the owner is hacluster:haclient
	remove    bool // may be removed
	put       bool // may be written
	secret    bool // the file belongs to cibsecret, and only root may list its directory
	// resource is set for a secret. It is the resource whose ACLs apply to the file.
	resource string
}

func fileTypes(root paths.Root) map[string]fileType {
	return map[string]fileType{
		"corosync_conf":              {path: root.CorosyncConf(), mode: 0o644, put: true},
		"corosync_authkey":           {path: root.CorosyncAuthkey(), mode: 0o400, base64: true, put: true},
		"pcmk_remote_authkey":        {path: root.PacemakerAuthkey(), mode: 0o400, base64: true, hacluster: true, put: true, remove: true},
		"pcs_settings_conf":          {path: root.PcsSettings(), mode: 0o600, put: true},
		"pcsd_settings":              {path: root.PcsSettings(), remove: true},
		"pcs_disaster_recovery_conf": {path: filepath.Join(root.PcsdDir(), "disaster-recovery"), mode: 0o600, base64: true, put: true, remove: true},
	}
}

// The file types that can be written and removed, as pcsd's error messages list them.
const (
	putTypes = `["booth_authfile", "booth_config", "pcmk_remote_authkey", "corosync_authkey", "corosync_conf", ` +
		`"pcs_settings_conf", "pcs_disaster_recovery_conf"]`
	removeTypes = `["pcmk_remote_authkey", "pcsd_settings", "pcs_disaster_recovery_conf"]`
)

// boothType returns the file type of a booth configuration or key file. It reports false if f is neither or has an
// invalid name.
func boothType(root paths.Root, f api.File) (fileType, bool) {
	t := fileType{path: filepath.Join(root.BoothDir(), f.Name), mode: 0o644, put: true}
	suffix := ".conf"
	if f.Type == "booth_authfile" {
		t.mode, t.base64, t.hacluster, suffix = 0o600, true, true, ""
	} else if f.Type != "booth_config" {
		return t, false
	}
	return t, isPlainName(&f.Name, suffix)
}

// secretType returns the file type of a cibsecret value or its checksum. It reports false unless f is a secret with a
// name of the form RESOURCE/PARAMETER.
func secretType(root paths.Root, f api.File) (fileType, bool) {
	resource, parameter, _ := strings.Cut(f.Name, "/")
	return fileType{path: root.Join(filepath.Join(catalog.SecretsDir, resource, parameter)), mode: 0o600, base64: true, put: true, remove: true,
			secret: true, resource: resource},
		f.Type == "pacemaker_secret" && isPlainName(&resource, "") && isPlainName(&parameter, "")
}

// addNamedTypes adds an entry to types for each booth or secret file, whose path depends on its name. It changes the
// file's Type to the key of that entry.
func addNamedTypes(root paths.Root, types map[string]fileType, files map[string]api.File) {
	for key, f := range files {
		t, ok := boothType(root, f)
		if !ok {
			t, ok = secretType(root, f)
		}
		if ok {
			types[f.Type+"/"+f.Name] = t
			f.Type += "/" + f.Name
			files[key] = f
		}
	}
}

func unsupportedType(key, kind, supported string) Response {
	return Failure(fmt.Sprintf("Invalid input data format: file (key: %s): unsupported 'type' ('%s') supported are %s", key, kind, supported))
}

func (s *Server) putFile(c Call, files map[string]api.File) Response {
	types := fileTypes(s.Root)
	addNamedTypes(s.Root, types, files)
	for key, f := range files {
		if !types[f.Type].put {
			return unsupportedType(key, f.Type, putTypes)
		}
		if resource := types[f.Type].resource; resource != "" {
			if err := s.RequireWriteAccess(c.Context(), c.User, resource); err != nil {
				return forbidden(err)
			}
		}
	}
	s.files.Lock()
	defer s.files.Unlock()
	results := map[string]api.FileResult{}
	for key, f := range files {
		results[key] = fileResult(s.storeFile(types[f.Type], f))
		s.Log.Info("file put", "file", types[f.Type].path, "result", results[key].Code, "user", c.User.Name, "from", c.RemoteAddr)
	}
	return Response{JSON: api.FileResults{Files: results}}
}

func fileResult(code string, err error) api.FileResult {
	if err != nil {
		return api.FileResult{Code: "unexpected", Message: err.Error()}
	}
	return api.FileResult{Code: code}
}

func (s *Server) storeFile(t fileType, f api.File) (code string, err error) {
	data := []byte(f.Data)
	if t.base64 {
		if data, err = base64.StdEncoding.DecodeString(f.Data); err != nil {
			return "", errors.New("the content is not base64")
		}
	}
	if t.secret {
		if err := catalog.ProtectSecretDir(filepath.Dir(t.path)); err != nil {
			return "", err
		}
	}
	old, err := os.ReadFile(t.path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "written", s.writeFile(t, data)
	case err != nil:
		return "", err
	case bytes.Equal(old, data):
		return "same_content", nil
	case !f.Rewrite:
		return "conflict", nil
	}
	return "rewritten", s.writeFile(t, data)
}

func (s *Server) writeFile(t fileType, data []byte) error {
	return auth.WriteFile(s.Root, t.path, data, t.mode, t.hacluster)
}

func (s *Server) removeFile(c Call, files map[string]api.File) Response {
	types := fileTypes(s.Root)
	addNamedTypes(s.Root, types, files)
	for key, f := range files {
		if !types[f.Type].remove {
			return unsupportedType(key, f.Type, removeTypes)
		}
		err := s.RequireWriteAccess(c.Context(), c.User, types[f.Type].resource)
		if f.Type == "pcsd_settings" { // removing the file replaces all permissions with the defaults
			err = s.Authorize(c.User, auth.Full)
		}
		if err != nil {
			return forbidden(err)
		}
	}
	s.files.Lock()
	defer s.files.Unlock()
	results := map[string]api.FileResult{}
	for key, f := range files {
		code, err := "deleted", os.Remove(types[f.Type].path)
		if errors.Is(err, fs.ErrNotExist) {
			code, err = "not_found", nil
		}
		results[key] = fileResult(code, err)
	}
	return Response{JSON: api.FileResults{Files: results}}
}

func (s *Server) getCorosyncConf(Call) Response {
	data, err := os.ReadFile(s.Root.CorosyncConf())
	if err != nil {
		return Failure("Unable to read corosync.conf: " + err.Error())
	}
	return Success(string(data))
}

// BackupSuffix is appended to the name of the previous corosync.conf when the file is replaced.
const BackupSuffix = ".bak"

// setCorosyncConf replaces corosync.conf, and keeps the previous version as a backup.
func (s *Server) setCorosyncConf(c Call) Response {
	data := []byte(c.Form.Get("corosync_conf"))
	if len(bytes.TrimSpace(data)) == 0 {
		return Failure("Failed")
	}
	if _, err := conf.ParseCorosync(data); err != nil {
		return Failure("Failed: " + err.Error())
	}
	s.files.Lock()
	defer s.files.Unlock()
	name := s.Root.CorosyncConf()
	old, err := os.ReadFile(name)
	switch apply, refused := s.checkReplace(api.GetReplace(c.Form), old, data); {
	case refused:
		return Failure("Failed: " + api.ConfConflict)
	case !apply:
		return Success("Succeeded")
	}
	if err == nil && !bytes.Equal(old, data) {
		if err := atomicfile.WriteLike(name+BackupSuffix, old, name, 0o644); err != nil {
			return Failure("Failed: " + err.Error())
		}
	}
	if err := atomicfile.Rewrite(name, data, 0o644); err != nil {
		return Failure("Failed: " + err.Error())
	}
	s.Log.Info("corosync.conf replaced", "user", c.User.Name, "from", c.RemoteAddr)
	return Success("Succeeded")
}

// confChange records the most recent change of corosync.conf that specified which version it was based on.
type confChange struct {
	from, to string // digests of the base version and the new version
	at       time.Time
}

// checkReplace decides whether data may replace old as corosync.conf. A strict change is refused if it is based on a
// version other than old. A change that arrives late is silently ignored if a newer change based on it was already
// applied. The caller must hold s.files.
func (s *Server) checkReplace(r api.Replace, old, data []byte) (apply, refused bool) {
	const reorderWindow = 2 * time.Second
	if r.Digest == "" {
		return true, false
	}
	oldDigest, newDigest := api.Digest(old), api.Digest(data)
	switch {
	case r.Digest == oldDigest:
	case r.Strict:
		return false, true
	case s.lastConfChange.to == oldDigest && s.lastConfChange.from == newDigest && time.Since(s.lastConfChange.at) < reorderWindow:
		return false, false
	}
	s.lastConfChange = confChange{r.Digest, newDigest, time.Now()}
	return true, false
}

// configRestore restores this node's cluster configuration from a backup archive.
func (s *Server) configRestore(c Call) Response {
	if s.Cluster.State().IsMember() || s.remoteService(c.Context()).Running {
		return Failure("Cluster is currently running on this node. You need to stop the cluster in order to restore the configuration.")
	}
	if err := s.RequireWriteAccess(c.Context(), c.User, ""); err != nil {
		return forbidden(err)
	}
	archive, err := backup.Open([]byte(c.Form.Get("tarball")))
	if err != nil {
		return Failure("unable to read the tarball: " + err.Error())
	}
	if _, err := archive.Check(); err != nil {
		return Failure(err.Error())
	}
	s.files.Lock()
	defer s.files.Unlock()
	if err := archive.Restore(s.Root); err != nil {
		s.Log.Error("failed to restore configuration", "err", err)
		return Failure(err.Error())
	}
	s.Log.Info("configuration restored from an archive", "user", c.User.Name, "from", c.RemoteAddr)
	return Success("Succeeded")
}
