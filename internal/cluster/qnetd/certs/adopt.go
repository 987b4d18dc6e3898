package certs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gpcs/internal/base/launch"
)

// commandTimeout limits each command that reads or writes an NSS database.
const commandTimeout = time.Minute

// exportDirPrefix is the name prefix of the temporary directories that hold exported keys.
const exportDirPrefix = ".adopt-"

// Adopt imports the certificates from the NSS database of corosync-qnetd, so that existing cluster certificates stay
// valid. It does not modify the database. It requires pk12util.
func (s Store) Adopt(ctx context.Context) error {
	// An interrupted import may have left keys behind.
	leftovers, _ := filepath.Glob(filepath.Join(string(s), exportDirPrefix+"*"))
	for _, dir := range leftovers {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	ca, err := export(ctx, string(s), caNickname)
	if err != nil {
		return fmt.Errorf("import certificates from %s: %w", s, err)
	}
	server, err := export(ctx, string(s), serverNickname)
	if err != nil {
		return fmt.Errorf("import certificates from %s: %w", s, err)
	}
	return s.save(ca, server)
}

// The tool that exports certificates from an NSS database, and the packages that provide it.
const (
	exporter         = "pk12util"
	exporterPackages = "libnss3-tools or nss-tools"
)

// export extracts a certificate and its key from an NSS database.
func export(ctx context.Context, database, nickname string) (b bag, err error) {
	dir, err := os.MkdirTemp(database, exportDirPrefix) // mode 0700
	if err != nil {
		return b, err
	}
	defer os.RemoveAll(dir)
	out := filepath.Join(dir, "bag.p12")
	args := []string{"-o", out, "-d", database, "-n", nickname, "-k", filepath.Join(database, passwordFile), "-W", ""}
	if err := run(ctx, exporter, exporterPackages, args...); err != nil {
		return b, err
	}
	data, err := os.ReadFile(out)
	if err != nil {
		return b, err
	}
	b, err = openBag(data)
	if err != nil {
		return b, fmt.Errorf("read exported certificate %q: %w", nickname, err)
	}
	return b, nil
}

// run runs an NSS tool. If the tool is missing, the error names the packages that provide it.
func run(ctx context.Context, program, packages string, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	text, err := launch.Command(program, args...).CombinedOutput(ctx)
	if errors.Is(err, launch.ErrNotFound) {
		return fmt.Errorf("%s is not installed (package %s)", program, packages)
	}
	if err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, strings.TrimSpace(string(text)))
	}
	return nil
}

// Ensure makes the store ready for use. It imports an existing corosync-qnetd database, or creates new certificates if
// there is none.
func (s Store) Ensure(ctx context.Context, now time.Time) error {
	switch {
	case s.Ready():
		return nil
	case s.hasNSSDatabase():
		return s.Adopt(ctx)
	}
	if err := s.Create(now); err != nil {
		return err
	}
	_ = s.EnsureNSSDatabase(ctx) // the server works without the database; it retries at startup and logs a failure
	return nil
}
