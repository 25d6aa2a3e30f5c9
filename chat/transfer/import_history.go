package transfer

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	maxImportTries     = 100       // of one command, while users write in the room
	maxImportedMembers = 1_000_000 // they wait in memory for the last line
)

// historyImport imports the lines of a history.
type historyImport struct {
	service *Service
	out     *ImportedRoom
	guard   *lossGuard
	cmd     command.ImportHistory // with the head and the last id that the log has reported

	head    HistoryHead
	index   historyIndex
	headTS  int64
	readID  HistoryID // of the last message in the file
	pending []*pendingMessage
	bytes   int             // of the pending messages' lines
	waiting *pendingMessage // for the bytes of its files; nil = none
	file    importedFiles
	members map[string]HistoryMember
}

// pendingMessage is a message that is not committed yet.
type pendingMessage struct {
	*HistoryMessage
	fileIDs   []string
	isSkipped bool
}

// beginHistory creates the room of a history, or learns how far earlier imports got.
func (s *Service) beginHistory(
	ctx context.Context, into *command.Import, line []byte, out *ImportedRoom, guard *lossGuard,
) (*historyImport, error) {
	head, room, err := parseHistoryHead(line, s.calls.DefaultGuests())
	if err != nil {
		return nil, err
	}
	h := &historyImport{
		service: s, out: out, cmd: command.ImportHistory{Room: into.Room, By: into.By, Source: head.Source},
		head: head, guard: guard,
		members: map[string]HistoryMember{},
	}
	begin := h.cmd
	begin.Begin = room
	res, err := s.calls.Write(ctx, &begin)
	if err != nil {
		return nil, err
	}
	h.cmd.Head, h.cmd.LastID, h.headTS = res.Seq, res.LastID(), res.TS
	h.index = historyIndex{store: s.cfg.Store, room: into.Room, unread: res.Seq}
	if err := s.cfg.Barrier(ctx); err != nil {
		return nil, err
	}
	return h, h.checkManaged()
}

// checkManaged refuses a header whose managed differs from that of the room, which an earlier import has opened.
func (h *historyImport) checkManaged() error {
	room, err := h.service.cfg.Store.Room(h.cmd.Room)
	if err != nil {
		return h.service.calls.StoreError(err)
	}
	if room != nil && room.IsManaged != h.head.Room.Managed {
		return problem.New(problem.Conflict, `line 1: the room was imported with "managed":%t, which cannot change; `+
			"correct the header, or delete the room and import it again", room.IsManaged)
	}
	return nil
}

func (h *historyImport) line(ctx context.Context, text []byte) error {
	switch l, err := parseHistoryLine(text); {
	case err != nil:
		return err
	case h.out.Done:
		return errors.New("there are lines after the end")
	case len(l.Bytes) > 0:
		return h.addBytes(ctx, l.Bytes)
	case h.waiting != nil:
		return fmt.Errorf("bytes of the files of message %d are missing", h.waiting.ID)
	case l.Message != nil:
		h.bytes += len(text)
		return h.addMessage(l.Message, len(text))
	case l.Member != nil:
		return h.addMember(l.Member)
	}
	return h.end(ctx)
}

func (h *historyImport) isFull() bool { return len(h.pending) >= importLines || h.bytes > importBytes }

func (h *historyImport) addMessage(m *HistoryMessage, size int) error {
	switch most := h.service.calls.MaxMessage(); {
	case m.ID <= h.readID:
		return fmt.Errorf("id %d must be above that of the last message, %d", m.ID, h.readID)
	case m.TS > h.service.cfg.Store.Now():
		return fmt.Errorf("its ts %d lies in the future", m.TS)
	case most > 0 && len(m.Data) > most:
		return problem.New(problem.TooLarge, "The message has %d bytes, and limits.message is %d.", len(m.Data), most)
	}
	if err := h.convertUsers(m); err != nil {
		return err
	}
	mode, err := h.deletionOf(m.User)
	if err != nil {
		return err
	}
	if mode != "" {
		m.User, m.Name = storage.DeletedUser, ""
	}
	m.Mentions = slices.DeleteFunc(m.Mentions, func(user string) bool {
		mode, err := h.deletionOf(user)
		return err != nil || mode != ""
	})
	h.readID, h.waiting = m.ID, &pendingMessage{HistoryMessage: m, isSkipped: uint64(m.ID) <= h.cmd.LastID || mode == command.Erase}
	if h.waiting.isSkipped && mode != command.Erase {
		if err := h.refuseOlder(m.ID); err != nil {
			return err
		}
	}
	if !h.waiting.isSkipped {
		if err := h.guard.admit(max(m.TS, h.headTS), size+HistoryOverhead); err != nil {
			return err
		}
	}
	if !h.waiting.isSkipped && len(h.pending) == 0 { // once for each command
		if err := h.refuseOpenRoom(); err != nil {
			return err
		}
	}
	return h.nextFile()
}

