package transfer

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// importLine is a line of an exported room after the first.
type importLine struct {
	Entry    json.RawMessage `json:"entry"`
	Collapse string          `json:"collapse"` // set for an entry of a deleted user
	State    json.RawMessage `json:"state"`
	Reaction *ExportReaction `json:"reaction"`
	Member   *ExportMember   `json:"member"`
	Mark     *ExportMark     `json:"mark"`
	End      json.RawMessage `json:"end"`

	ThreadMark *ExportThreadMark `json:"thread_mark"`
	Annotation *ExportAnnotation `json:"annotation"`
}

// parseImportHead parses the first line.
func parseImportHead(b []byte, guests command.GuestAccess) (*command.ImportRoom, error) {
	var h ExportHead
	if err := strictLine(b, &h); err != nil {
		return nil, err
	}
	if h.Madang == "namespace" {
		return nil, errors.New("it is the export of a whole namespace; cut out each room, and import that")
	}
	if h.Madang != "room" || h.Version != exportVersion && h.Version != exportWithFiles {
		return nil, fmt.Errorf(`it is no export of a room of version %d or %d: the first line is {"madang":"room","version":%d,"room":{"kind":"private"}}`,
			exportVersion, exportWithFiles, exportVersion)
	}
	return parseImportRoom(cmp.Or(h.Room, &ExportRoom{}), guests)
}

// parseImportRoom gives guests to a public room that is not managed and names no guest access.
func parseImportRoom(r *ExportRoom, guests command.GuestAccess) (*command.ImportRoom, error) {
	out := &command.ImportRoom{
		Kind: command.Private, Name: r.Name, Frozen: r.Frozen, Slow: r.SlowMode, Pinned: r.Pinned, StateMS: r.StateInterval,
		LiveMS: r.LiveInterval, Made: r.CreatedAt, Owner: r.Owner, HistoryFrom: r.HistoryFrom, IsManaged: r.Managed,
		MaxLength: r.MaxLength, NoFiles: r.NoFiles, MinLevel: r.MinLevel, NoRepeats: r.NoRepeats,
		BeforeSendByAdmin: r.ByAdmin, HeldAt: r.HeldAt, IsQuiet: r.Quiet, Parent: r.Parent,
	}
	if who, err := calls.ReadMentionAll(r.MentionAll); err != nil {
		return nil, errors.New(rpc.ProblemFrom(err).Sentence())
	} else if who != nil {
		out.MentionAll = *who
	}
	if calls.CheckMinLevel("min_level", r.MinLevel) != nil {
		return nil, errors.New("room: min_level is out of range")
	}
	ok := true
	if r.Kind != "" {
		out.Kind, ok = command.ParseRoomKind(r.Kind)
	}
	if ok && r.Guest != "" {
		out.Guest, ok = command.ParseGuestAccess(r.Guest)
	} else if out.Kind == command.Public && !r.Managed {
		out.Guest = guests
	}
	if ok && r.State != "" {
		out.StateBy, ok = command.ParseStateBy(r.State)
	}
	if ok && r.BeforeSend != "" {
		out.BeforeSend, ok = command.ParseBeforeSend(r.BeforeSend)
	}
	if !ok {
		return nil, errors.New("room: kind must be public, private or direct, guest none, read or write, state members or operators, " +
			"before_send off, open or closed")
	}
	if min(r.StateInterval, r.LiveInterval, r.SlowMode) < 0 ||
		max(r.StateInterval, r.LiveInterval) > calls.MaxInterval || r.SlowMode > calls.MaxSeconds {
		return nil, errors.New("room: an interval is out of range")
	}
	if r.Owner != "" && !topic.IsSender(r.Owner) {
		return nil, errors.New("room: owner is not a valid user name")
	}
	if p := cmp.Or(calls.CheckTime("created_at", r.CreatedAt), calls.CheckTime("held_at", r.HeldAt)); p != nil {
		return nil, errors.New("room: " + p.Detail)
	}
	if err := calls.CheckRoomName(r.Name); err != nil {
		return nil, errors.New(rpc.ProblemFrom(err).Sentence())
	}
	if out.Notify, ok = command.ParseNotify(r.Notify); !ok && r.Notify != "" {
		return nil, errors.New("room: notify must be all, mentions or none")
	}
	var err error
	if out.Attributes, err = calls.ReadAttributes(r.Attributes, nil); err != nil {
		return nil, errors.New(rpc.ProblemFrom(err).Sentence())
	}
	return out, nil
}

