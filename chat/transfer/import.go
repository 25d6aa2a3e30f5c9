package transfer

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits for the commands of an import. Each command waits until the previous one is committed, so that chat messages
// are committed in between.
const (
	importLines = 128
	importBytes = 256 << 10
)

// ImportedRoom is the progress of an import.
type ImportedRoom struct {
	Room    string `json:"room"`
	Lines   uint64 `json:"lines"`   // lines of the file that are imported
	Skipped uint64 `json:"skipped"` // lines of these that an earlier try had imported
	Done    bool   `json:"done"`    // the last line is imported

	Added   uint64 `json:"added,omitempty" doc:"new messages of a history"`
	Retimed uint64 `json:"retimed,omitempty" doc:"those of them that got the later time of the entry before them"`

	LeftOut []string `json:"left_out,omitempty" doc:"members not added: deleted since the export, or kept out by readers"`
}

// ImportRoom creates a room from an export, or from the history of another system, for admins. Every entry keeps its
// time and writer.
//
// After an error the same file can be sent again, and the import continues where it stopped. Importing a complete file
// again changes nothing. An error names the line at which the import stopped; the lines before it are imported.
func (s *Service) ImportRoom(ctx context.Context, id auth.Identity, name string, file io.Reader) (ImportedRoom, error) {
	out := ImportedRoom{Room: name}
	k, err := s.calls.ImportableRoom(id, name)
	if err != nil {
		return out, err
	}
	before, err := s.cfg.Store.Import(k)
	if err != nil {
		return out, s.calls.StoreError(err)
	}
	room, err := s.cfg.Store.Room(k)
	if err != nil {
		return out, s.calls.StoreError(err)
	}
	if before != nil && (room == nil || room.MadePos != before.MadePos) {
		before = nil
	}
	i := &importer{
		service: s, cmd: command.Import{Room: k, By: calls.ActorOf(id), From: 1},
		out: &out, before: before, members: map[string]bool{},
		guard: lossGuard{s.importLimits(k.NS), sizeOf(room)},
	}
	defer func() {
		if i.files.discard(); i.history != nil {
			i.history.file.discard()
		}
	}()
	if err := i.run(ctx, file); err != nil || i.history != nil {
		return out, err
	}
	err = s.calls.Settle(ctx, func() (bool, error) {
		p, err := s.cfg.Store.Import(k)
		return p != nil && p.Lines >= out.Lines, err
	})
	if err != nil {
		return out, s.calls.StoreError(err)
	}
	return out, nil
}

// importer reads a file and proposes its lines.
type importer struct {
	service *Service
	out     *ImportedRoom
	before  *storage.Imported // progress of an earlier try; nil = this file is new

	n     uint64   // lines read
	upto  [16]byte // hash of the lines read
	cmd   command.Import
	bytes int
	files importedFiles
	guard lossGuard

	isLogEmpty bool // the exported room has used numbers, but has no entry left

	// held are the lines from the first member on. They wait for the last line, since members would see the room.
	held    []command.ImportLine
	members map[string]bool

	history *historyImport // replaces cmd if the file is a history
}

// run reads the file line by line.
func (i *importer) run(ctx context.Context, file io.Reader) error {
	most := 6*i.service.calls.MaxMessage() + importBytes       // JSON writes a control character as six bytes
	r := bufio.NewReaderSize(textfile.NewReader(file), 64<<10) // PowerShell writes UTF-16 into files
	var line []byte
	for {
		part, err := r.ReadSlice('\n')
		if len(line)+len(part) > most {
			return i.failed(problem.TooLarge, fmt.Errorf("it has more than %d bytes", most))
		}
		line = append(line, part...)
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if err != nil && !errors.Is(err, io.EOF) {
			// Commit the complete lines, so that the next try continues after them.
			if err := i.flush(ctx); err != nil {
				return err
			}
			if p, ok := errors.AsType[*problem.Problem](err); ok { // the login has ended
				return p
			}
			return i.failed(problem.BadPayload, errors.New("the upload is incomplete"))
		}
		if text := bytes.TrimSpace(line); len(text) > 0 {
			if err := i.line(ctx, text); err != nil {
				return err
			}
		}
		line = line[:0]
		if err != nil {
			break
		}
	}
	if i.n == 0 {
		return i.failed(problem.BadPayload, errors.New("the file is empty"))
	}
	if err := i.flush(ctx); err != nil {
		return err
	}
	if !i.out.Done {
		return i.failed(problem.BadPayload, errors.New("the last line, which marks the export as complete, is missing"))
	}
	return nil
}

