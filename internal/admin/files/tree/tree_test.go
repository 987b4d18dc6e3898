package tree

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"gpcs/internal/admin/files"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
)

const site = "/srv/site"

// content maps the paths below a node's root directory to the text of a file, to "-> " and the target of a link, or to "/".
type content map[string]string

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newTree(t *testing.T, c content) *Tree {
	t.Helper()
	base := t.TempDir()
	must(t, errors.Join(os.Chmod(base, 0o755), os.MkdirAll(base+site, 0o755)))
	for name, text := range c {
		must(t, os.MkdirAll(filepath.Dir(base+name), 0o755))
		if target, isLink := strings.CutPrefix(text, "-> "); isLink {
			must(t, os.Symlink(target, base+name))
		} else if text == "/" {
			must(t, os.MkdirAll(base+name, 0o755))
		} else {
			must(t, os.WriteFile(base+name, []byte(text), 0o644))
		}
	}
	state, err := os.OpenRoot(t.TempDir())
	must(t, err)
	tree := &Tree{Base: paths.Root(base), Roots: []Root{{Path: site}}, State: state}
	t.Cleanup(func() { tree.Close(); _ = state.Close() })
	return tree
}

func contentOf(t *testing.T, tree *Tree) content {
	t.Helper()
	c := content{}
	must(t, filepath.WalkDir(string(tree.Base), func(name string, e fs.DirEntry, err error) error {
		key := strings.TrimPrefix(name, string(tree.Base))
		if target, err := os.Readlink(name); err == nil {
			c[key] = "-> " + target
		} else if text, err := os.ReadFile(name); err == nil {
			c[key] = string(text)
		} else {
			c[key] = "/"
		}
		return err
	}))
	return c
}

func manifestOf(t *testing.T, tree *Tree) *api.FileManifest {
	t.Helper()
	tree.Close()
	listing, err := tree.List()
	must(t, err)
	m, err := listing.Manifest()
	must(t, err)
	return m
}

func stage(t *testing.T, source, target *Tree, run string) {
	t.Helper()
	changes := files.Changes(manifestOf(t, source), manifestOf(t, target))
	target.RemoveLeftovers()
	must(t, target.Begin(run, files.DataSize(changes)))
	for _, c := range changes {
		var data []byte
		if c.DataSize() > 0 {
			var err error
			data, err = source.Read([]api.FilePiece{{Path: c.Path, Length: c.DataSize()}})
			must(t, err)
		}
		must(t, target.Stage(run, []api.FileChange{c}, data))
	}
	target.Close()
}

func pass() error { return nil }

func copyAll(t *testing.T, source, target *Tree, run string) {
	t.Helper()
	stage(t, source, target, run)
	_, err := target.Install(run, pass)
	must(t, err)
}

func wantContent(t *testing.T, when string, tree *Tree, want content) {
	t.Helper()
	if got := contentOf(t, tree); !maps.Equal(got, want) {
		t.Fatalf("%s: the files are\n%v, want\n%v", when, got, want)
	}
}

var (
	oldSite = content{site + "/a": "old a", site + "/same": "same", site + "/gone/b": "b", site + "/link": "-> a", site + "/kind": "a file"}
	newSite = content{site + "/a": "new a, longer", site + "/same": "same", site + "/new/deep/c": "c", site + "/link": "-> /etc/passwd",
		site + "/kind": "-> a", site + "/empty": ""}
)

func TestInstall_CopiesAndRestores(t *testing.T) {
	source, target := newTree(t, newSite), newTree(t, oldSite)
	must(t, errors.Join(os.Chmod(source.Base.Join(site+"/same"), 0o750|fs.ModeSetgid), os.Chmod(source.Base.Join(site+"/new"), 0o711)))
	before, manifest := contentOf(t, target), manifestOf(t, target)
	copyAll(t, source, target, "r1")
	wantContent(t, "after the copy", target, contentOf(t, source))
	if rest := files.Changes(manifestOf(t, source), manifestOf(t, target)); rest != nil {
		t.Errorf("changes after the copy = %s, want none", files.DescribeAll(rest))
	}
	_, err := target.Restore("r1", "r2", pass)
	must(t, err)
	wantContent(t, "after the restoration", target, before)
	if rest := files.Changes(manifest, manifestOf(t, target)); rest != nil {
		t.Errorf("changes after the restoration = %s, want none", files.DescribeAll(rest))
	}
	_, err = target.RollBack("r2")
	must(t, err)
	wantContent(t, "after the rollback of the restoration", target, contentOf(t, source))
}

