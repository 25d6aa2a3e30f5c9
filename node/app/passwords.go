package app

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The log does not know the users file. So each node remembers which password hashes it has accepted, and commits a
// Logout for each hash that leaves its file. A file in the data directory keeps their fingerprints over a restart.
// Such a Logout ends tokens and connections. It removes no record, because the file may be wrong.

const (
	passwordsFile   = "passwords"
	passwordsRetry  = 5 * time.Second
	passwordsAtOnce = 256 // Logouts that wait for their result

	registeredPassword = "registered" // stands for a password that a new line of the users file overrides
)

// filePassword is the fingerprint of a hash of the user "ns/user".
type filePassword struct{ login, fingerprint string }

// filePasswords has the password hashes whose logins have not been ended.
type filePasswords struct {
	disk    vfs.FS
	path    string
	changed chan struct{} // 1-buffered

	mu       sync.Mutex
	accepted map[filePassword]bool // true = it is still in the users file
	unsaved  bool
}

// openPasswords reads which hashes the last run has accepted, and compares them with the users file.
func (a *App) openPasswords(disk vfs.FS) {
	if disk == nil {
		disk = vfs.Default
	}
	a.passwords = &filePasswords{
		disk: disk, path: disk.PathJoin(a.cfg.Node.DataDir, passwordsFile), changed: make(chan struct{}, 1), accepted: map[filePassword]bool{},
	}
	if err := a.passwords.load(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.log.Warn("cannot read which passwords the last run accepted; if one has changed since, log its user out",
			"file", a.passwords.path, "err", err)
	}
	a.notePasswords()
}

// notePasswords records the hashes that the users file has now.
func (a *App) notePasswords() {
	p := a.passwords
	p.mu.Lock()
	defer p.mu.Unlock()
	now, known := a.auth.FilePasswords(), map[string]bool{}
	for old := range p.accepted {
		p.accepted[old], known[old.login] = now[old.login] == old.fingerprint, true
	}
	for login, fingerprint := range now {
		if is := (filePassword{login, fingerprint}); !p.accepted[is] {
			p.accepted[is], p.unsaved = true, true
		}
		if !known[login] && a.hasRegisteredPassword(login) {
			p.accepted[filePassword{login, registeredPassword}] = false
		}
	}
	wakeup.Send(p.changed)
}

func (a *App) hasRegisteredPassword(login string) bool {
	ns, user, _ := strings.Cut(login, "/")
	u, err := a.store.User(ns, user)
	return err == nil && u != nil && u.Hash != ""
}

// endOldPasswords revokes the logins of hashes that have left the users file, until the node stops. Without a quorum
// it tries again later.
func (a *App) endOldPasswords() {
	p := a.passwords
	var retry <-chan time.Time
	for {
		select {
		case <-a.ctx.Done():
			return
		case <-p.changed:
		case <-retry:
		}
		a.savePasswords() // before the wait for the log: the new hashes are in use already
		select {
		case <-a.ctx.Done():
			return
		case <-a.ready:
		}
		if retry = nil; !a.commitOldPasswords() {
			retry = time.After(passwordsRetry)
		}
		a.savePasswords()
	}
}

// commitOldPasswords commits a Logout for each hash that has left the users file, and reports whether all succeeded.
func (a *App) commitOldPasswords() bool {
	p := a.passwords
	p.mu.Lock()
	var old []filePassword
	for pw, isCurrent := range p.accepted {
		if !isCurrent {
			old = append(old, pw)
		}
	}
	p.mu.Unlock()
	for some := range slices.Chunk(old, passwordsAtOnce) {
		if !a.commitLogouts(some) {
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

func (a *App) commitLogouts(old []filePassword) bool {
	ctx, cancel := context.WithTimeout(a.ctx, passwordsRetry)
	defer cancel()
	results := make(chan error, len(old))
	for _, pw := range old {
		ns, user, _ := strings.Cut(pw.login, "/")
		cmd := &command.Logout{Key: storage.UserKey{NS: ns, User: user}, Password: pw.fingerprint, Keep: a.auth.TokenLife().Milliseconds()}
		a.commands().Propose(cmd, func(_ command.Result, err error) { results <- err })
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

func (a *App) savePasswords() {
	if err := a.passwords.save(); err != nil {
		a.log.Warn("cannot record the passwords in use; change the users file only while this node runs", "file", a.passwords.path, "err", err)
	}
}

// load reads the file. It skips damaged lines, and then returns an error.
func (p *filePasswords) load() error {
	text, err := replacedFile{p.disk, p.path}.Read()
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
func (p *filePasswords) save() error {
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
	return replacedFile{p.disk, p.path}.Write(text)
}
