package reports

import (
	"context"
	"errors"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
)

// carryOut deletes a reported message, or mutes or bans its sender, unless that is in effect already. It runs before
// the decision is recorded, so that a report stays open if the action fails.
func (s *service) carryOut(
	ctx context.Context, id auth.Identity, reader storage.ReportReader, in ResolveInput,
) (changed bool, err error) {
	if in.Action == "dismiss" {
		return false, nil
	}
	if barrier := s.calls.Config().Barrier; barrier != nil { // The moderator may just have acted on another node.
		ctx, cancel := context.WithTimeout(ctx, s.calls.AckWait())
		defer cancel()
		if err := barrier(ctx); err != nil {
			if refusal := calls.Refused(err); refusal != nil {
				return false, refusal
			}
			return false, err
		}
	}
	k := storage.RoomKey{NS: id.Namespace, Room: in.Room}
	m, reportErr := s.store.ReportedMessage(k, in.Seq)
	room, roomErr := s.store.Room(k)
	if err := errors.Join(reportErr, roomErr); err != nil {
		return false, s.calls.StoreError(err)
	}
	switch {
	case m == nil || !reader.Sees(m): // The log refuses the decision.
		return false, nil
	case m.Resolution != nil && m.Resolution.Action == in.Action && in.Seconds == 0: // A retry must not undo an unban.
		return false, nil
	case room == nil || m.Pos <= room.MadePos: // The room of the message was deleted.
		return false, nil
	case in.Action != "delete":
		return s.restrict(ctx, id, m, in)
	case s.store.View(k).Message(in.Seq) == nil:
		return false, nil
	}
	acted, err := s.calls.Delete(ctx, id, calls.OnMessageInput{Room: in.Room, Seq: in.Seq})
	return acted.Changed, err
}

// restrict mutes or bans the sender of a message. The note is no reason for it, because the room would show that.
func (s *service) restrict(
	ctx context.Context, id auth.Identity, m *storage.ReportedMessage, in ResolveInput,
) (changed bool, err error) {
	if m.From == storage.DeletedUser {
		return false, nil
	}
	sender, err := s.store.Member(m.Room, m.From)
	if err != nil {
		return false, s.calls.StoreError(err)
	}
	act, until := s.calls.Mute, sender.Muted
	if in.Action == "ban" {
		act, until = s.calls.Ban, sender.Banned
	}
	if until > s.store.Now() && in.Seconds == 0 {
		return false, nil
	}
	roster := s.calls.RosterOf(m.Room)
	acted, err := act(ctx, id, calls.ForTimeInput{Room: roster.Room, User: m.From, Seconds: in.Seconds})
	return acted.Changed, err
}
