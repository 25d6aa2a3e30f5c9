package transfer

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// An export is a file of JSON lines. The first line describes the content, then follow the records, grouped by kind.
// The last line has the number of lines; an export without it is incomplete.
//
//	{"madang":"room","version":1,"room":{"room","kind","name",..},"head","first","at"}
//	{"entry":{..}}      as delivered, in order, or a stub if it has expired; "collapse" is the collapse_key of a deleted user
//	{"state":{..}}      as delivered
//	{"reaction":{"seq","user","emoji"}}
//	{"member":{"user","role","since","joined_at","muted_until","banned_until","cleared"}}
//	{"thread_mark":{"user","thread","seq"}}
//	{"mark":{"user","seq","delivered"}}
//	{"end":{"lines":n,"lost_files":n}}
//
// export_files.go has the lines of files.
const exportVersion = 1

// Sizes of the reads of an export. Nothing is held open between two reads.
const (
	exportEntries = 256
	exportBytes   = 1 << 20
	exportRecords = 500
)

// ExportHead is the first line of an export.
type ExportHead struct {
	Madang    string      `json:"madang"` // room, user or namespace
	Version   int         `json:"version"`
	Room      *ExportRoom `json:"room,omitempty"`
	User      string      `json:"user,omitempty"`
	Namespace string      `json:"namespace,omitempty"`
	After     uint64      `json:"after,omitempty"` // the export has only the entries after this seq
	Head      uint64      `json:"head,omitempty"`  // seq of the newest exported entry
	First     uint64      `json:"first,omitempty"` // seq of the oldest
	At        int64       `json:"at,omitempty"`    // ms since the epoch
}

// ExportRoom has the settings of a room.
type ExportRoom struct {
	Room          string   `json:"room,omitempty"`
	Kind          string   `json:"kind"`
	Name          string   `json:"name,omitempty"`
	Guest         string   `json:"guest,omitempty"` // as set; absent = default of the kind
	Frozen        bool     `json:"frozen,omitempty"`
	SlowMode      int64    `json:"slow_mode,omitempty"`
	Pinned        []uint64 `json:"pinned,omitempty"`
	State         string   `json:"state,omitempty"`
	StateInterval int64    `json:"state_interval_ms,omitempty"`
	LiveInterval  int64    `json:"live_interval_ms,omitempty"`
	BeforeSend    string   `json:"before_send,omitempty"` // absent = as in the configuration of the nodes
	ByAdmin       bool     `json:"before_send_by_admin,omitempty"`
	Notify        string   `json:"notify,omitempty"`
	Owner         string   `json:"owner,omitempty"` // user who created it
	CreatedAt     int64    `json:"created_at,omitempty"`
	Managed       bool     `json:"managed,omitempty"`
	MaxLength     uint32   `json:"max_length,omitempty"`
	NoFiles       bool     `json:"no_files,omitempty"`
	HeldAt        int64    `json:"held_at,omitempty"` // when the room was put on hold, in ms since the epoch

	calls.RaidSettings

	Quiet      bool    `json:"quiet,omitempty"`
	Parent     string  `json:"parent,omitempty"`
	MentionAll *string `json:"mention_all,omitempty"` // as set; absent = by the size of the room

	HistoryFrom uint64 `json:"history_from,omitempty"` // members since this seq read nothing from before their joining

	Attributes map[string]json.RawMessage `json:"attributes,omitempty"`
}

// ExportMember is a user with a role, a mute or a ban in the room.
type ExportMember struct {
	User        string       `json:"user"`
	Role        storage.Role `json:"role,omitempty"` // absent for a user who is not a member
	Since       uint64       `json:"since,omitempty"`
	JoinedAt    int64        `json:"joined_at,omitempty"`
	MutedUntil  int64        `json:"muted_until,omitempty"`
	BannedUntil int64        `json:"banned_until,omitempty"`
	Cleared     uint64       `json:"cleared,omitempty"` // seq up to which the member has cleared the history
	Quiet       bool         `json:"quiet,omitempty"`   // the membership has begun after the entry since
}

// ExportAnnotation has the annotations of a message.
type ExportAnnotation struct {
	Seq         uint64                     `json:"seq"`
	Annotations map[string]json.RawMessage `json:"annotations"`
}

