package api

import (
	"fmt"
	"time"
)

// The routes that "pcs resource files" calls on each node: POST FileRequest -> FileResponse.
const (
	PathFilesRead   = "/api/gpcs/v1/files/read"
	PathFilesChange = "/api/gpcs/v1/files/change"
)

// The limits for the files of one resource. Directories and links count as files.
const (
	MaxFiles     = 50_000
	MaxFileBytes = 2 << 30
	// MaxFileChunk is the maximum size of the data in one request or response.
	MaxFileChunk = 2 << 20
	// FileLease is how long a node stays reserved for a run after its last request.
	FileLease = 10 * time.Second
)

// RejectedSuffix ends the name of a version with files that a health check has rejected. FilesInstall adds it if Version has that value.
const RejectedSuffix = "-rejected"

// FileAction is a step that a node takes for the files of a resource.
type FileAction string

// These actions belong to PathFilesRead.
const (
	FilesList    FileAction = "list"    // returns Manifest and Versions
	FilesRead    FileAction = "read"    // returns the Data of the Pieces
	FilesPreview FileAction = "preview" // returns the Changes that FilesRestore would make
	FilesCheck   FileAction = "check"   // returns the Obstacles to the Changes
)

// These actions belong to PathFilesChange, and reserve the node for Run.
const (
	FilesReserve  FileAction = "reserve"
	FilesRelease  FileAction = "release"
	FilesTest     FileAction = "test"
	FilesBegin    FileAction = "begin"    // prepares for Size bytes
	FilesStage    FileAction = "stage"    // appends Changes and Data
	FilesInstall  FileAction = "install"  // applies the staged changes and tests them; the replaced files become the version Run
	FilesRestore  FileAction = "restore"  // is like FilesInstall, for the files of Version
	FilesRollBack FileAction = "rollback" // reverts the installation of Run, if there was one
	FilesReload   FileAction = "reload"
)

// IsReadOnly reports whether the action belongs to PathFilesRead.
func (a FileAction) IsReadOnly() bool {
	return a == FilesList || a == FilesRead || a == FilesPreview || a == FilesCheck
}

// FileRequest asks a node for one action. The node takes the permitted paths from its own CIB.
type FileRequest struct {
	Resource string     `json:"resource"`
	Action   FileAction `json:"action"`
	// Run identifies one run of a command. It consists of letters, digits and hyphens, and sorts by time.
	Run     string       `json:"run,omitempty"`
	Version string       `json:"version,omitempty"`
	Pieces  []FilePiece  `json:"pieces,omitempty"`
	Changes []FileChange `json:"changes,omitempty"`
	// Data continues the contents of the new files, in the order of their changes.
	Data []byte `json:"data,omitempty"`
	Size int64  `json:"size,omitempty"`
}

