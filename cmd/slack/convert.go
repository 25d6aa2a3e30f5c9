package slack

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
)

// Options say what the node has and accepts.
type Options struct {
	UserIDs      map[string]string // chosen ids, by the id or name in Slack
	KnownUserIDs map[string]string // of users whom an import has created, by the id in Slack
	LastIDs      map[string]uint64 // of imported messages, by source
	MaxMessage   int               // bytes; 0 = no limit
	MaxFile      int64             // likewise
	SkipsFiles   bool

	MergesUsers     bool // an existing user gets the history of the person with their name in Slack
	IncludesDeleted bool // users and rooms return although they were deleted in Madang
	WidensAccess    bool // rooms of an earlier import get all messages and members

	Check func(source, user string) (accounts.ImportCheck, error) // asks the node; nil = all names are free

	Note     func(line string)     // gets each thing that is not imported as it is
	Progress func(done, total int) // of the rooms that are read
}

// Converter has the converted messages of an export.
type Converter struct {
	Options Options

	Users   []*User
	Rooms   []*Room
	Files   int
	Bytes   int64          // of the files
	Known   int            // messages that an earlier import has covered
	Dropped map[string]int // counts by kind
	Unread  []string       // day files that belong to no listed conversation

	export fs.FS
	users  map[string]*User // by the id in Slack
	rooms  map[string]*Room // likewise

	taken    map[string]bool // ids of users
	checkErr error           // the first of Options.Check

	spool  *os.File
	writer *bufio.Writer
	size   int64
	paths  map[int64][]string // of the files of a message, by its offset
}

// spooled is the place of a message's line in the temporary file.
type spooled struct {
	id             stamp
	offset, length int64
}

