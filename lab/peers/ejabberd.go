//go:build linux

package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/lab/chatload"
)

// Files of Debian's packages. The first two are patterns.
const (
	ejabberdApp    = "/usr/lib/*/ejabberd-*/ebin/ejabberd.app"
	postgresDriver = "/usr/lib/erlang/lib/p1_pgsql-*"
	ejabberdSchema = "/usr/share/ejabberd/sql/pg.sql"
)

// ejabberdConfig has only the modules that a messenger needs, and no shapers. Its caches hold all users.
const ejabberdConfig = `hosts: [localhost]
loglevel: warning
acme: {auto: false}
s2s_access: none
listen:
  - {module: ejabberd_c2s, ip: 127.0.0.1, port: {port}, backlog: 1024}
auth_method: sql
default_db: sql
sql_type: pgsql
sql_server: 127.0.0.1
sql_port: {sql_port}
sql_database: postgres
sql_username: postgres
sql_password: "{sql_password}"
sql_pool_size: 10
cache_size: 100000
modules:
  mod_mam: {default: always}
  mod_muc:
    default_room_options: {persistent: true, members_only: true, mam: true, presence_broadcast: []}
  mod_private: {}
  mod_stream_mgmt: {}
`

// findPackaged returns the last path that matches a pattern. The error names the Debian package that has such a path.
func findPackaged(pattern, debianPackage string) (string, error) {
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		return "", fmt.Errorf("the Debian package %s is not installed; run make deps DEPS=peers", debianPackage)
	}
	return paths[len(paths)-1], nil
}

// findEjabberd returns ejabberd as a command of Erlang, since ejabberdctl accepts only root and the user ejabberd. The
// Erlang node has no name, so it starts no epmd and opens no port for other nodes.
func findEjabberd(ctx context.Context, _ string) (*broker, error) {
	app, appErr := findPackaged(ejabberdApp, "ejabberd")
	_, driverErr := findPackaged(postgresDriver, "erlang-p1-pgsql")
	postgres, postgresErr := findPackaged(postgresProgram, "postgresql")
	if err := cmp.Or(appErr, driverErr, postgresErr); err != nil {
		return nil, err
	}
	home := filepath.Dir(filepath.Dir(app))
	version := regexp.MustCompile(`\d+\.\d+`).FindString(filepath.Base(home))
	postgresVersion, err := versionOf(ctx, postgres, "--version")
	return &broker{
		name: ejabberd, version: version + " on PostgreSQL " + postgresVersion, program: "/usr/bin/erl",
		args: []string{
			"-noinput", "+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none", // no busy waiting, which costs CPU time
			"-env", "ERL_LIBS", filepath.Dir(home), "-env", "ERL_CRASH_DUMP_BYTES", "0",
			"-env", "EJABBERD_CONFIG_PATH", "{file}", "-env", "EJABBERD_LOG_PATH", "{dir}/ejabberd.log",
			"-s", "ejabberd",
		},
		config: ejabberdConfig,
		remark: "An XMPP server. Acknowledged messages are on disk: PostgreSQL syncs every commit.",
	}, err
}

// deployEjabberd starts PostgreSQL and ejabberd with the given users, and returns when ejabberd accepts clients. The
// first node is ejabberd. tidy does the work that autovacuum would otherwise do during the measurement. The caller must
// stop the deployment. After an error, no process or file is left.
func deployEjabberd(
	ctx context.Context, b *broker, users []string,
) (_ *deployment, tidy func(context.Context) error, err error) {
	ports, err := freePorts(2)
	if err != nil {
		return nil, nil, err
	}
	owner, err := unprivilegedUser()
	if err != nil {
		return nil, nil, err
	}
	dir, err := os.MkdirTemp("", "madang-ejabberd-") // the owner cannot enter the directory of the comparison
	if err != nil {
		return nil, nil, err
	}
	d := &deployment{temporary: dir}
	defer func() {
		if err != nil {
			d.stop()
		}
	}()
	if err := handOver(dir, owner); err != nil {
		return nil, nil, err
	}
	db := &database{dir: dir, port: ports[1], password: rand.Text(), owner: owner}
	postgres, err := db.start(ctx)
	if err != nil {
		return nil, nil, err
	}
	d.nodes = []*process{postgres}
	rows := strings.Join(users, "\t"+chatload.Password+"\n") + "\t" + chatload.Password + "\n"
	const insertUsers = "COPY users (username, password) FROM STDIN"
	if err := db.psql(ctx, rows, "--single-transaction", "-f", ejabberdSchema, "-c", insertUsers); err != nil {
		return nil, nil, err
	}
	configured := b.with()
	configured.owner, configured.env = owner, []string{"HOME=" + dir}
	fill := strings.NewReplacer("{sql_port}", strconv.Itoa(db.port), "{sql_password}", db.password)
	configured.config = fill.Replace(b.config)
	server, err := launch(ctx, configured, place{port: ports[0], dir: filepath.Join(dir, ejabberd), yaml: true})
	if err != nil {
		return nil, nil, err
	}
	d.nodes = slices.Insert(d.nodes, 0, server)
	if err := server.await(ctx, chatload.GreetXMPP); err != nil {
		return nil, nil, errors.Join(err, postgres.exitError())
	}
	return d, func(ctx context.Context) error { return db.psql(ctx, "", "-c", "VACUUM ANALYZE") }, nil
}
