// Package passwords revokes the logins of passwords that leave the users file.
//
// The log does not know the users file. So each node remembers which password hashes it has accepted, and commits a
// Logout for each hash that leaves its file. A file in the data directory keeps their fingerprints over a restart.
// Such a Logout ends tokens and connections. It removes no record, because the file may be wrong.
package passwords

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	passwordsRetry  = 5 * time.Second
	passwordsAtOnce = 256 // Logouts that wait for their result

	registeredPassword = "registered" // stands for a password that a new line of the users file overrides
)

// filePassword is the fingerprint of a hash of the user "ns/user".
type filePassword struct{ login, fingerprint string }

// Config configures Open. All fields are required.
type Config struct {
	Store  *storage.Store
	Auth   *auth.Chain
	Log    command.Log
	File   vfsdisk.SmallFile // in the data directory
	Logger *slog.Logger
}

// Watcher has the password hashes whose logins have not been revoked.
type Watcher struct {
	cfg     Config
	changed chan struct{} // 1-buffered

	mu       sync.Mutex
	accepted map[filePassword]bool // true = it is still in the users file
	unsaved  bool
}

// Open reads which hashes the last run has accepted, and compares them with the users file.
func Open(cfg Config) *Watcher {
	p := &Watcher{cfg: cfg, changed: make(chan struct{}, 1), accepted: map[filePassword]bool{}}
	if err := p.load(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		cfg.Logger.Warn("cannot read which passwords the last run accepted; if one has changed since, log its user out",
			"file", cfg.File.Path, "err", err)
	}
	p.Note()
	return p
}

// Note records the hashes that the users file has now.
func (p *Watcher) Note() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now, known := p.cfg.Auth.FilePasswords(), map[string]bool{}
	for old := range p.accepted {
		p.accepted[old], known[old.login] = now[old.login] == old.fingerprint, true
	}
	for login, fingerprint := range now {
		if is := (filePassword{login, fingerprint}); !p.accepted[is] {
			p.accepted[is], p.unsaved = true, true
		}
		if !known[login] && p.hasRegisteredPassword(login) {
			p.accepted[filePassword{login, registeredPassword}] = false
		}
	}
	wakeup.Send(p.changed)
}

func (p *Watcher) hasRegisteredPassword(login string) bool {
	ns, user, _ := strings.Cut(login, "/")
	u, err := p.cfg.Store.User(ns, user)
	return err == nil && u != nil && u.Hash != ""
}

// Run revokes the logins of hashes that have left the users file, until ctx ends. It proposes nothing before ready is
// closed, and retries while there is no quorum.
func (p *Watcher) Run(ctx context.Context, ready <-chan struct{}) {
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.changed:
		case <-retry:
		}
		p.savePasswords() // before the wait for the log: the new hashes are in use already
		select {
		case <-ctx.Done():
			return
		case <-ready:
		}
		retry = nil
		if !p.commitOldPasswords(ctx) {
			retry = time.After(passwordsRetry)
		}
		p.savePasswords()
	}
}

// commitOldPasswords commits a Logout for each hash that has left the users file, and reports whether all succeeded.
func (p *Watcher) commitOldPasswords(ctx context.Context) bool {
	p.mu.Lock()
	var old []filePassword
	for pw, isCurrent := range p.accepted {
		if !isCurrent {
			old = append(old, pw)
		}
	}
	p.mu.Unlock()
	for some := range slices.Chunk(old, passwordsAtOnce) {
		if !p.commitLogouts(ctx, some) {
			return false
		}
		p.mu.Lock()
		for _, pw := range some {
			if !p.accepted[pw] {
				delete(p.accepted, pw)
			}
		}
		p.unsaved = true
		p.mu.Unlock()
	}
	return true
}

func (p *Watcher) commitLogouts(ctx context.Context, old []filePassword) bool {
	ctx, cancel := context.WithTimeout(ctx, passwordsRetry)
	defer cancel()
	results := make(chan error, len(old))
	for _, pw := range old {
		ns, user, _ := strings.Cut(pw.login, "/")
		cmd := &command.Logout{
			Key: storage.UserKey{NS: ns, User: user}, Password: pw.fingerprint, Keep: p.cfg.Auth.TokenLife().Milliseconds(),
		}
		p.cfg.Log.Propose(cmd, func(_ command.Result, err error) { results <- err })
	}
	for range old {
		select {
		case err := <-results:
			if err != nil {
				return false
			}
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func (p *Watcher) savePasswords() {
	if err := p.save(); err != nil {
		p.cfg.Logger.Warn("cannot record the passwords in use; change the users file only while this node runs",
			"file", p.cfg.File.Path, "err", err)
	}
}

// load reads the file. It skips damaged lines, and then returns an error.
func (p *Watcher) load() error {
	text, err := p.cfg.File.Read()
	for line := range strings.Lines(string(text)) {
		_, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		fingerprint, login, _ := strings.Cut(rest, " ")
		if pw := (filePassword{login, fingerprint}); pw.line() == line {
			p.accepted[pw] = true
		} else {
			p.unsaved, err = true, errors.New("the file is damaged: a line has a wrong checksum")
		}
	}
	return err
}

// line returns the line of the file: a checksum, the fingerprint and the user.
func (pw filePassword) line() string {
	text := pw.fingerprint + " " + pw.login
	return fmt.Sprintf("%08x %s\n", crc32.ChecksumIEEE([]byte(text)), text)
}

// save replaces the file if the hashes have changed.
func (p *Watcher) save() error {
	p.mu.Lock()
	all, unsaved := slices.Collect(maps.Keys(p.accepted)), p.unsaved
	p.unsaved = false
	p.mu.Unlock()
	if !unsaved {
		return nil
	}
	var text []byte
	for _, pw := range all {
		text = append(text, pw.line()...)
	}
	return p.cfg.File.Write(text)
}