// Convert reads and checks a whole export. The caller must close the result.
func Convert(ctx context.Context, export fs.FS, o Options) (_ *Converter, err error) {
	c := &Converter{
		Options: o, Dropped: map[string]int{}, export: export, users: map[string]*User{}, rooms: map[string]*Room{}, paths: map[int64][]string{},
	}
	if err := cmp.Or(c.readUsers(), c.readRooms()); err != nil {
		return nil, err
	}
	if c.spool, err = os.CreateTemp("", "madang-import-"); err != nil {
		return nil, spoolError(err)
	}
	_ = os.Remove(c.spool.Name()) // so a killed process leaves no messages; Windows refuses that until Close
	c.writer = bufio.NewWriter(c.spool)
	if err := cmp.Or(c.readFolders(ctx), c.checkErr, spoolError(c.writer.Flush())); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func spoolError(err error) error {
	if err != nil {
		return fmt.Errorf("cannot write a temporary file: %w; set TMPDIR to a directory with 300 MB for each million messages", err)
	}
	return nil
}

// Close deletes the temporary file.
func (c *Converter) Close() error {
	err := c.spool.Close()
	_ = os.Remove(c.spool.Name()) // see Convert
	return err
}

func (c *Converter) readFolders(ctx context.Context) error {
	entries, err := fs.ReadDir(c.export, ".")
	if err != nil {
		return err
	}
	unread := map[string]string{}
	for _, e := range entries {
		if e.IsDir() || e.Type() == fs.ModeSymlink {
			unread[norm.NFC.String(e.Name())] = e.Name() // macOS decomposes names
		}
	}
	isRead := map[string]bool{}
	for i, r := range c.Rooms {
		for _, name := range []string{norm.NFC.String(r.listed.Name), r.listed.ID} {
			if dir, ok := unread[name]; ok {
				delete(unread, name)
				isRead[dir] = true
				if err := c.readFolder(ctx, r, dir); err != nil {
					return err
				}
			}
		}
		c.countRoomLosses(r)
		c.Options.Progress(i+1, len(c.Rooms))
	}
	for _, name := range slices.Sorted(maps.Keys(unread)) {
		if !strings.HasPrefix(name, "__") && !strings.HasPrefix(name, ".") {
			c.Options.Note("folder belongs to no listed conversation: " + name)
		}
	}
	return c.countUnread(isRead)
}

func isDayFile(name string) bool {
	return strings.HasSuffix(name, ".json") && name[0] >= '0' && name[0] <= '9'
}

// uncoveredLists names what the files of an export have that no room can take.
var uncoveredLists = map[string]string{
	"canvases.json": "canvases", "lists.json": "lists", "huddle_transcripts.json": "transcripts of huddles",
}

// countUnread counts the items of the files that no room has read. isRead has the folders of the rooms.
func (c *Converter) countUnread(isRead map[string]bool) error {
	return fs.WalkDir(c.export, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if e.IsDir() && (name == "__uploads" || name == "__MACOSX" || name[0] == '.') {
			return fs.SkipDir
		}
		base := name[strings.LastIndexAny(name, `/\`)+1:] // an unpacked zip file can leave backslashes in a name
		kind := uncoveredLists[name]
		switch {
		case e.IsDir(), kind == "" && !isDayFile(base), isRead[path.Dir(name)] && isDayFile(e.Name()):
			return nil
		case strings.HasPrefix(name, "FC:"), strings.HasPrefix(name, "FC_"): // Slack lists these folders nowhere
			kind = "comments on canvases"
		case kind == "":
			kind, c.Unread = "messages in unread day files", append(c.Unread, name)
		}
		err = eachItem(c.export, name, func(*struct{}) error {
			c.Dropped[kind]++
			return nil
		})
		if err != nil {
			c.Options.Note(err.Error())
		}
		return nil
	})
}

// drop counts n things that the import leaves out.
func (c *Converter) drop(kind string, n int) {
	if n > 0 {
		c.Dropped[kind] += n
	}
}

func (c *Converter) readFolder(ctx context.Context, r *Room, dir string) error {
	days, err := fs.ReadDir(c.export, dir)
	if err != nil {
		return err
	}
	for _, day := range days {
		if name := day.Name(); isDayFile(name) {
			if err := eachItem(c.export, dir+"/"+name, func(m *message) error { return cmp.Or(ctx.Err(), c.add(r, dir, m)) }); err != nil {
				return err
			}
		}
	}
	slices.SortStableFunc(r.messages, func(a, b spooled) int { return cmp.Compare(a.id, b.id) })
	all := len(r.messages)
	if r.messages = slices.CompactFunc(r.messages, func(a, b spooled) bool { return a.id == b.id }); len(r.messages) < all {
		c.Dropped["repeats of a message"] += all - len(r.messages)
	}
	return nil
}

func (c *Converter) add(r *Room, dir string, m *message) error {
	switch {
	case m.isNotice():
		c.Dropped["notices "+m.Subtype]++
		return nil
	case m.TS == 0 || m.TS.milliseconds() > clock.UnixMilli():
		c.Dropped["messages without a time in the past"]++
		return nil
	case uint64(m.TS) <= c.Options.LastIDs[r.Source]:
		c.Known++
		return nil
	case c.writerOf(m).Deleted == command.Erase:
		c.Dropped["messages of erased users"]++
		return nil
	}
	converted, paths, err := c.convert(r, dir, m)
	if err != nil {
		return err
	}
	if converted.Text == "" && paths == nil && m.Thread != m.TS { // a thread needs its first message
		c.Dropped["messages without text or file"]++
		return nil
	}
	line, err := json.Marshal(transfer.HistoryLine{Message: converted})
	if err != nil {
		return err
	}
	if c.Files += len(paths); paths != nil {
		c.paths[c.size] = paths
	}
	n, err := c.writer.Write(append(line, '\n'))
	r.messages, c.size = append(r.messages, spooled{m.TS, c.size, int64(n)}), c.size+int64(n)
	return spoolError(err)
}

// WriteHistory writes the lines of a room. It calls progress with the number of written messages.
func (c *Converter) WriteHistory(to io.Writer, r *Room, progress func(done int)) error {
	w := bufio.NewWriterSize(to, 64<<10)
	lines := json.NewEncoder(w)
	head := r.head()
	if c.Options.WidensAccess {
		head.Readers = transfer.ReadersWiden
	} else if _, isImported := c.Options.LastIDs[r.Source]; isImported {
		head.Readers = transfer.ReadersKeep
	}
	if err := lines.Encode(head); err != nil {
		return err
	}
	for i, m := range r.messages {
		if _, err := w.ReadFrom(io.NewSectionReader(c.spool, m.offset, m.length)); err != nil {
			return err
		}
		for _, name := range c.paths[m.offset] {
			if err := c.copyFile(bytesLines{lines}, name); err != nil {
				return err
			}
		}
		progress(i + 1)
	}
	for _, line := range append(r.memberLines(), transfer.HistoryLine{End: &struct{}{}}) {
		if err := lines.Encode(line); err != nil {
			return err
		}
	}
	return w.Flush()
}

// bytesLines writes each part of a file as a line.
type bytesLines struct{ lines *json.Encoder }

// Write implements io.Writer.
func (b bytesLines) Write(part []byte) (int, error) {
	return len(part), b.lines.Encode(transfer.HistoryLine{Bytes: part})
}