// refuseOlder refuses a message that belongs before the last imported one, unless an earlier import stored it.
func (h *historyImport) refuseOlder(id HistoryID) error {
	if err := h.index.load(); err != nil {
		return h.service.calls.StoreError(err)
	}
	if h.index.accountFor(id) {
		return nil
	}
	return problem.New(problem.Conflict, "the room has newer messages but not message %d, and an import can only append; "+
		"merge the files in the order of their ids, delete the room, and import the merged file", id)
}

// deletionOf returns how a user was deleted, or "". An import must not undo that.
func (h *historyImport) deletionOf(user string) (command.DeleteMode, error) {
	u, err := h.service.cfg.Store.User(h.cmd.Room.NS, user)
	if err != nil {
		return "", h.service.calls.StoreError(err)
	}
	if u == nil {
		return "", nil
	}
	return u.Deleted, nil
}

// nextFile begins the next file of the waiting message. After the last one it queues the message.
func (h *historyImport) nextFile() (err error) {
	m := h.waiting
	if len(m.fileIDs) == len(m.Files) {
		if h.waiting = nil; m.isSkipped {
			h.out.Skipped++
		} else {
			h.pending = append(h.pending, m)
		}
		return nil
	}
	f := m.Files[len(m.fileIDs)]
	info := command.FileInfo{ID: strings.ToLower(rand.Text()), Name: f.Name}
	if !(&ExportContent{Size: f.Size, SHA256: f.SHA256}).copyTo(&info.Content) {
		return errors.New("sha256 must have 64 hexadecimal digits")
	}
	if m.fileIDs, h.file.left = append(m.fileIDs, info.ID), f.Size; m.isSkipped {
		return nil
	}
	if err := h.service.checkImportOfFiles(); err != nil {
		return err
	}
	h.file.open, err = h.service.cfg.Archive.BeginImport(&command.AddFile{
		Room: h.cmd.Room, From: h.cmd.By, File: info, Imported: true,
	})
	return err
}

func (h *historyImport) addBytes(ctx context.Context, part []byte) (err error) {
	f := &h.file
	if f.left -= int64(len(part)); f.left < 0 {
		return errors.New("these bytes belong to no file, or are more than its size")
	}
	if f.open != nil {
		if _, err = f.open.Write(part); err == nil && f.left == 0 {
			err = f.open.Finish(ctx, h.service.calls.Write)
		}
	}
	if err != nil || f.left > 0 {
		return err
	}
	f.discard()
	return h.nextFile()
}

// flush commits the pending messages. It numbers them again if a user has written meanwhile.
func (h *historyImport) flush(ctx context.Context) error {
	pending := h.pending
	h.pending, h.bytes = nil, 0
	for try := 1; len(pending) > 0; try++ {
		cmd, retimed, newest := h.cmd, uint64(0), h.headTS
		for i, m := range pending {
			message, err := h.commandOf(m)
			if err != nil {
				return h.service.calls.StoreError(err)
			}
			if newest = max(newest, m.TS); m.TS < newest {
				retimed++
			}
			cmd.Messages = append(cmd.Messages, message)
			h.index.add(m.ID, cmd.Head+uint64(i)+1)
		}
		res, err := h.service.calls.Write(ctx, &cmd)
		h.cmd.Head, h.headTS = res.Seq, res.TS
		if err == nil {
			h.cmd.LastID = res.LastID()
			h.out.Added += uint64(len(pending))
			h.out.Retimed += retimed
		}
		if res.Outcome != command.Outdated || try == maxImportTries {
			return err
		}
		h.index.dropLast(len(pending))
	}
	return nil
}

// commandOf replaces the ids in a message by seqs. A reference to an unknown message is dropped.
func (h *historyImport) commandOf(m *pendingMessage) (command.HistoryMessage, error) {
	thread, threadErr := h.index.seqOf(m.Thread)
	replyTo, replyErr := h.index.seqOf(m.ReplyTo)
	from, role := command.Actor{User: m.User, Name: m.Name}, command.RoleMember
	if key, isKey := strings.CutPrefix(m.User, command.ServicePrefix); isKey {
		from.Name, role = cmp.Or(m.Name, key), ""
	}
	out := command.HistoryMessage{ID: uint64(m.ID), IsPinned: m.Pinned, Entry: command.ImportEntry{
		TS: m.TS, Type: m.Type, From: from, Role: role, ReplyTo: replyTo, Files: m.fileIDs,
		Tail: calls.TailOf(&envelope.Message{
			Data: m.Data, Thread: thread, ReplyTo: replyTo, Mentions: m.Mentions, Meta: m.Meta,
		}),
	}}
	for _, r := range m.Reactions {
		for _, user := range r.Users {
			out.Reactions = append(out.Reactions, command.ImportReaction{User: user, Emoji: r.Emoji})
		}
	}
	return out, cmp.Or(threadErr, replyErr)
}

