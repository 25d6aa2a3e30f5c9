package auth

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/textfile"
)

const (
	maxUsersFile = 64 << 20
	maxUsersLine = 4096
)

// UsersFile is a file of users and password hashes in the format of mosquitto_passwd, with one "name:hash" per line.
// Blank lines and lines that begin with # are comments. Spaces at the end of a line are ignored. It is edited in memory and written by Save. All lines that are
// not changed stay as they are, also invalid ones. It is not safe for concurrent use.
type UsersFile struct {
	Group int // group that may read a new file, if root creates it in a folder of the group root; 0 = none

	path   string
	loaded []byte // content read by Load, nil for a new file; Save compares it
	lines  []usersLine
	byName map[string]int // name -> index in lines; for a duplicate name the last line
}

// usersLine is one line of the file. name and hash are set if it is valid, and problem if it is not.
type usersLine struct {
	raw     string // including the line break
	name    string
	hash    *passwordHash
	problem error

	firstHash string // replaces hash in a line with firstPasswordPrefix

	skippable bool // mosquitto starts in spite of the problem, and ignores the line
}

// NewUsersFile returns an empty users file. Save creates it at path, and fails if the file exists by then.
func NewUsersFile(path string) *UsersFile {
	return &UsersFile{path: path, byName: map[string]int{}}
}

// LoadUsersFile reads the users file at path. It accepts invalid lines, which Check reports. The error wraps
// fs.ErrNotExist if the file does not exist.
func LoadUsersFile(path string) (*UsersFile, error) {
	data, err := readLimited(path, maxUsersFile)
	if err != nil {
		return nil, fmt.Errorf("users file: %w", err)
	}
	text := textfile.UTF8(data)
	f := parseUsers(path, text)
	f.loaded = data
	return f, nil
}

func parseUsers(path string, data []byte) *UsersFile {
	f := NewUsersFile(path)
	for raw := range linesOf(string(data)) {
		l := parseUsersLine(raw)
		if l.name != "" {
			if i, twice := f.byName[l.name]; twice {
				old := &f.lines[i]
				old.hash, old.skippable = nil, true
				old.problem = fmt.Errorf("user %q is on line %d again", l.name, len(f.lines)+1)
			}
			f.byName[l.name] = len(f.lines)
		}
		f.lines = append(f.lines, l)
	}
	return f
}

// linesOf is strings.Lines for lines that end with LF, CR LF or CR.
func linesOf(text string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for text != "" {
			n := len(text)
			if i := strings.IndexAny(text, "\r\n"); i >= 0 {
				if n = i + 1; strings.HasPrefix(text[i:], "\r\n") {
					n++
				}
			}
			if !yield(text[:n]) {
				return
			}
			text = text[n:]
		}
	}
}

func parseUsersLine(raw string) usersLine {
	if rest, ok := strings.CutPrefix(raw, firstPasswordPrefix); ok && len(raw) <= maxUsersLine {
		if l := parseUsersLine(rest); l.hash != nil {
			return usersLine{raw: raw, name: l.name, firstHash: strings.TrimSpace(rest[strings.LastIndex(rest, ":$")+1:])}
		}
	}
	l := usersLine{raw: raw}
	text := strings.TrimRight(raw, " \t\r\n")
	if content := strings.TrimSpace(text); content == "" || content[0] == '#' {
		return l
	}
	if len(text) > maxUsersLine {
		l.problem = fmt.Errorf("longer than %d bytes", maxUsersLine)
		return l
	}
	// A name may contain colons, a hash cannot. Without a valid hash on the right, the left side may be part of a
	// password. It is then neither shown nor used as a name.
	at := strings.LastIndex(text, ":$")
	if at < 0 || !knownKind(text[at+1:]) {
		l.problem = fmt.Errorf("%w: not name:hash with a hash of a known kind ($7$, $6$, $argon2id$); "+
			"use mosquitto_passwd -U or madang user passwd", ErrBadHash)
		l.skippable = true
		return l
	}
	name := strings.Trim(text[:at], " \t")
	if _, _, err := splitFileName(name, defaultNamespace); err != nil {
		l.problem = err
		return l
	}
	l.name = name
	if l.hash, l.problem = parseHash(text[at+1:]); l.problem != nil {
		l.problem = fmt.Errorf("user %q: %w", name, l.problem)
	}
	return l
}

// Check returns nil if all lines are valid, else the first ten faults, each as "path:line: fault".
func (f *UsersFile) Check() error {
	const most = 10
	var faults []error
	for i := range f.lines {
		if f.lines[i].problem == nil {
			continue
		}
		if len(faults) == most {
			faults = append(faults, fmt.Errorf("%s: more lines with faults follow", f.path))
			break
		}
		faults = append(faults, fmt.Errorf("%s:%d: %w", f.path, i+1, f.lines[i].problem))
	}
	return errors.Join(faults...)
}