// failed returns a refusal that says how far the import got.
func (i *importer) failed(code problem.Code, err error) error {
	if i.history != nil { // its members wait for the last line, so a count of lines would mislead
		return problem.New(code, "line %d: %s. %d new messages before it were imported; correct it and send the file again.", i.n+1, err, i.out.Added)
	}
	return problem.New(code, "line %d: %s. The %d lines before it were imported; correct it and send the file again.", i.n+1, err, i.out.Lines)
}

// refuseLine commits the lines before the current one, and returns its refusal.
func (i *importer) refuseLine(ctx context.Context, cause error) error {
	if err := i.flush(ctx); err != nil {
		return err
	}
	if p, ok := errors.AsType[*problem.Problem](cause); ok {
		return i.failed(p.Code, errors.New(strings.TrimSuffix(p.Sentence(), ".")))
	}
	return i.failed(problem.BadPayload, cause)
}

func (i *importer) line(ctx context.Context, text []byte) error {
	if i.history != nil || i.n == 0 && isHistoryHead(text) {
		return i.historyLine(ctx, text)
	}
	h := sha256.New()
	h.Write(i.upto[:])
	h.Write(text)
	copy(i.upto[:], h.Sum(nil))
	if i.n == 0 {
		i.cmd.File = i.upto
		i.noteHead(text)
		if i.before != nil && i.before.File != i.upto {
			i.before = nil
		}
	}
	if i.before != nil && i.n < i.before.Lines {
		return i.skip()
	}
	if i.n > 0 && isFileLine(text) {
		return i.fileLine(ctx, text)
	}
	l, lines := command.ImportLine{}, uint64(0)
	var err error
	if i.n == 0 {
		l.Room, err = parseImportHead(text, i.service.calls.DefaultGuests())
		if err == nil && announcesFiles(text) {
			err = i.service.checkImportOfFiles()
		}
	} else if l, lines, err = parseImportLine(text); err == nil && lines != 0 && lines != i.n+1 {
		// Only the line count detects lost lines, since the entries of a room may begin at any seq and have gaps.
		if err := i.flush(ctx); err != nil {
			return err
		}
		return problem.New(problem.BadPayload, "line %d: the file has %d lines and says %d; export the room again, delete this one, "+
			"and import the new file. The %d lines before it were imported, and the room is not opened.", i.n+1, i.n+1, lines, i.out.Lines)
	}
	if err == nil {
		err = cmp.Or(i.files.addTo(&l), i.checkMember(l.Member), i.noteDeletedMember(l.Member))
	}
	if err == nil && l.Entry != nil {
		err = i.guard.admit(l.Entry.TS, len(text))
	}
	if err != nil {
		return i.refuseLine(ctx, err)
	}
	if l.Member != nil {
		i.fitMember(&l.Member.Member)
	}
	l.Upto = i.upto
	i.n++
	// Only members and marks are held, up to a limit, which bounds the memory.
	isSmall := l.Member != nil || l.Mark != nil || l.ThreadMark != nil
	if isSmall && (l.Member != nil || len(i.held) > 0) && len(i.held) < maxImportedMembers && l.FileLines == 0 {
		i.held = append(i.held, l)
		return nil
	}
	first := i.n - uint64(l.FileLines)
	for ; len(i.held) > 0; i.held = i.held[1:] {
		if err := i.queue(ctx, i.held[0], first-uint64(len(i.held)), 0); err != nil {
			return err
		}
	}
	return i.queue(ctx, l, first, len(text))
}

// fitMember removes what an exported member can have, and the log refuses in an import.
func (i *importer) fitMember(m *command.Member) {
	if i.isLogEmpty { // without an entry, the new room does not reach these positions
		m.Since, m.Cleared = 0, 0
	}
	if m.Role != "" && topic.IsDirect(i.cmd.Room.Room) { // an admin can have given a role there
		m.Role = command.RoleMember
	}
}

