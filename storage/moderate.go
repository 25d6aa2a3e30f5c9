package storage

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// MaxPinned is the maximum number of pinned messages of a room.
const MaxPinned = 50

// maxSeconds keeps the end of a mute or ban below Forever.
const maxSeconds = 1 << 42

// rule defines who may do an act, and what the act does. do returns nil if the act appends no entry. Its Result is then
// that of the command; the zero value means that nothing has changed.
type rule struct {
	event string // event in the system entry
	least rank
	user  bool // the act affects a user
	do    func(t *tx, d *draft, c *command.Moderate, m command.Member) (*actResult, command.Result)
}

// actResult is the result of an act, for the system entry and the audit log.
type actResult struct {
	extra   []byte // JSON members of the entry's data, each with a leading comma
	until   int64
	seconds int64
	after   func(e *Entry) (outbox uint64) // changes that need the entry's seq
}

// rank orders the roles of users in a room.
type rank int

const (
	rankNone rank = iota
	rankMember
	rankOperator
	rankOwner
	rankAdmin
)

// usersFrom names the users with at least a rank.
var usersFrom = [...]string{rankMember: "members", rankOperator: "owners and operators", rankOwner: "owners"}

func rankOf(r Role) rank {
	switch r {
	case command.RoleOwner:
		return rankOwner
	case command.RoleOperator:
		return rankOperator
	case command.RoleMember:
		return rankMember
	}
	return rankNone
}

func (t *tx) rank(d *draft, by command.Actor) rank {
	switch {
	case by.Admin:
		return rankAdmin
	case by.Guest:
		return rankNone
	case d.governsAsService(by):
		return rankOperator
	}
	return rankOf(t.member(d, by.User).Role)
}

var acts = map[command.Act]rule{
	command.ActFreeze:   {event: "frozen", least: rankOperator, do: setFrozen(true)},
	command.ActUnfreeze: {event: "unfrozen", least: rankOperator, do: setFrozen(false)},
	command.ActSlow:     {event: "slow", least: rankOperator, do: (*tx).setSlowMode},
	command.ActMute:     {event: "muted", least: rankOperator, user: true, do: (*tx).mute},
	command.ActUnmute:   {event: "unmuted", least: rankOperator, user: true, do: (*tx).unmute},
	command.ActBan:      {event: "banned", least: rankOperator, user: true, do: (*tx).ban},
	command.ActUnban:    {event: "unbanned", least: rankOperator, user: true, do: (*tx).unban},
	command.ActKick:     {event: "removed", least: rankOperator, user: true, do: (*tx).kick},
	command.ActPin:      {event: "pinned", least: rankOperator, do: (*tx).pin},
	command.ActUnpin:    {event: "unpinned", least: rankOperator, do: (*tx).unpin},
	command.ActAnnounce: {event: "announced", least: rankOperator, do: (*tx).announce},
	command.ActRole:     {event: "role", least: rankOwner, user: true, do: (*tx).setRole},
	command.ActInvite:   {event: "invited", least: rankOperator, user: true, do: (*tx).invite},

	command.ActMinLevel:     {event: "min_level", least: rankOperator, do: (*tx).setMinLevel},
	command.ActNoRepeats:    {event: "no_repeats", least: rankOperator, do: (*tx).setNoRepeats},
	command.ActAllowRepeats: {event: "no_repeats", least: rankOperator, do: (*tx).setNoRepeats},
	command.ActClear:        {event: "cleared", least: rankOperator, do: (*tx).clearMessages},
}