// List returns the names of all users, sorted, including those with an invalid hash.
func (f *UsersFile) List() []string {
	names := make([]string, 0, len(f.byName))
	for name := range f.byName {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Has reports whether the file has a line for the user, "alice" or "ns/alice".
func (f *UsersFile) Has(name string) bool {
	_, ok := f.byName[name]
	return ok
}

// Set sets the password of a user, hashed by HashPassword, and creates the user if needed. It replaces an invalid line
// of that name. The errors are ErrBadName and ErrBadPassword.
func (f *UsersFile) Set(name string, password []byte) error {
	if err := f.checkName(name); err != nil {
		return err
	}
	hash, err := HashPassword(password)
	if err != nil {
		return err
	}
	return f.SetHash(name, hash)
}

// checkName refuses a new name that is valid only in its escaped form.
func (f *UsersFile) checkName(name string) error {
	if f.Has(name) {
		return nil
	}
	_, _, err := SplitLogin(name, defaultNamespace)
	return err
}

// SetHash is Set for a hashed password in any of the supported formats.
func (f *UsersFile) SetHash(name, hash string) error {
	if err := f.checkName(name); err != nil {
		return err
	}
	raw := name + ":" + hash + "\n"
	if strings.ContainsAny(hash, "\r\n") {
		return fmt.Errorf("%w: it holds a line break", ErrBadHash)
	}
	l := parseUsersLine(raw)
	if l.problem != nil {
		return l.problem
	}
	if l.name != name {
		return fmt.Errorf("%w: %q", ErrBadName, name)
	}
	if i, ok := f.byName[name]; ok {
		f.lines[i] = l
		return nil
	}
	if n := len(f.lines); n > 0 && !strings.HasSuffix(f.lines[n-1].raw, "\n") {
		f.lines[n-1].raw += "\n"
	}
	f.byName[name] = len(f.lines)
	f.lines = append(f.lines, l)
	return nil
}

// Delete removes all lines of the user. It returns ErrNoUser if the file does not list the user.
func (f *UsersFile) Delete(name string) error {
	if !f.Has(name) {
		return fmt.Errorf("%w: %q", ErrNoUser, name)
	}
	f.lines = slices.DeleteFunc(f.lines, func(l usersLine) bool { return l.name == name })
	clear(f.byName)
	for i, l := range f.lines {
		if l.name != "" {
			f.byName[l.name] = i
		}
	}
	return nil
}

// Bytes returns the content that Save would write.
func (f *UsersFile) Bytes() []byte {
	var b bytes.Buffer
	for _, l := range f.lines {
		b.WriteString(l.raw)
	}
	return b.Bytes()
}

// Save replaces the file atomically, so that readers see the old or the new content, also after a power failure. It
// writes a temporary file in the same directory, syncs it, renames it and syncs the directory.
//
// An existing file keeps its mode and, if this process may set it, its owner; a new file gets 0600. If path is a
// symbolic link, its target is replaced. Save returns ErrChanged if the file on disk is not the one that was loaded.
func (f *UsersFile) Save() error {
	path := f.path
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	mode := fs.FileMode(0o600)
	old, err := os.Stat(path)
	switch {
	case err == nil:
		mode = old.Mode().Perm()
	case !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("users file: %w", err)
	}
	if err := f.unchanged(path); err != nil {
		return err
	}
	data := f.Bytes()
	if err := replaceFile(path, data, mode, old, f.Group); err != nil {
		return fmt.Errorf("write users file: %w", err)
	}
	f.loaded = data
	return nil
}

// unchanged returns ErrChanged if the file at path differs from the loaded content.
func (f *UsersFile) unchanged(path string) error {
	now, err := readLimited(path, maxUsersFile)
	switch {
	case errors.Is(err, fs.ErrNotExist) && f.loaded == nil:
		return nil
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("users file: %w", err)
	case err != nil, f.loaded == nil, !bytes.Equal(now, f.loaded):
		return fmt.Errorf("%s: %w", f.path, ErrChanged)
	}
	return nil
}

// replaceFile writes a temporary file beside path and renames it to path. The new file gets the owner of old, the file
// that it replaces. If old is nil, inheritOwner sets mode and owner.
func replaceFile(path string, data []byte, mode fs.FileMode, old fs.FileInfo, group int) error {
	return disk.Replace(disk.Replacement{
		Name: path, TempDir: filepath.Dir(path), TempPattern: "." + filepath.Base(path) + ".*",
		Write: func(tmp *os.File) error {
			if old != nil {
				keepOwner(tmp, old)
			} else {
				mode = inheritOwner(tmp, group)
			}
			if err := tmp.Chmod(mode); err != nil {
				return err
			}
			_, err := tmp.Write(data)
			return err
		},
	})
}

// readLimited reads a whole file of at most limit bytes. Without an error the result is never nil.
func readLimited(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s: larger than %d bytes", path, limit)
	}
	return data, nil
}
