package console

import (
	"io"
	"sync"
)

// maxRecorded is the number of bytes that a RecordedOutput keeps.
const maxRecorded = 64 << 10

// RecordedOutput passes writes on to W and keeps a copy of the most recent ones.
type RecordedOutput struct {
	W io.Writer

	mu   sync.Mutex
	data []byte
}

// Write implements io.Writer.
func (o *RecordedOutput) Write(data []byte) (int, error) {
	o.mu.Lock()
	o.data = append(o.data, data...)
	o.data = o.data[max(0, len(o.data)-maxRecorded):]
	o.mu.Unlock()
	return o.W.Write(data)
}

// Text returns the most recent output, up to maxRecorded bytes.
func (o *RecordedOutput) Text() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return string(o.data)
}
