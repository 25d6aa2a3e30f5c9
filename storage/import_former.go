package storage

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// An export knows users only by name, and can be older than their deletion. From level 5 on, its import repeats that
// deletion in each line. So nothing erased returns, and the next owner of a name gets nothing of the former one.

// formerOwner is a deleted user. Data from before Until that has the name means this user, or an earlier one.
type formerOwner struct {
	Until int64              `cbor:"1,keyasint"` // log time at which the name was given again; command.Forever = not yet
	Mode  command.DeleteMode `cbor:"2,keyasint"`
}

// formerOwners are the deleted users of one name, oldest first.
type formerOwners []formerOwner

// maxFormerOwners limits a record. Older owners merge, and count as erased if one of them was.
const maxFormerOwners = 16

// formerOwners includes the user of the record if they are deleted.
func (rec *userRecord) formerOwners() formerOwners {
	switch {
	case rec.Deleted != "":
		return append(slices.Clip(rec.Former), formerOwner{Until: command.Forever, Mode: rec.Deleted})
	case rec.Former == nil && rec.GoneEpoch != 0: // the name was given again below level 5, which kept no mode
		return formerOwners{{Until: rec.Created, Mode: command.Erase}}
	}
	return rec.Former
}

// deletionSince returns how the owner that the name had at a log time was deleted, or "". The time 0 means now.
func (owners formerOwners) deletionSince(at int64) command.DeleteMode {
	for _, o := range owners {
		if o.Until > cmp.Or(at, command.Forever-1) {
			return o.Mode
		}
	}
	return ""
}

// DeletionSince returns how the owner that the name had at a log time was deleted, or "". The time 0 means now.
func (u *User) DeletionSince(at int64) command.DeleteMode { return u.former.deletionSince(at) }

// keepFormerOwners gives the next record of a name the former owners of was, when the user is deleted or created.
func (t *tx) keepFormerOwners(was, next *userRecord) {
	if !t.has(since.ImportedDeletions) || was == nil {
		return
	}
	owners := was.formerOwners()
	if was.Deleted != "" {
		owners[len(owners)-1].Until = max(t.now, was.Updated+1)
	}
	if len(owners) > maxFormerOwners {
		if owners[0].Mode == command.Erase {
			owners[1].Mode = command.Erase
		}
		owners = owners[1:]
	}
	next.Former = owners
}

// deletionSince is User.DeletionSince for an import. Below level 5 it returns "".
func (t *tx) deletionSince(ns, user string, at int64) command.DeleteMode {
	a := t.account(UserKey{NS: ns, User: user})
	if !t.has(since.ImportedDeletions) || a == nil {
		return ""
	}
	return a.former.deletionSince(at)
}

// importExportLine imports a line without the users who were deleted since the export.
func (t *tx) importExportLine(d *draft, p *Imported, l *command.ImportLine, c *command.Import) command.Result {
	deletionOf := func(user string) command.DeleteMode { return t.deletionSince(d.key.NS, user, c.ExportedAt) }
	switch {
	case l.Room != nil && deletionOf(l.Room.Owner) != "":
		l.Room = new(*l.Room)
		l.Room.Owner = ""
	case p.Room == nil: // importLine refuses any other line
	case l.Reaction != nil && deletionOf(l.Reaction.User) != "":
		return command.Result{}
	case l.State != nil:
		if user := writerOf(l.State.Tail); deletionOf(user) == command.Erase && !t.isStateOfDesk(d, user) {
			return command.Result{}
		}
	case l.Member != nil && deletionOf(l.Member.User) != "":
		l.Member = new(*l.Member)
		l.Member.Member.Role, l.Member.Member.Cleared = "", 0
		if !l.Member.Member.Known() { // a mute or ban stays, as in a deletion
			return command.Result{}
		}
	}

	r := t.importLine(d, p, l, c)
	switch {
	case r.Outcome != command.Done:
	case l.Entry != nil:
		t.removeDeletedFromHead(d, l.Entry.Files, deletionOf)
	case l.State != nil:
		if user := writerOf(l.State.Tail); deletionOf(user) != "" {
			t.removeNameFromState(d, l.State.Key, user, command.Anonymise)
		}
	}
	return r
}

// removeDeletedFromHead removes deleted users from the newest entry of a room, and from its files.
func (t *tx) removeDeletedFromHead(d *draft, files []string, deletionOf func(user string) command.DeleteMode) {
	e := t.entry(d, d.head.Seq)
	if e == nil {
		return
	}
	eachNameIn(d.key, e, func(user string) {
		mode := deletionOf(user)
		if mode == "" {
			return
		}
		t.removeName(d, e.Seq, user, mode)
		target := &deleteTarget{user: UserKey{NS: d.key.NS, User: user}, next: &userRecord{Deleted: mode}}
		for _, id := range files {
			t.forgetUploader(target, fileKey(command.FileKey{Room: d.key, ID: id}))
		}
	})
}

// addDirectUsers makes the users of an imported direct room its members, unless one was deleted since its creation. An
// export that Madang wrote lists the members, so it lacks only a user whom the other cluster has deleted.
func (t *tx) addDirectUsers(d *draft, exportedAt int64) {
	if exportedAt != 0 && d.settings.Members > 0 {
		return
	}
	since := int64(0)
	if exportedAt != 0 {
		since = min(exportedAt, d.settings.Made)
	}
	for _, user := range t.directUsers(d.key.Room) {
		if t.deletionSince(d.key.NS, user, since) == "" && t.member(d, user).Role == "" {
			member := command.Member{Role: command.RoleMember, Since: d.head.First, At: t.now}
			t.importMember(d, &command.ImportMember{User: user, Member: member})
		}
	}
}
