package files

import (
	"context"
	"errors"
	"net/url"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Owner names the user or the room that has an avatar. One field is empty.
type Owner struct{ User, Room string }

// ownerKey returns the room under which the owner's avatar is stored, if the caller may change it.
func (s *Service) ownerKey(ctx context.Context, id auth.Identity, o Owner) (k storage.RoomKey, err error) {
	if o.Room == "" {
		user, err := s.cfg.Calls.ChangeableUser(id, o.User, storage.AttributeAvatar)
		return command.InboxLog(user.NS, user.User), err
	}
	err = s.confirm(ctx, func() (err error) {
		k, err = s.cfg.Calls.ChangeableRoom(id, o.Room)
		return err
	})
	return k, err
}

// BeginAvatar is Begin for the picture of a user or a room. FinishAvatar completes it.
func (s *Service) BeginAvatar(ctx context.Context, id auth.Identity, o Owner, length Length) (*Upload, error) {
	if err := s.checkEnabled(); err != nil {
		return nil, err
	}
	k, err := s.ownerKey(ctx, id, o)
	if err != nil {
		return nil, err
	}
	u := &Upload{s: s, id: id, room: k}
	return u, u.begin(length)
}

// FinishAvatar stores a square of the picture that was written, and returns its address.
func (u *Upload) FinishAvatar(ctx context.Context) (address string, err error) {
	kind, err := u.sniff(u.file)
	if err != nil {
		return "", err
	}
	square, err := u.s.withDecoder(ctx, u.user(), kind, func() (picture.Preview, error) {
		return u.s.cfg.Pictures.Square(ctx, contentOf(u.file), kind)
	})
	switch {
	case errors.Is(err, errDecodersBusy):
		return "", problem.New(problem.RateLimited, "This node has too many pictures to scale; try again.").After(retrySoon)
	case err != nil:
		return "", problem.New(problem.BadPayload,
			"An avatar must be a JPEG, PNG, GIF or WebP picture that is neither damaged nor huge; this file is %s. Send another one.", kind)
	}
	discard(&u.file)
	if u.file, err = u.stage(square.Thumb); err != nil {
		return "", err
	}
	cmd := &command.AddFile{Avatar: true, File: command.FileInfo{Name: "avatar", Content: command.Content{Type: square.Type}}}
	if err := u.commit(ctx, cmd); err != nil {
		return "", err
	}
	address = AvatarAddress(u.s.cfg.Base, command.FileKey{Room: u.room, ID: cmd.File.ID})
	if err := u.s.setAvatar(ctx, &command.SetAvatar{Room: u.room, By: cmd.From, ID: cmd.File.ID, Address: address}); err != nil {
		u.s.abandon(command.FileKey{Room: u.room, ID: cmd.File.ID}) // has no effect if the avatar was set after all
		return "", err
	}
	return address, nil
}

// AvatarAddress returns the path of an avatar, below the base path of the API.
func AvatarAddress(base string, k command.FileKey) string {
	return base + "/avatars/" + k.Room.NS + "/" + url.PathEscape(k.Room.Room) + "/" + k.ID
}

// setAvatar commits cmd, and waits until this node shows the change.
func (s *Service) setAvatar(ctx context.Context, cmd *command.SetAvatar) error {
	if _, err := s.cfg.Calls.Write(ctx, cmd); err != nil {
		return err
	}
	s.catchUp(ctx) // after a failure the change is committed all the same
	return nil
}

// AvatarRemoved is the answer to the removal of an avatar.
type AvatarRemoved struct{}

// RemoveUserAvatar deletes the avatar of a user, and its attribute.
func (s *Service) RemoveUserAvatar(
	ctx context.Context, id auth.Identity, in accounts.UserInput,
) (AvatarRemoved, error) {
	return AvatarRemoved{}, s.removeAvatar(ctx, id, Owner{User: in.User})
}

// RoomAvatarInput are the params of RemoveRoomAvatar.
type RoomAvatarInput struct {
	Room string `json:"room" doc:"id of the room"`
}

// RemoveRoomAvatar deletes the picture of a room, and its attribute.
func (s *Service) RemoveRoomAvatar(ctx context.Context, id auth.Identity, in RoomAvatarInput) (AvatarRemoved, error) {
	return AvatarRemoved{}, s.removeAvatar(ctx, id, Owner{Room: in.Room})
}

func (s *Service) removeAvatar(ctx context.Context, id auth.Identity, o Owner) error {
	k, err := s.ownerKey(ctx, id, o)
	if err != nil {
		return err
	}
	return s.setAvatar(ctx, &command.SetAvatar{Room: k, By: calls.ActorOf(id)})
}

// OpenAvatar returns the content of an avatar, which anybody with its address may read.
func (s *Service) OpenAvatar(ctx context.Context, namespace, room, file string) (*Content, error) {
	k := command.FileKey{Room: storage.RoomKey{NS: namespace, Room: room}, ID: file}
	if !command.ValidFileID(file) || !auth.ValidNamespace(namespace) || !isAvatarOwner(k.Room) {
		return nil, noFile(file)
	}
	if err := s.cfg.Calls.RefuseSuspended(namespace); err != nil {
		return nil, err
	}
	var f storage.File
	err := s.confirm(ctx, func() (err error) {
		if f, err = s.record(k); err == nil && !f.Avatar {
			return noFile(file)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return s.open(ctx, f, false)
}

func isAvatarOwner(k storage.RoomKey) bool {
	user, isInbox := k.InboxUser()
	return isInbox && topic.ValidUser(user) || topic.IsRoom(k.Room)
}