// noteHead keeps what later lines need of the first one. parseImportHead reports its faults.
func (i *importer) noteHead(line []byte) {
	var h ExportHead
	if strictLine(line, &h) != nil {
		return
	}
	i.isLogEmpty = h.Head > 0 && h.First > h.Head // after retention, or under the name of a deleted room
	i.cmd.ExportedAt = min(max(h.At, 0), i.service.cfg.Store.Now())
}

// noteDeletedMember lists a member whom Apply leaves out, because they were deleted since the export. m may be nil.
func (i *importer) noteDeletedMember(m *command.ImportMember) error {
	if m == nil || m.Member.Role == "" || len(i.out.LeftOut) == maxImportedMembers {
		return nil
	}
	u, err := i.service.cfg.Store.User(i.cmd.Room.NS, m.User)
	if err != nil {
		return i.service.calls.StoreError(err)
	}
	if u != nil && u.DeletionSince(i.cmd.ExportedAt) != "" {
		i.out.LeftOut = append(i.out.LeftOut, m.User)
	}
	return nil
}

// checkMember finds the usual faults of a member before the log does, so that no earlier member sees the room. m may be nil.
func (i *importer) checkMember(m *command.ImportMember) error {
	switch {
	case m == nil:
	case i.members[m.User]:
		return problem.New(problem.Conflict, "member %s occurs twice", m.User)
	case !m.Member.Known() || !validRole(m.Member.Role) || m.Member.Role == command.RoleGuest:
		return problem.New(problem.Conflict, "the role, position, mute or ban of %s is not possible", m.User)
	case len(i.members) < maxImportedMembers:
		i.members[m.User] = true
	}
	return nil
}

// queue adds a line to the next command. first is its number, or that of the first line of its files.
func (i *importer) queue(ctx context.Context, l command.ImportLine, first uint64, size int) error {
	if i.bytes += size; len(i.cmd.Lines) > 0 && (len(i.cmd.Lines) == importLines || i.bytes > importBytes) {
		if err := i.flush(ctx); err != nil {
			return err
		}
		i.bytes = size
	}
	if len(i.cmd.Lines) == 0 {
		i.cmd.From = first
	}
	i.cmd.Lines = append(i.cmd.Lines, l)
	return nil
}

func (i *importer) historyLine(ctx context.Context, text []byte) (err error) {
	if i.history == nil {
		i.history, err = i.service.beginHistory(ctx, &i.cmd, text, i.out, &i.guard)
		if errors.As(err, new(*problem.Problem)) {
			return err
		}
	} else {
		err = i.history.line(ctx, text)
	}
	if err != nil {
		return i.refuseLine(ctx, err)
	}
	if i.n++; i.history.isFull() {
		return i.flush(ctx)
	}
	return nil
}

// skip skips a line that is already imported.
func (i *importer) skip() error {
	i.n++
	if i.n < i.before.Lines {
		return nil
	}
	if i.upto != i.before.Upto {
		i.out.Lines, i.n = i.before.Lines, 0
		return problem.New(problem.Conflict,
			"%d lines of a different file with the same first line were imported. Send that file again, or delete the room, or give it another name.",
			i.before.Lines)
	}
	i.out.Lines, i.out.Skipped = i.n, i.n
	i.out.Done = i.before.Room == nil
	return nil
}

// flush proposes the collected lines.
func (i *importer) flush(ctx context.Context) error {
	if i.history != nil {
		i.out.Lines = i.n
		return i.history.flush(ctx)
	}
	if len(i.cmd.Lines) == 0 {
		return nil
	}
	res, err := i.service.calls.Write(ctx, &i.cmd)
	if res.Count() > 0 {
		i.out.Lines = res.Count()
	}
	if err != nil {
		return err
	}
	i.out.Done = i.cmd.Lines[len(i.cmd.Lines)-1].End
	i.cmd.Lines = i.cmd.Lines[:0]
	return nil
}

// MayImport returns an error if id may not import a room of that name. It is called before the file is read.
func (s *Service) MayImport(id auth.Identity, name string) error {
	_, err := s.calls.ImportableRoom(id, name)
	return err
}
