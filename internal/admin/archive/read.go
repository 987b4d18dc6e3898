package archive

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path"

	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/history/reconstruct"
)

// The names of the files that are read. Each tool puts them in other directories, so only the last element counts.
var (
	cibName = lazyregexp.Of(`^cib\.xml(\.live)?$`)
	logName = lazyregexp.Of(`^(pacemaker\.log|corosync\.log|daemon\.log|messages|syslog|cluster-log\.txt|ha-log\.txt|journal(\.log|\.txt|_|ctl_))|\.extract\.txt$`)
)

const (
	corosyncFile = "corosync.conf"
	quorumFile   = "corosync.quorum"
	doctorFile   = "doctor.txt" // only in the reports of gpcs, like the next one
	stateFile    = "state.json"
)

// reader collects the files of interest.
type reader struct {
	walker
	kept         int // the bytes in the following fields
	storedInputs []storedFile
	inputs       []reconstruct.Snapshot // filled from storedInputs once all files are known
	cibs         []reconstruct.Snapshot
	texts        map[string][]byte // the files for which isText is true, by path
	log          reconstruct.Log
	logFiles     int
}

func newReader(ctx context.Context, l limits) *reader {
	r := &reader{walker: walker{limits: l, ctx: ctx}, texts: map[string][]byte{}, log: reconstruct.Log{Limit: l.logLines}}
	r.visitOther = r.addIfLog
	r.visit, r.wants = r.add, func(name string) bool {
		base := path.Base(name)
		return isInput(name) || isText(base) || cibName().MatchString(base) || logName().MatchString(base) && !tarName().MatchString(base)
	}
	return r
}

func isText(base string) bool {
	return base == corosyncFile || base == quorumFile || base == doctorFile || base == stateFile || base == diagnostics.HistoryFile
}

func (r *reader) readAll(name string) error {
	err := r.walk(name)
	if err == nil {
		r.skipped = append(r.skipped, r.log.Dropped()...)
		err = r.unpackInputs()
	}
	var pathError *fs.PathError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("cannot read %s: permission denied. Ask its owner for a copy that you can read", name)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("cannot read %s: the file is truncated. Copy it again", name)
	case errors.As(err, &pathError):
		err = pathError.Err
	}
	return fmt.Errorf("cannot read %s: %w", name, err)
}

func (r *reader) add(f file, content io.Reader) error {
	switch base := path.Base(f.name); {
	case isInput(f.name):
		data, err := readLimited(content)
		if err != nil {
			return err
		}
		r.storedInputs = append(r.storedInputs, storedFile{f, data})
		return r.countKept(data)
	case isText(base):
		data, err := r.readText(content)
		if err != nil {
			return err
		}
		r.texts[f.name] = data
		return r.countKept(data)
	case logName().MatchString(base):
		r.logFiles++
		return r.addLog(r.log.NewFile(f.name), content, math.MaxInt)
	}
	stream := bufio.NewReaderSize(content, headSize)
	if f.isNamed && isLog(stream) {
		return r.addIfLog(f, stream)
	}
	s, err := r.snapshot(f, stream)
	if f.isNamed && errors.Is(err, reconstruct.ErrNotCIB) {
		return errors.New("it is not a tar archive, a CIB or a scheduler input, and not a log. " + whatToPass)
	} else if err != nil {
		return err
	}
	r.cibs = append(r.cibs, s)
	return r.countKept(s.XML)
}

const whatToPass = "Pass the output of crm_report, 'pcs cluster report' or 'sos report', or a copy of /var/lib/pacemaker/pengine"

// countKept checks the limit for one more file in memory.
func (r *reader) countKept(data []byte) error {
	if r.kept += len(data); r.kept > r.keptBytes {
		return limitError("the CIBs, scheduler inputs and histories have more than %d MiB", r.keptBytes>>20)
	}
	return nil
}