// atEachStep runs an installation once for each of its steps, and calls fault before that step.
func atEachStep(t *testing.T, old, next content, fault func(target *Tree) error, check func(step int, source, target *Tree, before content, err error)) {
	for step, isLast := 0, false; !isLast; step++ {
		source, target := newTree(t, next), newTree(t, old)
		before, count := contentOf(t, target), 0
		stage(t, source, target, "r1")
		target.AtStep = func() error {
			if count++; count-1 == step {
				return fault(target)
			}
			return nil
		}
		_, err := target.Install("r1", pass)
		if target.AtStep, isLast = nil, count <= step; isLast && step < 10 {
			t.Fatalf("the installation has %d steps, want more", count)
		} else if !isLast {
			check(step, source, target, before, err)
		}
	}
}

func TestInstall_FullDiskAtAnyStepChangesNothing(t *testing.T) {
	atEachStep(t, oldSite, newSite, func(*Tree) error { return syscall.ENOSPC }, func(step int, _, target *Tree, before content, err error) {
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("step %d: error = %v, want ENOSPC", step, err)
		}
		wantContent(t, fmt.Sprint("after a failure at step ", step), target, before)
	})
}

// The copy of the directories stands for what a process leaves behind if it is killed.
func TestInstall_InterruptionAtAnyStepLosesNothing(t *testing.T) {
	var survivor *Tree
	atEachStep(t, oldSite, newSite, func(target *Tree) error {
		c := contentOf(t, target)
		survivor = newTree(t, c)
		return os.CopyFS(survivor.State.Name(), target.State.FS())
	}, func(step int, source, _ *Tree, before content, _ error) {
		after := contentOf(t, source)
		for name, text := range contentOf(t, survivor) {
			if text != before[name] && text != after[name] && !strings.Contains(name, temporaryPrefix) {
				t.Fatalf("step %d: %s = %q, want %q or %q", step, name, text, before[name], after[name])
			}
		}
		copyAll(t, source, survivor, "r2")
		wantContent(t, fmt.Sprint("after a repetition from step ", step), survivor, after)
		_, err := survivor.Restore(survivor.versionNames()[0], "r3", pass)
		must(t, err)
		wantContent(t, fmt.Sprint("after a restoration from step ", step), survivor, before)
	})
}

func TestInstall_DirectoryThatBecomesLinkRedirectsNothing(t *testing.T) {
	old := content{site + "/d/a": "old", site + "/d/gone": "old", site + "/d/e/a": "old", "/secret/a": "outside", "/secret/gone": "outside",
		"/secret/e/a": "outside", site + "/private/a": "excluded"}
	next := content{site + "/d/a": "new", site + "/d/b": "new", site + "/d/e/a": "new", site + "/private/a": "excluded"}
	for _, c := range []struct{ dir, link string }{{site + "/d", "../../secret"}, {site + "/d", "private"}, {site, "../secret"}, {"/srv", "secret"}} {
		atEachStep(t, old, next, func(target *Tree) error {
			dir := target.Base.Join(c.dir)
			// The mode stands for a parent that belongs to another user.
			return errors.Join(os.Rename(dir, target.Base.Join("/moved")), os.Symlink(c.link, dir), os.Chmod(filepath.Dir(dir), 0o777))
		}, func(step int, _, target *Tree, before content, _ error) {
			isProtected := func(name string) bool {
				return strings.HasPrefix(name, "/secret") || c.link == "private" && strings.Contains(name, "private")
			}
			after := contentOf(t, target)
			for _, m := range []content{before, after} {
				maps.DeleteFunc(m, func(name, _ string) bool { return !isProtected(name) })
			}
			if !maps.Equal(before, after) {
				t.Fatalf("%s became a link at step %d: the other files are %v, want %v", c.dir, step, after, before)
			}
			for _, v := range target.Versions() {
				if text, _ := os.ReadFile(v.Archive); strings.Contains(string(text), "outside") {
					t.Fatalf("%s became a link at step %d: %s has a file from outside", c.dir, step, v.Archive)
				}
			}
		})
	}
}