func (t *tx) moderate(c *command.Moderate) command.Result {
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	a, ok := acts[c.Act]
	if !ok || (!t.has(since.RaidRules) && c.Act.IsAgainstRaids()) {
		return command.Result{Outcome: command.Conflict, Detail: "unknown action"}
	}
	by := t.rank(d, c.By)
	if c.Act == command.ActInvite && d.settings.IsManaged && by < rankAdmin {
		return governedByBackend("only it can add members")
	}
	if c.Act == command.ActInvite {
		a.least = t.rules.of(d.key.NS).inviters()
	}
	if by < a.least {
		return command.Result{Outcome: command.Forbidden, Detail: usersFrom[a.least] + " of the room, and admins, do that"}
	}
	var m command.Member
	if a.user {
		if d.settings.Parent != "" {
			return d.hasMembersOfParent()
		}
		if c.User == "" {
			return command.Result{Outcome: command.NotFound, Detail: "user is missing"}
		}
		m = t.member(d, c.User)
		onAnyRank := c.Act == command.ActRole && c.User == c.By.User || a.least == rankMember
		if by != rankAdmin && by <= rankOf(m.Role) && !onAnyRank {
			return command.Result{Outcome: command.Forbidden, Detail: fmt.Sprintf("%q is %s here; only a user with a higher role can do this", c.User, m.Role)}
		}
	}
	if c.DeleteSeconds > 0 && d.isOnHold() {
		return d.checkHold("a moderator cannot delete messages")
	}
	did, result := a.do(t, d, c, m)
	if result != (command.Result{}) {
		return result
	}
	if did == nil {
		return command.Result{Present: true, Seq: d.head.Seq}
	}
	tail := append([]byte(`,"data":{"event":"`), a.event...)
	tail = append(tail, '"')
	if a.user {
		tail = append(append(append(tail, `,"user":"`...), c.User...), '"')
	}
	tail = append(tail, did.extra...)
	if c.Reason != "" {
		tail = command.AppendString(append(tail, `,"reason":`...), c.Reason)
	}
	var e *Entry
	if role := t.member(d, c.By.User).Role; isOfMembers(c.Act) {
		e = t.pushMemberChange(d, c.By, role, append(tail, '}'))
	} else {
		e = t.push(d, TypeSystem, c.By, "", role, append(tail, '}'), 0)
	}
	r := command.Result{Seq: e.Seq, TS: e.TS}
	if did.after != nil {
		r.Outbox = did.after(e)
	}
	deleted, skipped := t.beginBulkDeletions(d, c, e)
	t.audit(d, e, AuditRecord{
		By: c.By.User, Act: string(c.Act), User: c.User, Reason: c.Reason, Until: did.until, Seconds: did.seconds,
		Role: c.Role, Target: c.Target, Level: c.Level, DeleteSeconds: deleted,
	})
	return r.WithRefusals(skipped)
}

// endTime returns the log time at which a restriction of that many seconds ends; 0 = Forever.
func (t *tx) endTime(seconds int64) int64 {
	if seconds <= 0 {
		return command.Forever
	}
	return t.now + min(seconds, maxSeconds)*1000
}

// restrictionEnd returns the end of a mute or ban that follows one with the end was. A moderator cannot shorten it,
// because a second moderator who reacts to the same message would do so unknowingly. An API key can.
func (t *tx) restrictionEnd(c *command.Moderate, was int64) int64 {
	if t.has(since.LongerRestrictions) && !c.By.IsService() {
		return max(t.endTime(c.Seconds), was)
	}
	return t.endTime(c.Seconds)
}

// changesNothing reports whether a mute or ban has no effect beside the one that ends at was. It then gets no entry.
func (t *tx) changesNothing(c *command.Moderate, was int64, hadReason bool) bool {
	hasNewReason := (c.Reason != "" || hadReason) && t.endTime(c.Seconds) == was
	return t.has(since.IdleModeration) && t.restrictionEnd(c, was) == was && c.DeleteSeconds <= 0 && !hasNewReason
}

func untilJSON(until int64) []byte {
	if until == command.Forever {
		return nil
	}
	return strconv.AppendInt([]byte(`,"until":`), until, 10)
}

func setFrozen(on bool) func(*tx, *draft, *command.Moderate, command.Member) (*actResult, command.Result) {
	return func(_ *tx, d *draft, _ *command.Moderate, _ command.Member) (*actResult, command.Result) {
		if d.settings.Frozen == on {
			return nil, command.Result{}
		}
		d.changeSettings().Frozen, d.described = on, true // Lists of rooms show it.
		return &actResult{}, command.Result{}
	}
}

// maxRestricted limits the number of muted or banned users of a room.
const maxRestricted = 10_000

// sweepEach is the interval, in ms of log time, at which a room at this limit removes ended mutes and bans.
const sweepEach = 60 * 60 * 1000

// checkRestricted refuses another mute or ban if the room is at the limit.
func (t *tx) checkRestricted(d *draft, m command.Member) command.Result {
	if m.Restricted() || d.settings.Restricted < maxRestricted {
		return command.Result{}
	}
	if !t.has(since.RestrictionSweeps) && t.now >= d.settings.Swept+sweepEach { // later levels have EndRestrictions
		d.changeSettings().Swept = t.now
		t.removeEndedRestrictions(d, t.usersIn(d))
	}
	if d.settings.Restricted < maxRestricted {
		return command.Result{}
	}
	return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("%d users are muted or banned here, which is the limit; unmute or unban some first", maxRestricted)}
}