func (h *historyImport) addMember(m *HistoryMember) error {
	if err := h.convertUser("user", &m.User); err != nil {
		return err
	}
	m.Role = cmp.Or(m.Role, command.RoleMember)
	switch room := h.cmd.Room.Room; {
	case m.Role == command.RoleOwner && h.head.Room.Managed:
		return errors.New("role: a managed room has no owner; use operator or member")
	case !topic.ValidRoom(room) && (m.Role != command.RoleMember || !topic.InDirect(room, m.User)):
		return errors.New("a direct room has only its two users, with the role member")
	case !topic.ValidRoom(room) && m.MutedUntil|m.BannedUntil != 0:
		return errors.New("a direct room has no bans or mutes; let the other user block this one with blocks.add")
	case len(h.members) == maxImportedMembers:
		return fmt.Errorf("a history has at most %d members", maxImportedMembers)
	}
	h.members[m.User] = *m
	return nil
}

// end adds the members and opens the room. So nobody sees a room whose file is incomplete.
func (h *historyImport) end(ctx context.Context) error {
	if err := h.flush(ctx); err != nil {
		return err
	}
	readers, err := h.readers()
	if err != nil {
		return h.service.calls.StoreError(err)
	}
	for cmd := h.cmd; !cmd.End; {
		n := min(len(readers), importLines)
		cmd.Members, readers, cmd.End = readers[:n], readers[n:], n == len(readers)
		if _, err := h.service.calls.Write(ctx, &cmd); err != nil {
			return err
		}
	}
	h.out.Done = true
	return h.service.cfg.Barrier(ctx)
}

// readers returns the present members, and the members and banned users of the file. A user who has left or was removed
// does not return, and neither does a ban or mute that was lifted.
func (h *historyImport) readers() (all []command.HistoryMember, err error) {
	if a, b, isDirect := topic.SplitDirect(h.cmd.Room.Room); isDirect {
		for _, user := range []string{a, b} {
			h.members[user] = HistoryMember{Role: command.RoleMember, Read: h.members[user].Read}
		}
	}
	present, err := h.service.cfg.Store.Members(h.cmd.Room, "", math.MaxInt)
	for _, m := range present {
		read, markErr := h.markOf(m.User)
		all, err = append(all, command.HistoryMember{User: m.User, Read: read}), cmp.Or(err, markErr)
		delete(h.members, m.User)
	}
	if err == nil && len(h.members) > 0 {
		err = h.index.load()
	}
	isClosed, roomErr := h.isClosedToNewMembers()
	for _, user := range slices.Sorted(maps.Keys(h.members)) {
		m := h.members[user]
		if now := h.service.cfg.Store.Now(); h.index.pardoned[user] || max(m.BannedUntil, m.MutedUntil) <= now {
			m.BannedUntil, m.MutedUntil = 0, 0
		} else if m.BannedUntil <= now {
			m.BannedUntil = 0
		}
		switch {
		case m.BannedUntil != 0:
			all = append(all, command.HistoryMember{User: user, Banned: m.BannedUntil, Muted: m.MutedUntil})
		case h.index.departed[user], h.members[user].BannedUntil != 0 && h.index.pardoned[user]:
		case isClosed:
			h.out.LeftOut = append(h.out.LeftOut, user)
		default:
			read, markErr := h.markOf(user)
			all = append(all, command.HistoryMember{User: user, Role: m.Role, Read: read, Muted: m.MutedUntil})
			err = cmp.Or(err, markErr)
		}
	}
	return all, cmp.Or(err, roomErr)
}

// markOf returns the seq up to which the file says that a member has read, or nil if it does not say. The mark stops
// before an unread message that was written in Madang, because the other system did not show that message.
func (h *historyImport) markOf(user string) (*uint64, error) {
	id := h.members[user].Read
	if id == nil {
		return nil, nil
	}
	if err := h.index.load(); err != nil {
		return nil, err
	}
	mark, err := h.service.cfg.Store.Mark(h.cmd.Room, user)
	return new(min(h.index.seqUpTo(*id), h.index.nextWritten(mark.Read, user)-1)), err
}