func TestInstall_KeepsEditsOfOthers(t *testing.T) {
	source, target := newTree(t, newSite), newTree(t, oldSite)
	edit := func(tree *Tree) error { return os.WriteFile(tree.Base.Join(site+"/a"), []byte("edited!!"), 0o644) }
	for when, run := range map[string]func() error{
		"before the installation": func() error { must(t, edit(target)); _, err := target.Install("r", pass); return err },
		"during the installation": func() error {
			target.AtStep = func() error {
				if len(target.versionNames()) > 0 {
					target.AtStep = nil
					return edit(target)
				}
				return nil
			}
			_, err := target.Install("r", pass)
			return err
		},
	} {
		must(t, os.WriteFile(target.Base.Join(site+"/a"), []byte("old a"), 0o644))
		stage(t, source, target, "r")
		if err := run(); err == nil || contentOf(t, target)[site+"/a"] != "edited!!" {
			t.Errorf("an edit %s: error = %v and the file is %q, want an error and the edit", when, err, contentOf(t, target)[site+"/a"])
		}
	}
}

func TestInstall_FailedTestPutsFilesBack(t *testing.T) {
	source, target := newTree(t, newSite), newTree(t, oldSite)
	before := contentOf(t, target)
	stage(t, source, target, "r1")
	_, err := target.Install("r1", func() error {
		wantContent(t, "during the test", target, contentOf(t, source))
		return errors.New("typo")
	})
	if err == nil || !strings.Contains(err.Error(), "typo") || target.Versions() != nil {
		t.Errorf("Install = %v with the versions %v, want the test's error and no version", err, target.Versions())
	}
	wantContent(t, "after the test", target, before)
}

func TestInstall_KeepsEditDuringFailedTest(t *testing.T) {
	source, target := newTree(t, newSite), newTree(t, oldSite)
	before := contentOf(t, target)
	stage(t, source, target, "r1")
	_, err := target.Install("r1", func() error {
		return errors.Join(errors.New("typo"), os.WriteFile(target.Base.Join(site+"/a"), []byte("edited"), 0o644))
	})
	wantContent(t, fmt.Sprint("after the error ", err), target, before)
	_, err = target.Restore("r1"+editedSuffix, "r2", pass)
	if got := contentOf(t, target)[site+"/a"]; err != nil || got != "edited" {
		t.Errorf("Restore = %v, and the file is %q, want the edit", err, got)
	}
}

func TestInstall_RefusesInvalidChanges(t *testing.T) {
	target := newTree(t, content{site + "/cache/a": "a", site + "/data/PG_VERSION": "15", site + "/out": "-> /srv", site + "/dir/a": "a", "/srv/x": "x"})
	target.Excludes = []string{site + "/cach?"}
	own := manifestOf(t, target).Entries[0]
	before := contentOf(t, target)
	for name, owner := range map[string]string{"/srv/x": own.Owner, site + "/../x": own.Owner, site + "/out/x": own.Owner, site + "/cache/b": own.Owner,
		site + "/data/b": own.Owner, site + "/dir": own.Owner, "srv/site/b": own.Owner, site + "/b": "no-such-user"} {
		present, _, _ := target.current(name)
		change := api.FileChange{Path: name, Old: present, New: &api.FileEntry{Path: name, Kind: api.KindLink, Content: "x", Owner: owner, Group: own.Group}}
		must(t, errors.Join(target.Begin("r", 0), target.Stage("r", []api.FileChange{change}, nil)))
		if _, err := target.Install("r", pass); err == nil {
			t.Errorf("Install(%s) succeeded, want an error", name)
		}
		if data, err := target.Read([]api.FilePiece{{Path: name, Length: 1}}); err == nil {
			t.Errorf("Read(%s) = %q, want an error", name, data)
		}
		wantContent(t, name, target, before)
	}
}