// FileResponse is the result of a FileRequest.
type FileResponse struct {
	Manifest *FileManifest `json:"manifest,omitempty"`
	Versions []FileVersion `json:"versions,omitempty"` // the oldest first
	Changes  []FileChange  `json:"changes,omitempty"`
	Data     []byte        `json:"data,omitempty"`
	// Obstacles says why some of the changes cannot be made.
	Obstacles []string `json:"obstacles,omitempty"`
	// Result describes a reload. Warnings lists what the action has left undone.
	Result   string   `json:"result,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	// NeedsRestart is true if a reload was not enough to apply the files.
	NeedsRestart bool `json:"needs_restart,omitempty"`
}

// FilePiece is a range of a file's content.
type FilePiece struct {
	Path   string `json:"path"`
	Offset int64  `json:"offset,omitempty"`
	Length int64  `json:"length"`
}

// FileManifest lists the files of a resource on one node.
type FileManifest struct {
	// Roots has the paths that the manifest covers, including those that do not exist.
	Roots   []string    `json:"roots"`
	Entries []FileEntry `json:"entries"`
	// Notes names the links and includes that lead out of the roots, and says why a root is unavailable.
	Notes []string `json:"notes,omitempty"`
	// HasGrants is false if the node runs release 0.5.0 or earlier, which neither reads nor writes FileGrants.
	HasGrants bool `json:"has_grants,omitempty"`
}

// FileKind is the type of a FileEntry.
type FileKind string

// The kinds of entries.
const (
	KindFile      FileKind = "file"
	KindDirectory FileKind = "directory"
	KindLink      FileKind = "link"
	// KindLeftOut marks a path that is neither compared nor copied, together with all that is below it.
	KindLeftOut FileKind = "left-out"
)

// FileEntry describes a file, directory or symbolic link.
type FileEntry struct {
	Path string   `json:"path"`
	Kind FileKind `json:"kind"`
	// Content is the digest of a file, the target of a link, or the reason why the path is left out.
	Content string `json:"content,omitempty"`
	// Owner and Group are names, or numbers without a local name. Both are empty if the files always belong to the service's user.
	// The mode is then not compared, and a copy only narrows it.
	Owner      string `json:"owner,omitempty"`
	Group      string `json:"group,omitempty"`
	Mode       uint32 `json:"mode,omitempty"`
	Size       int64  `json:"size,omitempty"`
	ModifiedMS int64  `json:"modified_ms,omitempty"`
	// IsBlank is true for a file that has only comments and the node's own settings. It equals a missing file.
	IsBlank bool `json:"blank,omitempty"`
	// Label is the SELinux context. It is copied, but not compared.
	Label string `json:"label,omitempty"`
	FileGrants
}

// FileGrants has the rights that a file or directory has in addition to its mode.
type FileGrants struct {
	// ACL and DefaultACL have sorted entries such as "user:www-data:r--", separated by commas. Accounts are named like FileEntry.Owner.
	// ACL omits the entries that the mode has: the owner, the mask and the others.
	ACL        string `json:"acl,omitempty"`
	DefaultACL string `json:"default_acl,omitempty"`
	// Capabilities is the extended attribute security.capability, in hexadecimal.
	Capabilities string `json:"capabilities,omitempty"`
}

// Identity returns a text that is equal for two entries if they need no copying. It is empty for nil and for a blank file.
func (e *FileEntry) Identity() string {
	if e == nil || e.IsBlank || e.FileGrants == (FileGrants{}) {
		return e.IdentityWithoutGrants()
	}
	return fmt.Sprintf("%s %q", e.IdentityWithoutGrants(), e.FileGrants)
}

// IdentityWithoutGrants is like Identity, for a comparison with a node that does not know FileGrants.
func (e *FileEntry) IdentityWithoutGrants() string {
	switch {
	case e == nil || e.IsBlank:
		return ""
	case e.Owner == "":
		return fmt.Sprintf("%s %q", e.Kind, e.Content)
	}
	return fmt.Sprintf("%s %q %q %q %o", e.Kind, e.Content, e.Owner, e.Group, e.Mode)
}

// FileChange replaces Old by New. Old is nil for an addition, and New for a deletion.
type FileChange struct {
	Path string     `json:"path"`
	Old  *FileEntry `json:"old,omitempty"`
	New  *FileEntry `json:"new,omitempty"`
	// IsNewer is true if Old has been modified after New, or after the run that is being reverted.
	IsNewer bool `json:"newer,omitempty"`
}

// DataSize returns the number of bytes that the change adds to FileRequest.Data.
func (c FileChange) DataSize() int64 {
	if c.New == nil || c.New.Kind != KindFile {
		return 0
	}
	return c.New.Size
}

// FileVersion describes the files that one run has replaced on a node.
type FileVersion struct {
	Name    string `json:"name"`
	Changes int    `json:"changes"`
	Archive string `json:"archive"` // the path of a tar file with the replaced files
}

// FileSummary is a short form of a FileManifest, which suffices to notice and locate differences.
type FileSummary struct {
	Resource string     `json:"resource"`
	Roots    []FileNode `json:"roots,omitempty"` // without regard to FileGrants
	// HasGrants is as in FileManifest. RootsWithGrants also covers FileGrants, and is omitted if no file has any.
	HasGrants       bool       `json:"has_grants,omitempty"`
	RootsWithGrants []FileNode `json:"roots_with_grants,omitempty"`
	// ChangedMS is the time of the last change of any file, in Unix ms.
	ChangedMS int64 `json:"changed_ms,omitempty"`
	// Problem says why the files could not be read. Roots and ChangedMS are then from the last scan that has succeeded, if any.
	Problem string `json:"problem,omitempty"`
	// IsProblemLasting is true if no scan has succeeded for so long that an alert is due.
	IsProblemLasting bool `json:"problem_lasting,omitempty"`
}

// FileNode is a node of a hash tree.
type FileNode struct {
	Name string `json:"name"` // relative to the parent
	// Digest covers the entry and all that is below it. It is empty for a blank file, and for a root that does not exist.
	Digest string `json:"digest,omitempty"`
	// Own is the digest of a directory without its content. It is set only if Children is complete.
	Own         string     `json:"own,omitempty"`
	Children    []FileNode `json:"children,omitempty"`
	IsDirectory bool       `json:"directory,omitempty"`
	IsLeftOut   bool       `json:"left_out,omitempty"`
}

// FileDifference says how the files of a resource differ between nodes.
type FileDifference struct {
	Resource string   `json:"resource"`
	Nodes    []string `json:"nodes,omitempty"`
	// Details has a clause for each of the first differences, such as "/etc/nginx/a.conf is missing on node2". Count counts all.
	Details []string `json:"details,omitempty"`
	Count   int      `json:"count,omitempty"`
	// Problems lists the nodes whose present files are not compared. Details uses their last good summaries.
	Problems []FileProblem `json:"problems,omitempty"`
	// IsLasting is true if no file has changed for a while, so that nobody seems to be about to copy them.
	IsLasting bool `json:"lasting,omitempty"`
}

// FileProblem says why a node cannot read the files of a resource.
type FileProblem struct {
	Node      string `json:"node"`
	Reason    string `json:"reason"`
	IsLasting bool   `json:"lasting,omitempty"` // see FileSummary.IsProblemLasting
}