// ExportMark is the read mark of a member.
type ExportMark struct {
	Room      string `json:"room,omitempty"` // only in the export of a user
	User      string `json:"user,omitempty"` // only in the export of a room
	Seq       uint64 `json:"seq"`
	Delivered uint64 `json:"delivered,omitempty"`
}

// ExportReaction is a user's reaction to a message.
type ExportReaction struct {
	Seq   uint64 `json:"seq"`
	User  string `json:"user"`
	Emoji string `json:"emoji"`
}

// Export is an export that is ready to be written. Entries that a room gets while it is written are not included.
type Export struct {
	service      *Service
	w            io.Writer
	lines        int
	head         ExportHead
	run          func(ctx context.Context) error
	deletedUsers map[storage.UserKey]bool // see isDeleted
	reader       auth.Identity            // of a room
	lostFiles    int
	totals       map[string]int // for the last line of a namespace
}

// WriteTo writes the export. After an error the last line is missing.
func (e *Export) WriteTo(ctx context.Context, w io.Writer) error {
	e.w = w
	if err := e.line("", e.head); err != nil {
		return err
	}
	if err := e.run(ctx); err != nil {
		return err
	}
	end := map[string]int{"lines": e.lines + 1}
	maps.Copy(end, e.totals)
	if e.lostFiles > 0 {
		end["lost_files"] = e.lostFiles
	}
	return e.line("end", end)
}

func (e *Export) line(name string, v any) error {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if name != "" {
		b.WriteString(`{"` + name + `":`)
	}
	if err := enc.Encode(v); err != nil {
		return err
	}
	out := bytes.TrimSuffix(b.Bytes(), []byte("\n"))
	if name != "" {
		out = append(out, '}')
	}
	e.lines++
	_, err := e.w.Write(append(out, '\n'))
	return err
}

// collapseOf returns the member "collapse" for an entry of a deleted user. The collapse_key in the entry's JSON may be
// shared by several deleted users, so it does not show which messages replace each other.
func collapseOf(e *storage.Entry) []byte {
	if e.User != storage.DeletedUser || e.Collapse == "" {
		return nil
	}
	return problem.AppendString([]byte(`,"collapse":`), e.Collapse)
}

// raw writes a JSON value unchanged, followed by more members. It replaces line breaks by spaces, which is safe because
// JSON allows them only between tokens.
func (e *Export) raw(name string, form []byte, more ...byte) error {
	out := append(make([]byte, 0, len(form)+len(name)+8), `{"`+name+`":`...)
	out = append(out, form...)
	for i, c := range out {
		if c == '\n' || c == '\r' {
			out[i] = ' '
		}
	}
	e.lines++
	_, err := e.w.Write(append(append(out, more...), '}', '\n'))
	return err
}

// ExportRoom returns the export of a room with the entries after a seq, if the caller may have it.
func (s *Service) ExportRoom(id auth.Identity, name string, after uint64) (*Export, error) {
	room, err := s.calls.ExportableRoom(id, name)
	if err != nil {
		return nil, err
	}
	if after > room.Head.Seq {
		return nil, problem.New(problem.BadPayload,
			"after is %d, but the room ends at %d; use head from the first line of the last export.", after, room.Head.Seq)
	}
	return s.exportOf(id, room, after)
}

func (s *Service) exportOf(id auth.Identity, room *storage.Room, after uint64) (*Export, error) {
	owner := room.Owner
	if s.isDeleted(room.Key.NS, owner) {
		owner = ""
	}
	version, err := s.versionOf(room)
	if err != nil {
		return nil, s.calls.StoreError(err)
	}
	_, now := s.cfg.Store.Applied()
	e := &Export{service: s, head: ExportHead{
		Madang: "room", Version: version, Head: room.Head.Seq, At: now,
		After: after, First: room.Head.At(room.Head.Index(after + 1)),
		Room: &ExportRoom{
			Room: room.Key.Room, HeldAt: room.HeldAt,
			Kind: room.Kind.String(), Name: room.Name, Guest: room.Guest.String(), Frozen: room.Frozen, SlowMode: room.Slow,
			Pinned: s.calls.ReadablePins(room), State: room.StateBy.String(),
			StateInterval: room.StateMS, LiveInterval: room.LiveMS,
			BeforeSend: calls.BeforeSendName(room.BeforeSend), ByAdmin: room.BeforeSendByAdmin,
			Owner: owner, CreatedAt: room.Made,
			HistoryFrom: room.HistoryFrom, Attributes: calls.AttributesOf(room.Attributes),
			Notify: calls.NotifyName(room.Notify), Managed: room.IsManaged,
			MaxLength: room.MaxLength, NoFiles: room.NoFiles, RaidSettings: calls.RaidSettingsOf(room),
			Quiet: room.IsQuiet, Parent: room.Parent,
		},
	}}
	if room.MentionAll != command.MentionAllDefault {
		e.head.Room.MentionAll = new(room.MentionAll.String())
	}
	e.reader = id
	e.run = func(ctx context.Context) error { return e.room(ctx, room) }
	return e, nil
}

