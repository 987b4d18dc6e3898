package agents

import (
	"bytes"
	"context"
	"io"
	"os"
	"sync"
	"time"

	"gpcs/internal/agentmeta"
)

const (
	// privateTimeout bounds the wait for the metadata. After a failure, the agent is run again after privateRetry.
	privateTimeout = 3 * time.Second
	privateRetry   = time.Minute
	// maxScriptSize is how many bytes of an agent are searched for the private flag.
	maxScriptSize = 1 << 20
)

// privateCache maps the path of an agent to its *privateEntry. It is shared by the whole process.
var privateCache sync.Map

type privateEntry struct {
	mu       sync.Mutex
	modified time.Time
	size     int64
	names    []string
	retryAt  time.Time // zero unless the metadata could not be read
}

// PrivateParameters returns the parameters that the metadata of an OCF or fence agent marks with private="1". It
// implements redact.PrivateParameters. Few agents use the flag and each run takes tens of milliseconds, so an agent is
// run only if its file mentions the flag. The result is cached until the file changes.
func (f Finder) PrivateParameters(class, provider, agentType string) []string {
	name := agentmeta.Name{Standard: class, Provider: provider, Type: agentType}
	if !name.IsOCF() && !name.IsStonith() {
		return nil
	}
	path, err := f.Program(name)
	if err != nil {
		return nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil
	}
	cached, _ := privateCache.LoadOrStore(path, &privateEntry{})
	e := cached.(*privateEntry)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.modified.Equal(info.ModTime()) && e.size == info.Size() && (e.retryAt.IsZero() || time.Now().Before(e.retryAt)) {
		return e.names
	}
	e.modified, e.size, e.retryAt = info.ModTime(), info.Size(), time.Time{}
	if names, err := f.readPrivate(name, path); err == nil {
		e.names = names
	} else {
		e.retryAt = time.Now().Add(privateRetry) // the names from before still apply
	}
	return e.names
}

func (f Finder) readPrivate(name agentmeta.Name, path string) ([]string, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxScriptSize))
	if err != nil || !bytes.Contains(text, []byte("private=")) {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), privateTimeout)
	defer cancel()
	metadata, err := f.Metadata(ctx, name)
	var names []string
	for _, p := range metadata.Parameters {
		if p.Private {
			names = append(names, p.Name)
		}
	}
	return names, err
}
