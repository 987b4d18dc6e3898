package certs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/launch"
)

// The tool that creates an NSS database. It is in the same package as exporter.
const databaseTool = "certutil"

// passwordFile holds the password of an NSS database. The password of a new database is empty.
const passwordFile = "pwdfile.txt"

// modulesFile lists the PKCS#11 modules of an NSS database, and contains the path of the database.
const modulesFile = "pkcs11.txt"

// buildDir is the subdirectory in which a new NSS database is built.
const buildDir = ".nssdb"

// databaseFiles are the files of an NSS database, in the new and the old format.
var databaseFiles = []string{"cert9.db", "key4.db", "cert8.db", "key3.db"}

// hasNSSDatabase reports whether the directory contains an NSS database.
func (s Store) hasNSSDatabase() bool { return s.hasAny(databaseFiles...) }

// namedPair names the PEM files of a certificate and its key, and their nickname in an NSS database.
type namedPair struct{ nickname, certFile, keyFile string }

// EnsureNSSDatabase copies the node's certificates into an NSS database, in which the Ansible role ha_cluster and other
// clients of certutil expect them. gpcs itself uses only the PEM files. EnsureNSSDatabase does nothing if a database
// exists, if the node has no certificate, or if the NSS tools are not installed.
func (n Node) EnsureNSSDatabase(ctx context.Context) error {
	return Store(n).ensureDatabase(ctx, namedPair{clusterNickname, nodeFile, nodeKey})
}

// EnsureNSSDatabase is like [Node.EnsureNSSDatabase], for the CA and the certificate of the qnetd server.
func (s Store) EnsureNSSDatabase(ctx context.Context) error {
	return s.ensureDatabase(ctx, namedPair{caNickname, caFile, caKey}, namedPair{serverNickname, serverFile, serverKey})
}

// ensureDatabase creates an NSS database with the given certificates, unless there is one already. It does nothing
// without certutil, or if the certificate of the last pair is missing.
func (s Store) ensureDatabase(ctx context.Context, pairs ...namedPair) error {
	if _, err := launch.LookPath(databaseTool); err != nil {
		return nil
	}
	err := s.withLock(func() error {
		if s.hasAny("cert9.db", "cert8.db") || !s.hasAny(pairs[len(pairs)-1].certFile) {
			return nil
		}
		return s.buildDatabase(ctx, pairs)
	})
	if err != nil {
		return fmt.Errorf("create the NSS database in %s: %w", s, err)
	}
	return nil
}

// buildDatabase creates the database in a subdirectory and then moves it into place, so that readers never see a part
// of it. The caller must hold the lock.
func (s Store) buildDatabase(ctx context.Context, pairs []namedPair) error {
	build := Store(s.file(buildDir))
	defer os.RemoveAll(string(build))
	password := build.file(passwordFile)
	err := errors.Join(os.RemoveAll(string(build)), os.Mkdir(string(build), 0o700), os.WriteFile(password, nil, 0o600))
	if err != nil {
		return err
	}
	ca, err := Node(s).CA()
	if err != nil {
		return err
	}
	if err := os.WriteFile(build.file(caFile), ca.Raw, 0o600); err != nil {
		return err
	}
	commands := [][]string{
		{databaseTool, "-N", "-f", password},
		{databaseTool, "-A", "-f", password, "-n", caNickname, "-t", "CT,c,c", "-i", build.file(caFile)},
	}
	for _, pair := range pairs {
		file := build.file(pair.certFile + ".p12")
		if err := s.writeBag(file, pair); err != nil {
			return err
		}
		commands = append(commands, []string{exporter, "-i", file, "-k", password, "-W", ""})
	}
	for _, argv := range commands {
		if err := run(ctx, argv[0], exporterPackages, append(argv[1:], "-d", "sql:"+string(build))...); err != nil {
			return err
		}
	}
	return s.installDatabase(build)
}

// installDatabase moves the database from build into the directory.
func (s Store) installDatabase(build Store) error {
	modules, err := os.ReadFile(build.file(modulesFile))
	if err != nil {
		return err
	}
	modules = bytes.ReplaceAll(modules, []byte(build), []byte(s))
	if err := atomicfile.Write(s.file(modulesFile), modules, 0o600); err != nil {
		return err
	}
	for _, name := range []string{passwordFile, "key4.db", "cert9.db"} { // cert9.db marks the database as complete
		if err := os.Rename(build.file(name), s.file(name)); err != nil {
			return err
		}
	}
	return nil
}

// writeBag writes a certificate and its key to a PKCS#12 file.
func (s Store) writeBag(file string, pair namedPair) error {
	cert, err := readCertificate(s.file(pair.certFile))
	if err != nil {
		return err
	}
	key, err := readKey(s.file(pair.keyFile))
	if err != nil {
		return err
	}
	data, err := bag{cert: cert, key: key}.encodeAs(pair.nickname)
	if err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o600)
}

// removeDatabase removes the NSS database. The caller must hold the lock.
func (s Store) removeDatabase() (err error) {
	for _, name := range databaseFiles {
		err = errors.Join(err, os.RemoveAll(s.file(name)))
	}
	return err
}

// withLock calls do while no other process builds or removes the directory's NSS database. If the directory does not
// exist, withLock does nothing.
func (s Store) withLock(do func() error) error {
	dir, err := os.Open(string(s))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer dir.Close()
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX); err != nil {
		return &fs.PathError{Op: "lock", Path: dir.Name(), Err: err}
	}
	defer func() { _ = unix.Flock(int(dir.Fd()), unix.LOCK_UN) }() // a forked child may share the descriptor
	return do()
}
