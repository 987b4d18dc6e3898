package launch

import (
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// devNull is the default for all three standard streams.
var devNull = sync.OnceValues(func() (*os.File, error) { return os.OpenFile(os.DevNull, os.O_RDWR, 0) })

// streams connects a child's standard streams to readers and writers that are not files.
type streams struct {
	ours, theirs []*os.File // the ends of the pipes
	copies       []func() error
	done         chan error // receives the result of each copy
}

// open returns the child's first three files. The caller must then call begin, also after an error.
func (s *streams) open(stdin io.Reader, stdout, stderr io.Writer) (files []*os.File, err error) {
	files = make([]*os.File, 3)
	if files[0], err = s.openInput(stdin); err != nil {
		return nil, err
	}
	if files[1], err = s.openOutput(stdout); err != nil {
		return nil, err
	}
	if files[2] = files[1]; stderr != stdout {
		files[2], err = s.openOutput(stderr)
	}
	return files, err
}

func (s *streams) openInput(from io.Reader) (*os.File, error) {
	switch from := from.(type) {
	case nil:
		return devNull()
	case *os.File:
		return from, nil
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	s.add(w, r, func() error {
		_, _ = io.Copy(w, from) // a child may exit without reading its input
		return nil
	})
	return r, nil
}

func (s *streams) openOutput(to io.Writer) (*os.File, error) {
	switch to := to.(type) {
	case nil:
		return devNull()
	case *os.File:
		return to, nil
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	s.add(r, w, func() error {
		_, err := io.Copy(to, r)
		if errors.Is(err, os.ErrDeadlineExceeded) { // the child's last output may still be in the pipe
			_ = r.SetDeadline(time.Time{})
			_, err = io.CopyN(to, r, int64(unreadBytes(r)))
		}
		return err
	})
	return w, nil
}

func (s *streams) add(ours, theirs *os.File, transfer func() error) {
	s.ours, s.theirs = append(s.ours, ours), append(s.theirs, theirs)
	s.copies = append(s.copies, transfer)
}

func unreadBytes(pipe *os.File) (n int) {
	if raw, err := pipe.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { n, _ = unix.IoctlGetInt(int(fd), unix.TIOCINQ) }) // cannot fail for an open pipe
	}
	return n
}

// begin closes the child's ends of the pipes, and starts copying if the child has started.
func (s *streams) begin(started bool) {
	s.done = make(chan error, len(s.copies))
	for i, transfer := range s.copies {
		s.theirs[i].Close()
		if !started {
			s.ours[i].Close()
			continue
		}
		go func() {
			err := transfer()
			s.ours[i].Close()
			s.done <- err
		}()
	}
}

// finish waits up to timeout for the pipes to close, and then ends the copying. It returns the errors of the writers.
func (s *streams) finish(timeout time.Duration) (err error) {
	for _, pipe := range s.ours {
		_ = pipe.SetDeadline(time.Now().Add(timeout)) // fails if the copy has ended
	}
	for range s.copies {
		err = errors.Join(err, <-s.done)
	}
	return err
}