// setRestriction stores a changed mute or ban. The devices of a member get the room on me/rooms again.
func (t *tx) setRestriction(d *draft, user string, m command.Member) {
	t.setMember(d, user, m)
	if m.Role != "" {
		t.changeRow(d, user)
	}
}

func (t *tx) mute(d *draft, c *command.Moderate, m command.Member) (*actResult, command.Result) {
	if r := t.checkRestricted(d, m); r.Outcome != command.Done {
		return nil, r
	}
	if t.changesNothing(c, m.Muted, m.MuteSeq != 0) {
		return nil, command.Result{}
	}
	m.Muted, m.MuteSeq = t.restrictionEnd(c, m.Muted), 0
	if t.has(since.MuteReasons) && c.Reason != "" {
		m.MuteSeq = max(d.head.Seq, t.meta.Floor) + 1 // the entry of this action
	}
	t.setRestriction(d, c.User, m)
	return &actResult{extra: untilJSON(m.Muted), until: m.Muted}, command.Result{}
}

func (t *tx) unmute(d *draft, c *command.Moderate, m command.Member) (*actResult, command.Result) {
	if m.Muted <= t.now {
		return nil, command.Result{}
	}
	m.Muted, m.MuteSeq = 0, 0
	t.setRestriction(d, c.User, m)
	return &actResult{}, command.Result{}
}

func (t *tx) ban(d *draft, c *command.Moderate, m command.Member) (*actResult, command.Result) {
	if r := t.checkRestricted(d, m); r.Outcome != command.Done {
		return nil, r
	}
	if t.changesNothing(c, m.Banned, false) && (m.Role == "" || d.settings.Kind == command.Direct) {
		return nil, command.Result{}
	}
	until := t.restrictionEnd(c, m.Banned)
	if d.settings.Kind == command.Direct { // its two users stay members
		m.Banned = until
		t.setRestriction(d, c.User, m)
		return &actResult{extra: untilJSON(until), until: until}, command.Result{}
	}
	return &actResult{extra: untilJSON(until), until: until, after: func(e *Entry) uint64 {
		more := append([]byte(`,"event":"banned"`), untilJSON(until)...)
		n := newNotification(InboxRemoved, d.key, c.By, c.User, e.Seq, more).withReason(c.Reason)
		if m.Role == "" && t.isStrangerTo(d.key.NS, c.By, c.User) {
			n = nil
		}
		left := command.Member{Since: e.Seq, At: t.now, Muted: m.Muted, MuteSeq: m.MuteSeq, Banned: until}
		return t.endMembership(d, c.User, m, left, n)
	}}, command.Result{}
}

func (t *tx) unban(d *draft, c *command.Moderate, m command.Member) (*actResult, command.Result) {
	if m.Banned <= t.now {
		return nil, command.Result{}
	}
	m.Banned = 0
	t.setRestriction(d, c.User, m)
	return &actResult{}, command.Result{}
}

func (t *tx) kick(d *draft, c *command.Moderate, m command.Member) (*actResult, command.Result) {
	if outbox := t.endInvitation(d, c.User); outbox != 0 {
		return nil, command.Result{Seq: d.head.Seq, TS: t.now, Outbox: outbox}
	}
	if m.Role == "" {
		return nil, command.Result{}
	}
	if d.settings.Kind == command.Direct {
		return nil, directKeepsItsTwo()
	}
	return &actResult{after: func(e *Entry) uint64 {
		n := newNotification(InboxRemoved, d.key, c.By, c.User, e.Seq, []byte(`,"event":"removed"`)).withReason(c.Reason)
		left := command.Member{Since: e.Seq, At: t.now, Muted: m.Muted, MuteSeq: m.MuteSeq}
		return t.endMembership(d, c.User, m, left, d.unlessQuiet(n))
	}}, command.Result{}
}

func directKeepsItsTwo() command.Result {
	return command.Result{Outcome: command.Conflict, Detail: "the members of a direct room cannot change"}
}

func (t *tx) setRole(d *draft, c *command.Moderate, m command.Member) (*actResult, command.Result) {
	if rankOf(c.Role) == rankNone {
		return nil, command.Result{Outcome: command.Conflict, Detail: "role must be owner, operator or member"}
	}
	if c.Role == command.RoleOwner && d.settings.IsManaged {
		return nil, refused("role: a managed room has no owner; use operator or member")
	}
	if m.Role == "" {
		return nil, command.Result{Outcome: command.NotMember, Detail: fmt.Sprintf("%q is not a member; invite them first", c.User)}
	}
	if m.Role == c.Role {
		return nil, command.Result{}
	}
	extra := append(append([]byte(`,"role":"`), c.Role...), '"')
	return &actResult{extra: extra, after: func(e *Entry) uint64 {
		m.Role = c.Role
		t.setMember(d, c.User, m)
		return t.queueFollowUp(&outboxItem{
			Room: d.key, User: c.User, Role: m.Role, Seq: m.First(), At: m.At, Quiet: true,
			Note: d.unlessQuiet(newNotification(InboxRole, d.key, c.By, c.User, e.Seq, extra)),
		})
	}}, command.Result{}
}