// announcesFiles reports whether a valid first line has the version of an export with files.
func announcesFiles(b []byte) bool {
	var h ExportHead
	return strictLine(b, &h) == nil && h.Version == exportWithFiles
}

// strictLine decodes a line of JSON and refuses unknown keys.
func strictLine(b []byte, into any) error {
	if !utf8.Valid(b) {
		return errors.New("it is not UTF-8; save the file as UTF-8")
	}
	return rpc.ReadObject(b, into)
}

// parseImportLine parses a line after the first. The result does not alias b. lines is the number of lines in the file,
// if this is the last line and has it; else 0.
func parseImportLine(b []byte) (l command.ImportLine, lines uint64, err error) {
	var in importLine
	if err := strictLine(text.WholeJSON(b), &in); err != nil {
		return l, 0, err
	}
	given := 0
	for _, is := range []bool{
		in.Entry != nil, in.State != nil, in.Reaction != nil, in.Annotation != nil, in.Member != nil, in.Mark != nil,
		in.ThreadMark != nil, in.End != nil,
	} {
		if is {
			given++
		}
	}
	if len(in.Collapse) > maxCollapse {
		return l, 0, fmt.Errorf("collapse has more than %d bytes", maxCollapse)
	}
	if given != 1 || in.Collapse != "" && in.Entry == nil {
		return l, 0, errors.New(
			"a line must have exactly one of entry, state, reaction, annotation, member, mark, thread_mark and end")
	}
	switch {
	case in.Entry != nil:
		if l.Entry, err = parseImportEntry(in.Entry); err == nil && l.Entry.From.User == storage.DeletedUser {
			l.Entry.Collapse = in.Collapse
		}
	case in.State != nil:
		l.State, err = parseImportState(in.State)
	case in.Reaction != nil:
		r := in.Reaction
		if !topic.IsSender(r.User) || r.Emoji == "" || len(r.Emoji) > envelope.MaxEmoji {
			return l, 0, errors.New("reaction: seq, user and emoji are needed")
		}
		l.Reaction = &command.ImportReaction{Seq: r.Seq, User: r.User, Emoji: r.Emoji}
	case in.Annotation != nil:
		l.Annotation = &command.ImportAnnotation{Seq: in.Annotation.Seq}
		if l.Annotation.Data, err = calls.ReadAnnotations(in.Annotation.Annotations); err != nil {
			return l, 0, errors.New(rpc.ProblemFrom(err).Sentence())
		}
	case in.Member != nil:
		m := in.Member
		if !topic.IsSender(m.User) {
			return l, 0, fmt.Errorf("member: %.40q is not a valid user name", m.User)
		}
		for name, t := range map[string]int64{"joined_at": m.JoinedAt, "muted_until": m.MutedUntil, "banned_until": m.BannedUntil} {
			if p := calls.CheckTime(name, t); p != nil {
				return l, 0, errors.New("member: " + p.Detail)
			}
		}
		l.Member = &command.ImportMember{User: m.User, Member: command.Member{
			Role: m.Role, Since: m.Since, At: m.JoinedAt, Muted: m.MutedUntil, Banned: m.BannedUntil, Cleared: m.Cleared,
			IsQuiet: m.Quiet && m.Role != "",
		}}
	case in.ThreadMark != nil:
		m := in.ThreadMark
		if !topic.IsSender(m.User) {
			return l, 0, fmt.Errorf("thread_mark: %.40q is not a valid user name", m.User)
		}
		l.ThreadMark = &command.ImportThreadMark{User: m.User, Thread: m.Thread, Seq: m.Seq}
	case in.Mark != nil:
		if !topic.IsSender(in.Mark.User) {
			return l, 0, fmt.Errorf("mark: %.40q is not a valid user name", in.Mark.User)
		}
		l.Mark = &command.ImportMark{User: in.Mark.User, Read: in.Mark.Seq, Delivered: in.Mark.Delivered}
	default:
		l.End = true
		lines, err = parseImportEnd(in.End)
	}
	storage.NormalizeImport(&l)
	return l, lines, err
}