func (e *Export) room(ctx context.Context, room *storage.Room) error {
	s, k := e.service.cfg.Store, room.Key
	if err := e.avatar(ctx, k); err != nil {
		return err
	}
	isHeld := room.IsOnHold() && e.isComplete() // The export then has what waits for an erasure.
	for from := e.head.First; from <= room.Head.Seq; {
		es, err := e.viewOf(room).Page(from, room.Head.Seq, exportEntries, exportBytes)
		if err != nil {
			return err
		}
		now, err := s.Room(k)
		if err != nil {
			return err
		}
		if now == nil || now.MadePos != room.MadePos || now.Head.First > from || len(es) == 0 {
			return fmt.Errorf("entry %d of room %q was removed during the export", from, k.Room)
		}
		for _, x := range es {
			form, err := e.withThreadOfStub(room, x)
			if err == nil {
				form, err = e.filesOfEntry(ctx, k, form)
			}
			if err != nil {
				return err
			}
			if !isHeld {
				form = e.withoutDeleted(k.NS, form)
			}
			if err := e.raw("entry", form, collapseOf(x)...); err != nil {
				return err
			}
		}
		from = es[len(es)-1].Seq + 1
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if err := e.states(k, ""); err != nil {
		return err
	}
	if err := e.reactions(room, "", storage.SeqRange{To: room.Head.Seq}); err != nil {
		return err
	}
	if err := e.annotations(room); err != nil {
		return err
	}
	return e.people(room)
}

// annotations writes the annotations of the messages that the export shows, unless they are for a later edit.
func (e *Export) annotations(room *storage.Room) error {
	return eachRecord(func(after storage.Fold) ([]storage.Fold, error) {
		return e.service.cfg.Store.Annotated(room.Key, after.Seq, exportRecords)
	}, func(f storage.Fold) error {
		if f.Version() > room.Head.Seq || e.viewOf(room).Message(f.Seq) == nil {
			return nil
		}
		return e.raw("annotation", fmt.Appendf(nil, `{"seq":%d,"annotations":%s}`, f.Seq, f.Annotations))
	})
}

// eachRecord calls f for all records of a list. read returns the page after a record, and gets the zero value first.
func eachRecord[T any](read func(after T) ([]T, error), f func(T) error) error {
	for after, n := *new(T), exportRecords; n == exportRecords; {
		page, err := read(after)
		if err != nil {
			return err
		}
		for _, after = range page {
			if err := f(after); err != nil {
				return err
			}
		}
		n = len(page)
	}
	return nil
}

// states writes the state keys of a room that a user has set; "" = any user.
func (e *Export) states(k storage.RoomKey, user string) error {
	return eachRecord(func(after storage.StateValue) (page []storage.StateValue, err error) {
		err = e.service.cfg.Store.States(k, after.Key, false, func(v storage.StateValue) bool {
			page = append(page, v)
			return len(page) < exportRecords
		})
		return page, err
	}, func(v storage.StateValue) error {
		if user != "" && !v.ChangedBy(user) {
			return nil
		}
		return e.raw("state", v.JSON)
	})
}

// reactions writes the reactions of a user in a range of a room; "" = of any user. It leaves out those to expired messages.
func (e *Export) reactions(room *storage.Room, user string, seqs storage.SeqRange) error {
	s, checked, isHidden := e.service.cfg.Store, uint64(0), false
	return eachRecord(func(after storage.UserReaction) ([]storage.UserReaction, error) {
		after.Seq = max(after.Seq, seqs.From)
		page, err := s.Reactions(room.Key, after, exportRecords)
		return slices.DeleteFunc(page, func(r storage.UserReaction) bool { return r.Seq > seqs.To }), err
	}, func(r storage.UserReaction) error {
		if r.Seq > room.Head.Seq || (user != "" && r.User != user) {
			return nil
		}
		if r.Seq != checked {
			checked, isHidden = r.Seq, e.viewOf(room).HidesChangesOf(r.Seq)
		}
		switch {
		case isHidden:
			return nil
		case user != "":
			return e.line("reaction", map[string]any{"room": room.Key.Room, "seq": r.Seq, "emoji": r.Emoji})
		}
		return e.line("reaction", ExportReaction(r))
	})
}

func (e *Export) people(room *storage.Room) error {
	s, k := e.service.cfg.Store, room.Key
	if err := eachRecord(func(after storage.RoomMember) ([]storage.RoomMember, error) {
		return s.RoomUsers(k, after.User, exportRecords)
	}, func(m storage.RoomMember) error {
		if e.isDeleted(k.NS, m.User) {
			return nil // a ban or a mute of a user who cannot return
		}
		// The entry of a member who joined meanwhile is not in the export.
		since := min(m.Since, e.head.Head)
		if hidden, _ := e.hidesMarks(m.User); hidden { // clearing the history also marks it as read
			m.Cleared = 0
		}
		return e.line("member", ExportMember{
			User: m.User, Role: m.Role, Since: since, JoinedAt: m.At, MutedUntil: m.Muted, BannedUntil: m.Banned,
			Cleared: min(m.Cleared, e.head.Head), Quiet: m.IsQuiet,
		})
	}); err != nil {
		return err
	}
	return eachRecord(func(after storage.RoomMember) ([]storage.RoomMember, error) {
		return s.Members(k, after.User, exportRecords)
	}, func(m storage.RoomMember) error {
		mark, err := e.service.calls.MarkFor(e.reader, room, m.User)
		if err != nil || e.isDeleted(k.NS, m.User) {
			return err
		}
		if hidden, err := e.hidesMarks(m.User); hidden {
			return err
		}
		if err := e.threadMarks(k, m.User, ExportThreadMark{User: m.User}); err != nil {
			return err
		}
		return e.line("mark", ExportMark{User: m.User, Seq: min(mark.Read, e.head.Head), Delivered: min(mark.Delivered, e.head.Head)})
	})
}

// ExportUser exports the data of a user, as docs/features/privacy.md says. The user, admins and API keys may call it.
func (s *Service) ExportUser(id auth.Identity, user string) (*Export, error) {
	if err := guest.Refuse(id, "export users"); err != nil {
		return nil, err
	}
	if !topic.IsSender(user) {
		return nil, calls.InvalidUserName(user)
	}
	if err := s.mayExportUser(id, user); err != nil {
		return nil, err
	}
	_, now := s.cfg.Store.Applied()
	e := &Export{service: s, head: ExportHead{Madang: "user", Version: exportVersion, User: user, At: now}}
	e.run = func(ctx context.Context) error { return e.user(ctx, id.Namespace, user, id.User) }
	return e, nil
}

// isComplete reports whether the export of a room includes what its members cannot read: superseded text and hidden
// marks. Admins, auditors and service keys get both, because a room that moves to another cluster must lose nothing.
func (e *Export) isComplete() bool { return e.reader.Admin || e.reader.Auditor || e.reader.Service }

func (e *Export) viewOf(room *storage.Room) storage.View {
	view := e.service.cfg.Store.ViewOf(room)
	if e.isComplete() {
		return view.Record()
	}
	return view
}

// hidesMarks reports whether the export of a room leaves out how far a user has read.
func (e *Export) hidesMarks(user string) (bool, error) {
	if e.isComplete() {
		return false, nil
	}
	return e.service.calls.IsHiddenFrom(e.reader, user, command.HideReceipts)
}

// mayExportUser checks who may export the data of a user. The export has direct messages, so a service key needs the
// scope read beside users.
func (s *Service) mayExportUser(id auth.Identity, user string) error {
	switch {
	case user != id.User && !id.Admin && !id.Service:
		return problem.New(problem.Forbidden, "Only the user, admins and service keys may export the data of a user.")
	case rpc.LacksScope(id, auth.ScopeRead):
		return problem.New(problem.Forbidden, "The export has the user's messages, so a service key needs the scope read beside users.")
	}
	return s.calls.ProtectConfigured(id, id.Namespace, user)
}
