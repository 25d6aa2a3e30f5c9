package accounts

import (
	"context"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// maxProfiles is the maximal number of users in one call of Profiles.
const maxProfiles = 100

// ProfilesInput are the params of Profiles.
type ProfilesInput struct {
	Users []string `json:"users" doc:"names of at most 100 users"`

	rpc.PageSize
}

// Profiles has the profiles of several users, in the order of the request.
type Profiles struct {
	Users   []calls.Profile `json:"users"`
	Missing []string        `json:"missing"`        // users who do not exist or have no profile
	Rest    []string        `json:"rest,omitempty"` // users whose profiles did not fit; ask again for them
}

// Profiles returns the profiles of several users, as UserGet does for one.
func (s *Service) Profiles(_ context.Context, id auth.Identity, in ProfilesInput) (Profiles, error) {
	if err := guest.Refuse(id, "look users up"); err != nil {
		return Profiles{}, err
	}
	if len(in.Users) == 0 || len(in.Users) > maxProfiles {
		return Profiles{}, problem.New(problem.BadPayload, "users must be a list of 1 to %d names.", maxProfiles)
	}
	out := Profiles{Users: make([]calls.Profile, 0, len(in.Users)), Missing: []string{}}
	left := in.Bytes()
	for _, name := range in.Users { // their names may come back too
		left -= len(name) + 3
	}
	for i, name := range in.Users {
		if !topic.ValidUser(name) {
			return Profiles{}, calls.BadUser(name)
		}
		k, full, err := s.calls.UserKey(id, name)
		if err != nil {
			return Profiles{}, err
		}
		u, err := s.lookUp(id, k)
		if err != nil {
			return Profiles{}, err
		}
		if !u.HasProfile() {
			out.Missing = append(out.Missing, name)
			continue
		}
		p := s.calls.ProfileOf(u, full)
		left -= calls.ProfileSize(&p)
		if left < 0 && len(out.Users) > 0 {
			out.Rest = in.Users[i:]
			break
		}
		out.Users = append(out.Users, p)
	}
	return out, nil
}