// parseImportEnd returns the number of lines in the file, or 0 if the last line does not have it.
func parseImportEnd(b []byte) (lines uint64, err error) {
	if b[0] != '{' {
		return 0, nil
	}
	var end struct {
		Lines *uint64 `json:"lines"`
	}
	switch err := json.Unmarshal(b, &end); {
	case err != nil:
		return 0, fmt.Errorf("end: %s", rpc.JSONFault(err))
	case end.Lines == nil:
		return 0, nil
	case *end.Lines == 0:
		return 0, errors.New("end: lines must be at least 1")
	}
	return *end.Lines, nil
}

// field is a member of a JSON object, with its raw value.
type field struct {
	name  string
	value json.RawMessage
}

// fieldsOf returns the members of an object in order. It refuses duplicate members. object must be valid JSON.
func fieldsOf(object []byte) (out []field, err error) {
	members := gjson.ParseBytes(object)
	if !members.IsObject() {
		return nil, rpc.ErrNoObject
	}
	for key, value := range members.ForEach {
		f := field{key.Str, json.RawMessage(value.Raw)}
		for _, o := range out {
			if o.name == f.name {
				return nil, fmt.Errorf("%.40q occurs twice", f.name)
			}
		}
		if out = append(out, f); len(out) > maxFields {
			return nil, fmt.Errorf("it has more than %d fields", maxFields)
		}
	}
	return out, nil
}

const (
	maxFields   = 64  // of an entry
	maxCollapse = 256 // bytes
)

