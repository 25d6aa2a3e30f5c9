package inspect

import (
	"cmp"
	"context"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// RoomAccessInput are the params of Access.
type RoomAccessInput struct {
	Room string `json:"room" doc:"id of the room, which need not exist"`
	User string `json:"user" doc:"id of the user or guest, who need not be registered; required"`
}

// RoomAccess says what a user may do in a room now.
type RoomAccess struct {
	Read  AccessVerdict `json:"read" doc:"whether the user may read the room"`
	Write AccessVerdict `json:"write" doc:"whether the user may send a message to it"`
	Role  storage.Role  `json:"role,omitempty"`
}

// AccessVerdict is a permission, or the refusal that the user would get.
type AccessVerdict struct {
	Allowed bool   `json:"allowed" doc:"no rule refuses it"`
	Code    string `json:"code,omitempty"`
	Detail  string `json:"detail,omitempty" doc:"the sentence that the user would get"`
	Until   int64  `json:"until,omitempty" doc:"when the refusal ends, in ms since the epoch; absent if it has no known end"`
}

// Access asks the rules for reading and for messages about a user, without any effect.
func (s *Service) Access(_ context.Context, id auth.Identity, in RoomAccessInput) (out RoomAccess, err error) {
	if err := checkUserCall(id, in.User); err != nil {
		return out, err
	}
	user := s.cfg.Auth.Configured(id.Namespace, in.User)
	user.Guest = topic.IsGuest(in.User)
	switch {
	case !topic.IsRoom(in.Room):
		return out, topic.BadRoom(in.Room)
	case !user.Guest && !topic.ValidUser(in.User):
		return out, problem.New(problem.BadPayload, "user must be the id of a user or a guest, not %.40q.", in.User)
	}
	k := storage.RoomKey{NS: id.Namespace, Room: in.Room}
	m, err := s.cfg.Store.Member(k, in.User)
	if err != nil {
		return out, s.cfg.Calls.StoreError(err)
	}
	return RoomAccess{Read: s.verdictOf(s.checkRead(user, k)), Write: s.verdictOf(s.checkWrite(user, k)), Role: m.Role}, nil
}

func (s *Service) checkRead(user auth.Identity, k storage.RoomKey) error {
	account, err := s.cfg.Store.User(k.NS, user.User)
	if err != nil {
		return s.cfg.Calls.StoreError(err)
	}
	if account != nil && account.InactiveReason() != "" {
		return problem.New(problem.Forbidden, "The user cannot log in: %s.", account.InactiveReason())
	}
	if r, err := (access.Access{Rooms: s.cfg.Store}).Read(user, k); err == nil && r.Verdict == access.Audited {
		return nil // Readable would log a read that nobody made
	}
	_, _, err = s.cfg.Calls.Readable(user, k.Room)
	return err
}

func (s *Service) checkWrite(user auth.Identity, k storage.RoomKey) error {
	cmd, err := s.cfg.Calls.Draft(user, k.Room, "", []byte("."), envelope.Options{Will: true}) // a will uses no quota
	if err != nil {
		return err
	}
	result, err := s.cfg.Store.CheckSender(cmd)
	if err != nil {
		return s.cfg.Calls.StoreError(err)
	}
	if p := calls.ProblemOf(result); p != nil {
		return p
	}
	return nil
}

func (s *Service) verdictOf(refusal error) AccessVerdict {
	if refusal == nil {
		return AccessVerdict{Allowed: true}
	}
	p := rpc.ProblemFrom(refusal)
	v := AccessVerdict{Code: string(p.Code), Detail: cmp.Or(p.Detail, p.Sentence())}
	if p.RetryAfter > 0 {
		v.Until = s.cfg.Store.Now() + p.RetryAfter.Milliseconds()
	}
	return v
}