func (t *tx) invite(d *draft, c *command.Moderate, m command.Member) (*actResult, command.Result) {
	if m.Role != "" {
		return nil, command.Result{}
	}
	if d.settings.Kind == command.Direct {
		return nil, directKeepsItsTwo()
	}
	if t.rank(d, c.By) == rankMember { // the entry would get past a mute or a freeze, and its reason past slow mode and filters
		if _, r := t.checkWriter(d, c.By); r.Outcome != command.Done {
			return nil, r
		}
		if c.Reason != "" {
			return nil, command.Result{Outcome: command.Forbidden, Detail: "only owners and operators can give a reason; invite without one"}
		}
	}
	if m.Banned > t.now {
		return nil, command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("%q is banned; lift the ban first", c.User)}
	}
	if r := t.checkInvitee(d.key.NS, c.By, c.User); r.Outcome != command.Done && !d.settings.IsManaged {
		return nil, r
	}
	if r := t.checkMemberLimit(d, c.MaxMembers); r.Outcome != command.Done {
		return nil, r
	}
	if t.mustAccept(d.key.NS, c.By, c.User) && !d.settings.IsManaged {
		return nil, t.addInvitation(d, c)
	}
	return &actResult{after: func(e *Entry) uint64 {
		d.changeSettings().Members++
		m = d.arriving(command.Member{Role: command.RoleMember, Since: e.Seq, At: t.now, Muted: m.Muted, MuteSeq: m.MuteSeq})
		m.Consent = t.consentOf(d, c.By.User, c.User)
		t.setMember(d, c.User, m)
		n := newNotification(InboxInvited, d.key, c.By, c.User, e.Seq, nil).withReason(c.Reason)
		return t.queueMembership(d.key, c.User, m, d.unlessQuiet(n))
	}}, command.Result{}
}

// checkInvitee refuses to invite a user who has blocked the inviting user.
func (t *tx) checkInvitee(ns string, by command.Actor, user string) command.Result {
	if command.HasInbox(by.User) && t.blocked(ns, user, by.User) {
		return command.Result{Outcome: command.Forbidden, Detail: fmt.Sprintf("%q cannot be invited", user)}
	}
	return command.Result{}
}

func targetJSON(seq uint64) []byte { return strconv.AppendUint([]byte(`,"target":`), seq, 10) }

func (t *tx) pin(d *draft, c *command.Moderate, _ command.Member) (*actResult, command.Result) {
	if slices.Contains(d.settings.Pinned, c.Target) {
		return nil, command.Result{}
	}
	if len(d.settings.Pinned) >= MaxPinned {
		return nil, command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("%d messages are pinned, which is the limit; unpin one first", MaxPinned)}
	}
	e, r := t.unexpiredMessage(d, c.Target)
	if e == nil {
		return nil, r
	}
	if e.Erased > 0 {
		return nil, command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("message %d is deleted", c.Target)}
	}
	st := d.changeSettings()
	st.Pinned = append([]uint64{c.Target}, st.Pinned...)
	return &actResult{extra: targetJSON(c.Target)}, command.Result{}
}

func (t *tx) unpin(d *draft, c *command.Moderate, _ command.Member) (*actResult, command.Result) {
	if !d.unpin(c.Target) {
		return nil, command.Result{}
	}
	return &actResult{extra: targetJSON(c.Target)}, command.Result{}
}

// unpin unpins a message and reports whether it was pinned.
func (d *draft) unpin(seq uint64) bool {
	i := slices.Index(d.settings.Pinned, seq)
	if i < 0 {
		return false
	}
	st := d.changeSettings()
	st.Pinned = slices.Delete(slices.Clone(st.Pinned), i, i+1)
	return true
}

func (t *tx) announce(d *draft, c *command.Moderate, _ command.Member) (*actResult, command.Result) {
	if r := t.checkSilenced(t.member(d, c.By.User)); r.Outcome != command.Done && !c.By.Admin {
		return nil, r
	}
	return &actResult{extra: append([]byte(`,"announcement":`), c.Data...)}, command.Result{}
}
