//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// postgresProgram is the pattern of PostgreSQL's server on Debian. Its other programs are in the same directory.
const postgresProgram = "/usr/lib/postgresql/*/bin/postgres"

// database is a PostgreSQL cluster for one run. It keeps the default settings, so it syncs every commit.
type database struct {
	dir      string // belongs to owner
	port     int
	password string // of the role postgres
	owner    *syscall.Credential
	bin      string // directory of the programs; start sets it
}

// start creates the cluster and runs its server on loopback. It returns when the server accepts clients. The caller
// must stop the process.
func (db *database) start(ctx context.Context) (*process, error) {
	program, err := findPackaged(postgresProgram, "postgresql")
	if err != nil {
		return nil, err
	}
	db.bin = filepath.Dir(program)
	data, passwordFile := filepath.Join(db.dir, "data"), filepath.Join(db.dir, "password")
	if err := os.WriteFile(passwordFile, []byte(db.password), 0o600); err != nil {
		return nil, err
	}
	if err := handOver(passwordFile, db.owner); err != nil {
		return nil, err
	}
	err = db.runTool(ctx, "", "initdb", "-D", data, "--no-sync", "--no-locale", "--encoding=UTF8",
		"--username=postgres", "--auth=md5", "--pwfile="+passwordFile)
	if err != nil {
		return nil, err
	}
	server := &broker{
		program: program, args: []string{"-D", data, "-h", "127.0.0.1", "-p", "{port}", "-k", ""}, owner: db.owner,
		stopSignal: syscall.SIGQUIT, // after SIGKILL its children and its shared memory would stay
	}
	p, err := launch(ctx, server, place{port: db.port, dir: filepath.Join(db.dir, "postgres")})
	if err != nil {
		return nil, err
	}
	query := func(ctx context.Context, _ int) error { return db.psql(ctx, "", "-c", "SELECT") }
	if err := p.await(ctx, query); err != nil {
		p.stop()
		return nil, err
	}
	return p, nil
}

// psql runs psql with the given standard input. It stops at the first statement that fails.
func (db *database) psql(ctx context.Context, input string, args ...string) error {
	connection := []string{"-X", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", strconv.Itoa(db.port), "-U", "postgres"}
	return db.runTool(ctx, input, "psql", append(connection, args...)...)
}

// runTool runs a program of PostgreSQL. It passes on no environment, whose variables could name another server.
func (db *database) runTool(ctx context.Context, input, name string, args ...string) error {
	cmd := command(ctx, filepath.Join(db.bin, name), args...)
	cmd.Dir, cmd.Stdin, cmd.SysProcAttr.Credential = db.dir, strings.NewReader(input), db.owner
	cmd.Env = []string{"PGPASSWORD=" + db.password}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, lastLine(out))
	}
	return nil
}
