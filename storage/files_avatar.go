package storage

import (
	"bytes"

	"github.com/madang-chat/madang/storage/command"
)

// AttributePicture is the attribute of a room that has the address of its avatar.
const AttributePicture = "picture"

// checkAvatarOwner refuses an actor who may not change the avatar of a room, or of the user of an inbox.
func (t *tx) checkAvatarOwner(r RoomKey, by command.Actor) command.Result {
	if user, isInbox := r.InboxUser(); isInbox {
		if !by.Admin && (by.User != user || by.Guest) {
			return command.Result{Outcome: command.Forbidden, Detail: "only the user and admins can change a user"}
		}
		if t.deleted(r.NS, user) {
			return command.Result{Outcome: command.NotFound, Detail: "the user was deleted"}
		}
		return command.Result{}
	}
	d := t.room(r)
	if !d.exists() {
		return noRoom(r)
	}
	if !t.mayChangeRoom(d, by) {
		return command.Result{Outcome: command.Forbidden, Detail: "only owners of the room and admins can change its settings"}
	}
	return command.Result{}
}

// setAvatar changes the attribute like PutUser or RoomSet, and has their result. An avatar counts for nobody's quota, since a
// user or room has only one.
func (t *tx) setAvatar(c *command.SetAvatar) command.Result {
	if r := t.checkAvatarOwner(c.Room, c.By); r.Outcome != command.Done {
		return r
	}
	k := command.FileKey{Room: c.Room, ID: c.ID}
	var was *fileRecord
	var address []byte
	if c.ID != "" {
		if was = t.file(k); !t.isAttachable(k, was) || !was.Avatar {
			return noUpload(k)
		}
		address = command.AppendString(nil, c.Address)
	}
	r := t.setAvatarAttribute(c, address)
	if r.Outcome != command.Done {
		return r
	}
	t.replaceAvatar(k)
	if was != nil {
		next := *was
		next.Uploader, next.Due = "", 0
		t.setFile(k, was, &next)
	}
	return r
}

func (t *tx) setAvatarAttribute(c *command.SetAvatar, value []byte) command.Result {
	if user, isInbox := c.Room.InboxUser(); isInbox {
		set := []command.Attribute{{Name: AttributeAvatar, Value: value}}
		return t.putUser(&command.PutUser{Key: UserKey{NS: c.Room.NS, User: user}, By: c.By, Set: set})
	}
	return t.roomSet(&command.RoomSet{Room: c.Room, By: c.By, Attributes: []command.Attribute{{Name: AttributePicture, Value: value}}})
}

// replaceAvatar records the id of the new avatar, "" = none, and makes the previous file due.
func (t *tx) replaceAvatar(next command.FileKey) {
	room := t.roomFiles(next.Room)
	if room.Avatar == next.ID {
		return
	}
	if room.Avatar != "" {
		old := command.FileKey{Room: next.Room, ID: room.Avatar}
		t.endFile(old, t.file(old))
	}
	room.Avatar = next.ID
	t.setRoomFiles(next.Room, room)
}

// endUnusedAvatar makes the avatar of a user or room due when the attribute with its address changes.
func (t *tx) endUnusedAvatar(r RoomKey, attribute string, was, next []command.Attribute) {
	if !bytes.Equal(valueOf(was, attribute), valueOf(next, attribute)) {
		t.replaceAvatar(command.FileKey{Room: r})
	}
}