// parseImportEntry splits a delivered entry into its fields. It puts the content of a message (encoding and data) at
// the end, where readers of the log expect it.
func parseImportEntry(b []byte) (*command.ImportEntry, error) {
	fields, err := fieldsOf(b)
	if err != nil {
		return nil, fmt.Errorf("entry: %w", err)
	}
	e := &command.ImportEntry{Type: envelope.TypeText}
	var from struct {
		User    string       `json:"user"`
		Name    string       `json:"name"`
		Role    storage.Role `json:"role"`
		Level   *int64       `json:"level"`
		Device  string       `json:"device"`
		Avatar  string       `json:"avatar"`
		Deleted bool         `json:"deleted"` // the name then stands for all deleted users
	}
	var flag, tail, encoding, data, deleted []byte
	var mentions json.RawMessage
	for _, f := range fields {
		as := func(into any) error { return json.Unmarshal(f.value, into) }
		put := append(append([]byte{','}, problem.AppendString(nil, f.name)...), ':')
		put = append(put, f.value...)
		switch f.name {
		case "room":
			continue
		case "seq":
			err = as(&e.Seq)
			continue
		case "n":
			err = as(&e.N)
			continue
		case "ts":
			err = as(&e.TS)
			continue
		case "type":
			err = as(&e.Type)
			continue
		case "from":
			err = rpc.ReadObject(f.value, &from)
			if len(from.Avatar) <= storage.MaxAvatarBytes {
				e.Avatar = from.Avatar
			}
			continue
		case "target":
			err = as(&e.Target)
		case "reply_to":
			err = as(&e.ReplyTo)
		case "ttl":
			err = as(&e.TTL)
		case "collapse_key":
			err = as(&e.Collapse)
		case "mentions":
			mentions = f.value
		case "files": // the log writes their objects from its records
			if e.Files, err = listedIDs(f.value); err == nil {
				continue
			}
		case "encoding":
			encoding = put
			continue
		case "data":
			data = put
			continue
		case "deleted":
			err = as(&e.Erased)
			deleted = put
			continue
		case "open", "silent": // Apply looks for them at the start
			if string(f.value) != "true" {
				continue
			}
			if flag != nil {
				return nil, errors.New("entry: a stream cannot be silent; remove open or silent")
			}
			flag = put
			continue
		case "end":
			err = as(new(string))
		case "cid", "thread", "if_ver", "meta":
		default:
			return nil, fmt.Errorf("entry: unknown field %.40q", f.name)
		}
		if err != nil {
			return nil, fmt.Errorf("entry: %s: %s", f.name, rpc.JSONFault(err))
		}
		tail = append(tail, put...)
	}
	if err != nil {
		return nil, fmt.Errorf("entry: %s", rpc.JSONFault(err))
	}
	switch {
	case data == nil:
		return nil, errors.New("entry: data is missing")
	case e.TS <= 0 || e.TTL < 0:
		return nil, errors.New("entry: ts, in ms since the epoch, is missing, or ttl below 0")
	case calls.CheckTime("ts", e.TS) != nil:
		return nil, errors.New("entry: " + calls.CheckTime("ts", e.TS).Detail)
	case !topic.ValidType(e.Type):
		return nil, fmt.Errorf("entry: %.40q is not a valid type", e.Type)
	case from.User != "" && !topic.IsSender(from.User) && from.User != storage.DeletedUser, from.User == "" && e.Type != storage.TypeSystem:
		return nil, fmt.Errorf("entry: %.40q is not a valid user name", from.User)
	case from.Deleted && from.User != storage.DeletedUser:
		return nil, fmt.Errorf("entry: from: deleted belongs to the user %q only; %.40q has another name", storage.DeletedUser, from.User)
	case !validRole(from.Role) || !topic.ValidClientID(from.Device) || len(e.Collapse) > maxCollapse || !validMentions(mentions):
		return nil, errors.New("entry: the role, the device, the mentions or the collapse_key is invalid")
	}
	if from.User == "" {
		from.User, from.Name, from.Role, from.Level, from.Device = storage.SystemUser, "", "", nil, ""
	}
	e.From, e.Role, e.Device = command.Actor{User: from.User, Name: from.Name, Level: from.Level}, from.Role, from.Device
	if e.Type == storage.TypeReaction && from.User != storage.DeletedUser { // reactions are removed with their user
		var r struct {
			Emoji string `json:"emoji"`
			On    *bool  `json:"on"`
		}
		value := data[len(`,"data":`):]
		if json.Unmarshal(value, &r) == nil && len(r.Emoji) <= envelope.MaxEmoji {
			e.Emoji, e.Off = r.Emoji, r.On != nil && !*r.On
		}
	}
	e.Tail = slices.Concat(flag, tail, encoding, data, deleted)
	if !e.Erased && deleted != nil {
		return nil, errors.New("entry: deleted must be true or absent")
	}
	return e, nil
}

func validRole(r storage.Role) bool {
	switch r {
	case "", command.RoleOwner, command.RoleOperator, command.RoleMember, command.RoleGuest:
		return true
	}
	return false
}

func validMentions(b json.RawMessage) bool {
	var users []string
	return b == nil || json.Unmarshal(b, &users) == nil && len(users) <= envelope.MaxMentions
}

// parseImportState splits a delivered state value into its fields.
func parseImportState(b []byte) (*command.ImportState, error) {
	fields, err := fieldsOf(b)
	if err != nil {
		return nil, fmt.Errorf("state: %w", err)
	}
	c := &command.ImportState{}
	for _, f := range fields {
		switch f.name {
		case "room":
			continue
		case "key":
			err = json.Unmarshal(f.value, &c.Key)
		case "ver":
			err = json.Unmarshal(f.value, &c.Ver)
		case "seq", "ts", "from", "encoding", "data":
		default:
			err = fmt.Errorf("unknown field %.40q", f.name)
		}
		if err != nil {
			return nil, fmt.Errorf("state: %s", strings.TrimPrefix(err.Error(), "json: "))
		}
		c.Tail = append(append(c.Tail, ','), problem.AppendString(nil, f.name)...)
		c.Tail = append(append(c.Tail, ':'), f.value...)
	}
	if !topic.ValidType(c.Key) || c.Ver == 0 {
		return nil, errors.New("state: key and ver are needed")
	}
	c.Tail = append(c.Tail, '}')
	return c, nil
}
