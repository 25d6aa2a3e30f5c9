package storage

import (
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// restoreActor is the sender of the entries that Reapply appends.
var restoreActor = command.Actor{User: command.ServicePrefix + "restore", Name: "restore", Admin: true}

// Reapply repeats those changes of UndoneSince that take access away from somebody or hold a room, and sets their
// IsApplied. It does not repeat the deletion of a namespace, room or message. Call it after NewEra and before
// KeepRevocations. No cluster may use the store.
func (s *Store) Reapply(all []Undone) error {
	for page := range slices.Chunk(all, revokedUsers) {
		err := s.changeOffline(func(t *tx) {
			for i := range page {
				if c := page[i].command(t.now); c != nil && command.Valid(c) {
					page[i].IsApplied = t.dispatch(c).Outcome == command.Done
					t.countKeyChanges()
				}
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// command returns the command that repeats a change at a log time, or nil if Reapply leaves the change out.
func (u *Undone) command(now int64) command.Command {
	room, user := RoomKey{NS: u.NS, Room: u.Room}, UserKey{NS: u.NS, User: u.User}
	moderate := func(act command.Act) *command.Moderate {
		c := &command.Moderate{Room: room, By: restoreActor, Act: act, User: u.User}
		if act == command.ActRole {
			c.Role = u.Role
		}
		if u.Until != 0 && u.Until != command.Forever {
			c.Seconds = max((u.Until-now+999)/1000, 1)
		}
		return c
	}
	switch u.Kind {
	case BannedMember:
		return moderate(command.ActBan)
	case MutedMember:
		return moderate(command.ActMute)
	case RemovedMember:
		return moderate(command.ActKick)
	case DemotedMember:
		return moderate(command.ActRole)
	case BlockedUser:
		return &command.Block{NS: u.NS, User: u.By, Other: u.User, On: true}
	case ClosedRoom:
		return &command.RoomSet{Room: room, By: restoreActor, Kind: new(command.Private)}
	case ExcludedGuests:
		return &command.RoomSet{Room: room, By: restoreActor, Guest: new(command.GuestNone)}
	case HeldRoom:
		return &command.Hold{Room: room, By: restoreActor, On: true}
	case SuspendedNamespace:
		return &command.PutNamespace{NS: u.NS, IsSuspended: new(true)}
	case DisabledAccount:
		return &command.PutUser{Key: user, By: restoreActor, Disabled: new(true)}
	case DeletedAccount:
		if u.Mode != "" {
			return &command.DeleteUser{Key: user, By: restoreActor, Mode: u.Mode}
		}
	case DeletedNamespace, DeletedRoom, DeletedMessage, ChangedPassword:
	}
	return nil
}

// LockPasswords gives each user whose password has changed since the restored moment a hash that no known password
// matches. The old password may be stolen, and the new one may be the thief's. No cluster may use the store.
func (s *Store) LockPasswords(all []Undone, hash string) error {
	for page := range slices.Chunk(all, revokedUsers) {
		err := s.changeOffline(func(t *tx) {
			for _, u := range page {
				k := UserKey{NS: u.NS, User: u.User}
				if u.Kind != ChangedPassword {
					continue
				}
				if rec := t.user(k); rec != nil && rec.Hash != "" {
					rec.Hash = hash
					rec.Updated++ // for the comparison of another restore
					t.setUser(k, rec, UserChange{})
				}
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// RevokeLinks deletes all password links and key packages, which may have been used after a backup was made. It
// returns the number of links, and of devices that had packages. No cluster may use the store.
func (s *Store) RevokeLinks() (links, devices int, err error) {
	var users []UserKey
	if err := s.eachUser(func(k UserKey, _ *userRecord) { users = append(users, k) }); err != nil {
		return 0, 0, err
	}
	for page := range slices.Chunk(users, revokedUsers) {
		err := s.changeOffline(func(t *tx) {
			for _, k := range page {
				if rec := t.user(k); rec != nil && rec.Link != nil {
					rec.Link = nil
					t.setUser(k, rec, UserChange{})
					links++
				}
				for _, d := range t.deviceKeys(k).Devices {
					if key := keyPackagesKey(SessionID{NS: k.NS, User: k.User, Client: d.Device}); t.get(key) != nil {
						t.del(key)
						devices++
					}
				}
			}
		})
		if err != nil {
			return 0, 0, err
		}
	}
	return links, devices, nil
}
