package calls

import (
	"context"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Page sizes of Members and Audit.
const (
	defaultMembers = 100
	maxMembers     = 1000
)

// MembersInput are the params of Members.
type MembersInput struct {
	Room  string `json:"room" doc:"id of the room"`
	Query string `json:"q,omitempty" doc:"part of an id or a name, ignoring case and accents; in a large room a page can be empty although more follow"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"members per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// ListedMember is a member of a room. Only owners, operators and admins see when a mute ends. Read and Delivered are
// for callers who get the receipts of the room; see ReadsReceipts. A member can hide them.
type ListedMember struct {
	User string `json:"user"`
	Display
	Role       storage.Role `json:"role"`
	Since      uint64       `json:"since"`     // seq of the entry with which the membership began
	JoinedAt   int64        `json:"joined_at"` // ms since the epoch
	MutedUntil int64        `json:"muted_until,omitempty"`
	Read       *uint64      `json:"read,omitempty"`      // seq up to which the member has read
	Delivered  *uint64      `json:"delivered,omitempty"` // seq up to which a device of the member has received the room
}

// MembersPage is a page of a room's members, in byte order of their names.
type MembersPage struct {
	Members []ListedMember `json:"members"`
	Total   uint64         `json:"total"`
	Next    string         `json:"next,omitempty"` // the "after" of the next page, if there is one
	More    bool           `json:"more"`
}

// Members returns the members of a room that the caller may read. Guests may not list them.
func (c *Calls) Members(_ context.Context, id auth.Identity, in MembersInput) (MembersPage, error) {
	if err := guest.Refuse(id, "list members"); err != nil {
		return MembersPage{}, err
	}
	limit, err := rpc.PageLimit(in.Limit, defaultMembers, maxMembers)
	if err != nil {
		return MembersPage{}, err
	}
	if id.Visitor { // A search or a page would reveal logins, and a conversation has few members.
		if in.Query != "" || in.After != "" {
			return MembersPage{}, access.RefuseVisitor(id, "search members")
		}
		limit = maxMembers
	}
	room, role, err := c.Readable(id, in.Room)
	if err != nil {
		return MembersPage{}, err
	}
	list, next, err := c.findMembers(room.Key, &in, limit)
	if err != nil {
		return MembersPage{}, err
	}
	marks, err := c.Visibility().ReadsReceipts(id, room)
	if err != nil {
		return MembersPage{}, c.StoreError(err)
	}
	page := MembersPage{Members: make([]ListedMember, 0, len(list)), Total: room.Members}
	now := c.cfg.Store.Now()
	for _, m := range list {
		l := ListedMember{User: m.User, Role: m.Role, Since: m.Since, JoinedAt: m.At}
		if m.Muted > now && moderates(id, role) {
			l.MutedUntil = m.Muted
		}
		if l.Display, err = c.DisplayOf(id.Namespace, m.User); err != nil {
			return MembersPage{}, c.StoreError(err)
		}
		hidden, err := c.IsHiddenFrom(id, m.User, command.HideReceipts)
		if err != nil {
			return MembersPage{}, err
		}
		if marks && !hidden {
			mark, err := c.MarkFor(id, room, m.User)
			if err != nil {
				return MembersPage{}, c.StoreError(err)
			}
			l.Read, l.Delivered = &mark.Read, &mark.Delivered
		}
		page.Members = append(page.Members, l)
	}
	page.Members = page.Members[:rpc.CountFitting(page.Members, in.Bytes())]
	if n := len(page.Members); n < len(list) {
		next = list[n-1].User
	}
	if !id.Visitor {
		page.More, page.Next = next != "", next
	}
	return page, nil
}

// MarkFor returns a member's mark as the caller may see it. Delivered shows when a device was online, so it equals Read
// until the member has accepted the room.
func (c *Calls) MarkFor(id auth.Identity, room *storage.Room, user string) (storage.Mark, error) {
	mark, err := c.cfg.Store.Mark(room.Key, user)
	if err != nil || id.User == user || id.Admin || id.Auditor || id.Service {
		return mark, err
	}
	accepted, err := c.cfg.Store.HasAccepted(room, user)
	if !accepted {
		mark.Delivered = mark.Read
	}
	return mark, err
}

// findMembers returns the members of one page, and where the next page begins; "" = this is the last page.
func (c *Calls) findMembers(k storage.RoomKey, in *MembersInput, limit int) (list []storage.RoomMember, next string, err error) {
	if !text.Fits(in.Query, MaxUserName) || !utf8.ValidString(in.Query) {
		return nil, "", problem.New(problem.BadPayload, "q must be UTF-8 of at most %d characters.", MaxUserName)
	}
	if in.Query != "" {
		list, next, err = c.cfg.Store.FindMembers(k, in.Query, in.After, limit)
	} else if list, err = c.cfg.Store.Members(k, in.After, limit+1); len(list) > limit {
		list, next = list[:limit], list[limit-1].User
	}
	if err != nil {
		return nil, "", c.StoreError(err)
	}
	return list, next, nil
}

// moderates reports whether the caller may moderate the room.
func moderates(id auth.Identity, role storage.Role) bool {
	return id.Admin || role == command.RoleOwner || role == command.RoleOperator
}

// AuditInput are the params of Audit.
type AuditInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Limit  int    `json:"limit,omitempty" minimum:"0" doc:"actions per page, 100 by default, at most 1000"`
	Before uint64 `json:"before,omitempty" doc:"next of the previous page"`
}

// Audited is one moderation action in a room.
type Audited struct {
	TS      int64        `json:"ts"` // ms since the epoch
	Seq     uint64       `json:"seq"`
	By      string       `json:"by"`
	Act     string       `json:"act"` // freeze, mute, delete and so on
	User    string       `json:"user,omitempty"`
	Reason  string       `json:"reason,omitempty"`
	Until   int64        `json:"until,omitempty"` // ms since the epoch; absent = no end
	Seconds int64        `json:"seconds,omitempty"`
	Role    storage.Role `json:"role,omitempty"`
	Target  uint64       `json:"target,omitempty"`
	Action  string       `json:"action,omitempty" enum:"dismiss,delete,mute,ban" doc:"with the act resolve: the decision about the reported message"`

	DeleteMessages int64 `json:"delete_messages,omitempty" doc:"the action has deleted messages of this many seconds"`
	Level          int64 `json:"level,omitempty" doc:"with the act min_level: the lowest user level that may write"`
}

// AuditPage is a page of a room's audit log, newest first.
type AuditPage struct {
	Acts []Audited `json:"acts"`
	Next uint64    `json:"next,omitempty"` // the "before" of the next page, if there is one
	More bool      `json:"more"`
}

// Audit returns the moderation actions of a room. Owners, operators, admins and auditors may read them. Admins and
// auditors may do so also after the room was deleted.
// The resolution of a report is left out for moderators who may not see the report, such as the writer.
func (c *Calls) Audit(_ context.Context, id auth.Identity, in AuditInput) (AuditPage, error) {
	limit, err := rpc.PageLimit(in.Limit, defaultMembers, maxMembers)
	if err != nil {
		return AuditPage{}, err
	}
	k, err := roomKey(id, in.Room)
	if err != nil {
		return AuditPage{}, err
	}
	var since, visibleFrom uint64
	if !id.Admin && !id.Auditor {
		room, role, err := c.Readable(id, in.Room)
		if err != nil {
			return AuditPage{}, err
		}
		if !moderates(id, role) {
			return AuditPage{}, problem.New(problem.Forbidden, "Only owners and operators of the room, admins and auditors may read its audit log.")
		}
		since = room.MadePos // older actions belong to a deleted room of the same name
		visibleFrom = room.VisibleFrom
	}
	list, err := c.auditRecords(k, in.Before, limit+1, func(r *storage.AuditRecord) bool {
		isOutside := !id.Admin && !id.Auditor && (r.Seq == 0 || r.Target < visibleFrom)
		return r.Act == storage.AuditResolve && (r.User == id.User || isOutside)
	})
	if err != nil {
		return AuditPage{}, c.StoreError(err)
	}
	page := AuditPage{Acts: make([]Audited, 0, len(list))}
	for i, r := range list {
		if r.Pos <= since || r.Seq < visibleFrom {
			break
		}
		if i == limit {
			page.More, page.Next = true, list[i-1].Pos
			break
		}
		a := Audited{
			TS: r.At, Seq: r.Seq, By: r.By, Act: r.Act, User: r.User, Reason: r.Reason, Until: endOf(r.Until), Seconds: r.Seconds,
			Role: r.Role, Target: r.Target, Action: r.Action, DeleteMessages: r.DeleteSeconds, Level: r.Level,
		}
		if isOfHold := r.Act == storage.AuditHold || r.Act == storage.AuditRelease; isOfHold && !id.Admin && !id.Auditor {
			a.By, a.Reason = "", "" // The room's owner may be the subject of the case.
		}
		page.Acts = append(page.Acts, a)
	}
	return page, nil
}

// auditRecords returns at most limit audit records that are not hidden. It reads past hidden ones, since a short page
// would reveal them.
func (c *Calls) auditRecords(k storage.RoomKey, before uint64, limit int, isHidden func(*storage.AuditRecord) bool) (out []storage.AuditRecord, _ error) {
	for len(out) < limit {
		list, err := c.cfg.Store.Audit(k, before, limit-len(out))
		if err != nil || len(list) == 0 {
			return out, err
		}
		for i := range list {
			if !isHidden(&list[i]) {
				out = append(out, list[i])
			}
		}
		before = list[len(list)-1].Pos
	}
	return out, nil
}
