// Package slack converts the export of a Slack workspace into histories for transfer.ImportRoom.
//
// An export has lists of users and conversations, and for each conversation a folder with a JSON file for each day.
// A Converter reads all of it into a temporary file first. So a damaged export imports nothing, messages may be in any
// order, and each takes only 24 bytes of memory.
package slack

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/internal/textfile"
)

const (
	maxItemBytes = 16 << 20 // of a message, a user or a conversation
	maxFileBytes = 4 << 30  // of a JSON file
	maxListItems = 500_000  // users or conversations
)

// Export is an open zip file or folder.
type Export struct {
	fs.FS
	io.Closer
}

// Open opens a zip file, or the folder that it was unpacked into. Either may have the export in one further folder.
func Open(name string) (*Export, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	var x Export
	if info.IsDir() {
		root, err := os.OpenRoot(name) // no link leads out of it
		if err != nil {
			return nil, err
		}
		x = Export{root.FS(), root}
	} else {
		archive, err := zip.OpenReader(name)
		if err != nil {
			return nil, fmt.Errorf("%s is not a complete zip file (%w); download the export again", name, err)
		}
		for _, f := range archive.File { // old tools of Windows write backslashes
			f.Name = strings.ReplaceAll(f.Name, `\`, "/")
		}
		x = Export{archive, archive}
	}
	for _, pattern := range []string{"users.json", "org_users.json", "*/users.json", "*/org_users.json"} {
		if found, _ := fs.Glob(x.FS, pattern); len(found) == 1 {
			x.FS, err = fs.Sub(x.FS, path.Dir(found[0]))
			return &x, err
		}
	}
	return nil, errors.Join(fmt.Errorf("%s has no users.json; it must be an export of one Slack workspace, in JSON format", name), x.Close())
}

// eachItem calls f for each item of a file with a JSON array. A missing file has none.
func eachItem[T any](files fs.FS, name string, f func(item *T) error) error {
	file, err := files.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.Size() > maxFileBytes {
		return fmt.Errorf("%s has more than %d GiB, which no file of Slack has; export the workspace again", name, maxFileBytes>>30)
	}
	budget := &io.LimitedReader{R: textfile.NewReader(file), N: maxItemBytes}
	d := json.NewDecoder(budget)
	damaged := func(err error) error {
		if budget.N == 0 {
			err = fmt.Errorf("an item has more than %d MiB", maxItemBytes>>20)
		}
		return fmt.Errorf("%s is damaged after byte %d: %w; correct the file, or export the workspace again", name, d.InputOffset(), err)
	}
	if first, err := d.Token(); err != nil || first != nil && first != json.Delim('[') { // tools write null for an empty list
		return damaged(errors.New("it must be a JSON array"))
	} else if first == nil {
		return nil
	}
	for ; d.More(); budget.N = maxItemBytes {
		var item T
		// Apps put values of any type into their fields. The decoder skips these, and fills all others.
		if err := d.Decode(&item); err != nil && !errors.As(err, new(*json.UnmarshalTypeError)) {
			return damaged(err)
		}
		if err := f(&item); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if _, err := d.Token(); err != nil {
		return damaged(err)
	}
	switch _, err := d.Token(); { // a zip file checks its checksum at the end
	case err == nil:
		return damaged(errors.New("text follows the array"))
	case !errors.Is(err, io.EOF):
		return damaged(err)
	}
	return nil
}

// stamp is a time in microseconds, which is also the id of a message in its conversation. 0 = missing or unreadable.
type stamp transfer.HistoryID

// UnmarshalJSON reads seconds with a fraction, as a string or a number.
func (s *stamp) UnmarshalJSON(b []byte) error {
	seconds, fraction, _ := strings.Cut(strings.Trim(string(b), `"`), ".")
	if n, err := strconv.ParseUint(seconds+(fraction + "000000")[:6], 10, 64); err == nil && len(seconds) == 10 {
		*s = stamp(n)
	}
	return nil
}

func (s stamp) milliseconds() int64 { return int64(s / 1000) }
