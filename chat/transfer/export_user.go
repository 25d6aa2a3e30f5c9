package transfer

import (
	"cmp"
	"context"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The table in storage/records.go names the lines of a user's export, and docs/build/auth.md describes them.

// userExport writes the export of one user.
type userExport struct {
	*Export
	storage.UserKey

	s      *storage.Store
	caller string
}

func (e *Export) user(ctx context.Context, ns, user, caller string) error {
	x := &userExport{Export: e, UserKey: storage.UserKey{NS: ns, User: user}, s: e.service.cfg.Store, caller: caller}
	for _, write := range []func() error{x.account, x.devices, x.pushTokens, x.relations, x.inbox, x.memberships, x.invitations, x.files, x.reports} {
		if err := write(); err != nil {
			return err
		}
	}
	if err := x.s.RoomsNaming(ctx, x.UserKey, func(k storage.RoomKey) error {
		if !k.IsRoom() {
			return nil
		}
		return x.written(ctx, k)
	}); err != nil {
		return err
	}
	if err := x.written(ctx, command.BroadcastLog(ns)); err != nil {
		return err
	}
	return x.plain(ctx)
}

// account writes the profile, the claims, the private settings and the last activity.
func (x *userExport) account() error {
	u, err := x.s.User(x.NS, x.User)
	if err == nil && u.HasAccount() {
		err = x.line("profile", x.service.calls.ProfileOf(u, true))
	}
	if err == nil && u != nil && u.Seen != nil && u.Seen.Claims != (command.Claims{}) {
		err = x.line("claims", map[string]string{"name": u.Seen.Claims.Name, "picture": u.Picture()})
	}
	if err == nil && u != nil && u.SSO != nil {
		err = x.line("sso", map[string]string{"issuer": u.SSO.Issuer, "subject": u.SSO.Subject})
	}
	if err != nil {
		return err
	}
	settings, err := x.s.UserSettings(x.UserKey)
	if err == nil && len(settings.Values) > 0 {
		err = x.line("settings", accounts.SettingsOf(&settings).Settings)
	}
	if err != nil {
		return err
	}
	at, err := x.s.LastActive(x.NS, x.User)
	if err != nil || at == 0 {
		return err
	}
	return x.line("active", map[string]int64{"at": at})
}

func (x *userExport) keyPackages(device string) error {
	stored, err := x.s.KeyPackages(storage.SessionID{NS: x.NS, User: x.User, Client: device})
	for i, one := range append(stored.Unused, stored.LastResort) {
		if err == nil && one != "" {
			err = x.line("key_package", accounts.ClaimedPackage{
				Device: device, Package: []byte(one), IsLastResort: i == len(stored.Unused),
			})
		}
	}
	return err
}

// devices writes the keys, stored sessions and renewal secrets of the user's devices, without the secrets themselves.
func (x *userExport) devices() error {
	keys, err := x.s.DeviceKeys(x.UserKey)
	for i := 0; i < len(keys) && err == nil; i++ {
		err = x.line("keys", accounts.DeviceKeys{Device: keys[i].Device, Keys: keys[i].Keys, SetAt: keys[i].At})
		err = cmp.Or(err, x.keyPackages(keys[i].Device))
	}
	if err != nil {
		return err
	}
	sessions, err := x.s.SessionsOf(x.NS, x.User, math.MaxInt)
	for i := 0; i < len(sessions) && err == nil; i++ {
		err = x.line("device", map[string]string{"device": sessions[i].ID.Client})
	}
	if err != nil {
		return err
	}
	renewals, err := accounts.ValidRenewals(x.s, x.NS, x.User)
	for i := 0; i < len(renewals) && err == nil; i++ {
		r := &renewals[i]
		err = x.line("renewal", map[string]any{"device": r.Device, "used_at": r.Used, "expires_at": r.Until})
	}
	return err
}

func (x *userExport) pushTokens() error {
	devices, err := x.s.PushDevices(x.NS, x.User)
	for _, d := range devices {
		for _, p := range d.Tokens {
			if err := x.line("push", map[string]any{"device": d.Device, "provider": p.Provider, "token": p.Token, "set_at": p.At}); err != nil {
				return err
			}
		}
	}
	return err
}

// relations writes the contacts, the open requests and the blocks.
func (x *userExport) relations() error {
	if err := eachRecord(func(after storage.ContactOf) ([]storage.ContactOf, error) {
		return x.s.Contacts(x.NS, x.User, after.User, exportRecords)
	}, func(c storage.ContactOf) error {
		return x.line("contact", map[string]any{"user": c.User, "status": c.Status, "since": c.Since})
	}); err != nil {
		return err
	}
	return eachRecord(func(after storage.BlockOf) ([]storage.BlockOf, error) {
		return x.s.Blocks(x.NS, x.User, after.User, exportRecords)
	}, func(b storage.BlockOf) error {
		return x.line("block", map[string]any{"user": b.User, "since": b.Since})
	})
}

// inbox writes the read mark and the entries of the inbox.
func (x *userExport) inbox() error {
	mark, err := x.s.InboxMark(x.NS, x.User)
	if err == nil && mark.Read > 0 {
		err = x.line("inbox", map[string]uint64{"read": mark.Read})
	}
	if err != nil {
		return err
	}
	for e, err := range x.s.View(command.InboxLog(x.NS, x.User)).Forward(1, math.MaxInt64) {
		if err == nil {
			err = x.raw("notice", e.JSON)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (x *userExport) memberships() error {
	type membership struct {
		Room    string       `json:"room"`
		Role    storage.Role `json:"role"`
		Since   uint64       `json:"since"`
		Cleared uint64       `json:"cleared,omitempty"`
	}
	return eachRecord(func(after storage.UserRoom) ([]storage.UserRoom, error) {
		return x.s.UserRooms(x.NS, x.User, after.Room, exportRecords)
	}, func(r storage.UserRoom) error {
		k := storage.RoomKey{NS: x.NS, Room: r.Room}
		member, err := x.s.Member(k, x.User)
		if err != nil {
			return err
		}
		if err := x.line("membership", membership{r.Room, r.Role, r.Since, member.Cleared}); err != nil {
			return err
		}
		if err := x.threadMarks(k, x.User, ExportThreadMark{Room: r.Room}); err != nil {
			return err
		}
		return x.mark(k)
	})
}

// mark writes the user's read mark in a room, with their choices for the room.
func (x *userExport) mark(k storage.RoomKey) error {
	m, err := x.s.Mark(k, x.User)
	if err != nil {
		return err
	}
	room, err := x.s.Room(k)
	if err != nil {
		return err
	}
	var choices calls.ListChoices
	if room != nil {
		choices = calls.ListChoicesOf(m.Choices().At(room, x.s.Now()))
	}
	return x.line("mark", struct {
		ExportMark
		calls.ListChoices
	}{ExportMark{Room: k.Room, Seq: m.Read, Delivered: m.Delivered}, choices})
}

func (x *userExport) invitations() error {
	return eachRecord(func(after storage.Invitation) ([]storage.Invitation, error) {
		return x.s.InvitationsOf(x.NS, x.User, after.Name, exportRecords)
	}, func(i storage.Invitation) error {
		return x.line("invitation", map[string]any{"room": i.Name, "by": i.By, "ts": i.At})
	})
}

// reports writes the reports that the user has made. An admin who exports the user gets none about their own messages.
func (x *userExport) reports() error {
	var failed error
	err := x.s.ReportsBy(x.UserKey, func(m *storage.ReportedMessage, r storage.UserReport) bool {
		if m.From != x.caller {
			failed = x.line("report", map[string]any{"room": m.Room.Room, "seq": m.Seq, "reason": r.Reason, "text": r.Text, "at": r.At})
		}
		return failed == nil
	})
	return cmp.Or(err, failed)
}

// written writes what the user has written in a room.
func (x *userExport) written(ctx context.Context, k storage.RoomKey) error {
	room, err := x.s.Room(k)
	if room == nil || err != nil {
		return err
	}
	if room.Owner == x.User {
		if err := x.line("created", map[string]any{"room": k.Room, "name": room.Name, "created_at": room.Made}); err != nil {
			return err
		}
	}
	sections, err := x.s.SectionsNaming(k, x.User)
	for i := len(sections) - 1; i >= 0 && err == nil; i-- {
		err = x.messages(ctx, room, sections[i])
	}
	if err != nil {
		return err
	}
	if err := x.actions(k); err != nil {
		return err
	}
	err = x.states(k, x.User)
	for i := 0; i < len(sections) && err == nil; i++ {
		err = x.reactions(room, x.User, sections[i])
	}
	return err
}

// messages writes the user's messages in a range of a room, newest first. It uses the search index if there is one.
func (x *userExport) messages(ctx context.Context, room *storage.Room, seqs storage.SeqRange) error {
	for before := ^uint64(0); before != 0 && ctx.Err() == nil; {
		work := calls.SearchWork
		find := storage.Find{From: x.User, Low: seqs.From, High: seqs.To, Limit: exportEntries, Work: &work}
		es, next, err := x.s.View(room.Key).Record().Search(find, before)
		for i := 0; i < len(es) && err == nil; i++ {
			err = x.message(room, es[i])
		}
		if err != nil {
			return err
		}
		before = next
	}
	return ctx.Err()
}

// message writes a message in its current form, then the versions that its edits have replaced.
func (x *userExport) message(room *storage.Room, e *storage.Entry) error {
	form, edits, err := x.service.calls.CurrentForm(room, e)
	if err == nil {
		err = x.raw("entry", x.withoutDeleted(x.NS, form))
	}
	for i, seq := 0, e.Seq; i < len(edits) && err == nil; i++ {
		err, seq = x.ownEntry("version", room.Key, seq), edits[i]
	}
	return err
}

// actions writes the entries of the user's moderation and announcements, which the audit log lists.
func (x *userExport) actions(k storage.RoomKey) error {
	return eachRecord(func(after storage.AuditRecord) ([]storage.AuditRecord, error) {
		return x.s.Audit(k, after.Pos, exportRecords)
	}, func(a storage.AuditRecord) error {
		hasEntry := a.Act != storage.AuditResolve && a.Act != storage.AuditHold && a.Act != storage.AuditRelease
		if a.By != x.User || !hasEntry {
			return nil
		}
		return x.ownEntry("action", k, a.Seq)
	})
}

// ownEntry writes an entry as delivered, if it is still stored and the user is its sender.
func (x *userExport) ownEntry(line string, k storage.RoomKey, seq uint64) error {
	e, err := x.s.View(k).Record().Stored(seq)
	if e == nil || e.User != x.User {
		return err
	}
	return x.raw(line, x.withoutDeleted(x.NS, e.JSON))
}

// plain writes the user's stored messages of plain topics, and their retained values.
func (x *userExport) plain(ctx context.Context) error {
	for _, name := range []string{"plain", "retained"} {
		if err := x.s.PlainMessagesOf(ctx, x.UserKey, name == "retained", func(m *storage.PlainMessage) error {
			_, device, _ := strings.Cut(m.Origin, "/")
			line := map[string]any{"topic": m.Topic, "ts": m.TS, "device": device, "payload": string(m.Payload)}
			if !utf8.Valid(m.Payload) {
				line["payload"], line["encoding"] = m.Payload, "base64"
			}
			if len(m.Properties) > 0 {
				line["properties"] = m.Properties
			}
			return x.line(name, line)
		}); err != nil {
			return err
		}
	}
	return nil
}
