package actions

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/pgbouncer"
	"gpcs/internal/agent/postgresql/server"
)

// This file lets the status show before a switchover that a node could not pause or resume a PgBouncer.

// checkProcess logs in to the PgBouncers, so that no monitor has to wait for them.
var checkProcess = background{"check-pgbouncer", "pgbouncer-check"}

// authLineFile has the line that the administrator adds to PgBouncer's auth_file.
const authLineFile = "pgbouncer-user.txt"

// pgBouncerCheck is the input and the result of checkProcess.
type pgBouncerCheck struct {
	Addresses []string
	StartedAt time.Time
	// Problem says why the last completed check has failed, or is "".
	Problem string
}

func (c pgBouncerCheck) isDue(addresses []string) bool {
	interval := time.Minute
	if c.Problem != "" {
		interval = 5 * time.Second
	}
	return !slices.Equal(c.Addresses, addresses) || time.Since(c.StartedAt).Abs() >= interval
}

// lastPgBouncerCheck returns the zero value if no PgBouncer is configured.
func (i *instance) lastPgBouncerCheck() (check pgBouncerCheck) {
	if len(i.params.PgBouncers) > 0 {
		i.runDir.load(checkProcess.file, &check)
	}
	return check
}

// startPgBouncerCheck updates authLineFile and starts checkProcess, if that is due.
func (i *instance) startPgBouncerCheck() error {
	check := i.lastPgBouncerCheck()
	if !check.isDue(i.params.PgBouncers) || i.isActive(checkProcess) {
		return nil
	}
	check.Addresses, check.StartedAt = i.params.PgBouncers, time.Now()
	return errors.Join(i.writeAuthLine(), i.host.spawn(i, checkProcess, check))
}

func (i *instance) writeAuthLine() error {
	password, err := i.pgBouncerPassword()
	if err != nil {
		return fmt.Errorf("read the cluster key: %w", err)
	}
	file, line := filepath.Join(i.server.Dir, authLineFile), pgbouncer.AuthLine(password)
	if stored, _ := i.host.readFile(file); string(stored) == line {
		return nil
	}
	if err := os.MkdirAll(i.server.Dir, 0o700); err != nil {
		return err
	}
	return i.host.writeFile(file, []byte(line))
}

func (i *instance) pgBouncerPassword() (password string, err error) {
	err = server.AsRoot(func() error {
		key, err := i.host.readFile(i.Root.CorosyncAuthkey())
		password = postgresql.PgBouncerPassword(key, i.primitive())
		return err
	})
	return password, err
}

// runPgBouncerCheck is the main function of checkProcess.
func (i *instance) runPgBouncerCheck(ctx context.Context) error {
	check := i.lastPgBouncerCheck()
	c, err := i.readModel(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, pgBouncerLoginTime)
	defer cancel()
	virtualIPs := postgresql.AllVirtualIPs(c)
	errs := i.eachConsole(ctx, check.Addresses, func(_ string, console *pgbouncer.Console) error {
		defer console.Close()
		return console.CheckSetup(ctx, virtualIPs)
	})
	var problems []string
	for at, err := range errs {
		if err != nil {
			problems = append(problems, fmt.Sprintf("%s: %v", check.Addresses[at], err))
		}
	}
	check.Problem = strings.Join(problems, "; ")
	return i.runDir.store(checkProcess.file, check)
}