func TestInstall_NoticesChangedSource(t *testing.T) {
	source, target := newTree(t, content{site + "/a": "one"}), newTree(t, nil)
	must(t, errors.Join(target.Begin("r", 3), target.Stage("r", files.Changes(manifestOf(t, source), manifestOf(t, target)), []byte("two"))))
	if _, err := target.Install("r", pass); !errors.Is(err, errCorrupt) {
		t.Errorf("Install = %v, want %v", err, errCorrupt)
	}
}

func TestInstall_KeepsLimitedVersions(t *testing.T) {
	source, target := newTree(t, nil), newTree(t, nil)
	for i := range maxVersions + 2 {
		must(t, os.WriteFile(source.Base.Join(site+"/a"), fmt.Append(nil, i), 0o644))
		copyAll(t, source, target, fmt.Sprintf("r%02d", i))
	}
	if names := target.versionNames(); len(names) != maxVersions || names[0] != "r02" {
		t.Errorf("versions = %v, want the newest %d", names, maxVersions)
	}
}

func TestInstall_KeepsOwnLines(t *testing.T) {
	source := newTree(t, content{site + "/p.conf": "listen_addresses = 'a'\nwork_mem = 2\n", site + "/d/new.conf": "x = 1\n", site + "/data": "1"})
	target := newTree(t, content{site + "/p.conf": "work_mem = 1\nlisten_addresses = 'b'\n", site + "/both.conf": "x = 2\ncluster_name = b\n",
		site + "/own.conf": "cluster_name = b\n", site + "/shared.conf": "x = 3\n"})
	for _, tree := range []*Tree{source, target} {
		tree.Editor, tree.IsUnprivileged = postgresql.SharedText{}, true
		tree.Roots[0].Admits = func(name string, isDirectory bool) bool { return isDirectory || strings.HasSuffix(name, ".conf") }
	}
	copyAll(t, source, target, "r1")
	wantContent(t, "after the copy", target, content{"": "/", "/srv": "/", site: "/", site + "/d": "/", site + "/d/new.conf": "x = 1\n",
		site + "/p.conf": "work_mem = 2\nlisten_addresses = 'b'\n", site + "/both.conf": "cluster_name = b\n", site + "/own.conf": "cluster_name = b\n"})
	if rest := files.Changes(manifestOf(t, source), manifestOf(t, target)); rest != nil {
		t.Errorf("changes after the copy = %s, want none", files.DescribeAll(rest))
	}
}

func TestList_FollowsOnlyTrustedLinksAboveRoot(t *testing.T) {
	tree := newTree(t, content{"/www": "-> /srv", site + "/a": "a"})
	tree.Roots = []Root{{Path: "/www/site"}}
	if m := manifestOf(t, tree); len(m.Entries) != 2 {
		t.Errorf("entries = %v, want the directory and its file", m.Entries)
	}
	tree.LeftOut = map[string]string{"/srv": "it is mounted"}
	if m := manifestOf(t, tree); len(m.Entries) != 1 || m.Entries[0].Kind != api.KindLeftOut {
		t.Errorf("entries on a mount = %v, want one that is left out", m.Entries)
	}
	must(t, os.Chmod(string(tree.Base), 0o777))
	if _, err := tree.List(); !errors.Is(err, errNotDirectory) {
		t.Errorf("List in a directory that others can write = %v, want %v", err, errNotDirectory)
	}
}

func TestList_RefusesTooMuchData(t *testing.T) {
	tree := newTree(t, content{site + "/large": ""})
	must(t, os.Truncate(tree.Base.Join(site+"/large"), api.MaxFileBytes+1))
	if _, err := tree.List(); !errors.Is(err, ErrTooLarge) {
		t.Errorf("List = %v, want %v", err, ErrTooLarge)
	}
}

func TestRemoveLeftovers_DiscardsStagedFiles(t *testing.T) {
	target := newTree(t, nil)
	stage(t, newTree(t, content{site + "/a": "1"}), target, "interrupted")
	if target.RemoveLeftovers(); target.stateNames(".") != nil {
		t.Errorf("the state directory has %v, want nothing", target.stateNames("."))
	}
}
