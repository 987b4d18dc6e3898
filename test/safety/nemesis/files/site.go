package main

import (
	"archive/tar"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// This file edits and checks the files. It reads the disks from the host, without any code of gpcs.

const (
	siteMount, siteDir = "site", "/srv/site"
	stateDir           = "gpcs/files/root/app" // on the state disk
	keptVersions       = 10
)

// entry describes a file, link or directory.
type entry struct {
	mode    fs.FileMode
	owner   uint32
	content string // a digest, or the target of a link
}

// site maps relative paths to their entries.
type site map[string]entry

func digest(data []byte) string { return fmt.Sprintf("%d bytes %.6x", len(data), sha256.Sum256(data)) }

func (c *cluster) read(node string) (site, error) {
	s, root := site{}, filepath.Join(c.StatePath(node), siteMount)
	return s, filepath.Walk(root, func(name string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		e := entry{mode: info.Mode(), owner: info.Sys().(*syscall.Stat_t).Uid}
		if e.mode.IsRegular() {
			var data []byte
			data, err = os.ReadFile(name)
			e.content = digest(data)
		} else if !info.IsDir() {
			e.content, err = os.Readlink(name)
		}
		s[strings.TrimPrefix(name, root)] = e
		return err
	})
}

// editSource replaces, adds and deletes files and directories on the source, and changes a link and a mode. No content ever repeats. It
// returns the files of the target and of the source.
func (c *cluster) editSource() (old, next site, err error) {
	c.generation++
	_, err = c.Sh(source, fmt.Sprintf(`set -e; n=%d; cd %s; rm -rf release-*; mkdir -p release-$n private; chmod 7$((n %% 2 * 5))0 private
echo index $n >index.html; chown daemon index.html; yes large $n | head -c 200000 >large; echo app $n >release-$n/app; ln -sfn release-$n current
sync -f .`, 1000+c.generation, siteDir))
	old, oldErr := c.read(target)
	next, nextErr := c.read(source)
	return old, next, errors.Join(err, oldErr, nextErr)
}

// check verifies the target after a power loss, repeats the command, and verifies it again. isComplete is true if the command had succeeded.
// The result describes what the power loss has left.
func (c *cluster) check(old, next site, isComplete bool) (string, error) {
	found, err := c.read(target)
	if err != nil {
		return "", err
	} else if isComplete && !maps.Equal(found, next) {
		return "", fmt.Errorf("the command has succeeded, but the target has\n%v, want\n%v", found, next)
	}
	counts, all := map[string]int{}, maps.Clone(found)
	maps.Copy(all, old)
	maps.Copy(all, next)
	for name, e := range all {
		switch {
		case e.mode.IsDir(): // a new directory gets its owner and mode in later steps
		case strings.HasPrefix(filepath.Base(name), ".gpcs-sync-"):
			counts["temporary"]++
		case found[name] == next[name]:
			counts["new"]++
		case found[name] == old[name]:
			counts["old"]++
		default:
			return "", fmt.Errorf("%s is %v, want %v or %v", name, found[name], old[name], next[name])
		}
	}
	text := fmt.Sprintf("%d old, %d new, %d temporary", counts["old"], counts["new"], counts["temporary"])
	if err := c.checkKept(old, found); err != nil {
		return text, err
	}
	if _, err := c.Sh(source, syncCommand); err != nil {
		return text, fmt.Errorf("repeat the command: %w", err)
	}
	for _, node := range c.Nodes() {
		if found, err = c.read(node); err != nil || !maps.Equal(found, next) {
			return text, errors.Join(err, fmt.Errorf("after the repetition, %s has\n%v, want\n%v", node, found, next))
		}
	}
	if left, _ := filepath.Glob(filepath.Join(c.StatePath(target), stateDir, "staged-*")); left != nil { // the pattern is valid
		return text, fmt.Errorf("the repetition has left %v", left)
	}
	return text, c.checkKept(old, next)
}

// checkKept returns an error unless each old file or link is still in its place, or is in the archive of a version.
func (c *cluster) checkKept(old, found site) error {
	archives, err := filepath.Glob(filepath.Join(c.StatePath(target), stateDir, "kept/*/files.tar"))
	kept := map[string]bool{}
	for _, name := range archives {
		if !strings.HasSuffix(filepath.Dir(name), ".partial") {
			err = errors.Join(err, readArchive(name, kept))
		}
	}
	for name, e := range old {
		if !e.mode.IsDir() && found[name] != e && !kept[siteDir+name+" "+e.content] {
			err = errors.Join(err, fmt.Errorf("the old %s is lost", name))
		}
	}
	return err
}

// readArchive adds the path and the content of each member to kept.
func readArchive(name string, kept map[string]bool) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	for archive := tar.NewReader(f); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
		content := header.Linkname
		if content == "" {
			data, err := io.ReadAll(archive)
			if content = digest(data); err != nil {
				return fmt.Errorf("read %s: %w", name, err)
			}
		}
		kept["/"+header.Name+" "+content] = true
	}
}
