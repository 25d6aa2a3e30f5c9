package cli

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/cmd/slack"
)

// This file keeps an import from showing a text to more people than Slack does, and from undoing a deletion.

// reportOutsiders lists the people to whom Slack does not show the public channels. Here every user can read them.
func (s *slackImport) reportOutsiders(users []*slack.User) {
	for _, u := range users {
		switch p := s.users[u.ID]; {
		case u.IsActive && (!u.IsGuest || s.linksGuests), p.Disabled:
		case p.Password || u.IsMerged:
			s.printLine("user " + u.ID + " is a guest or deactivated in Slack, but reads all public rooms here; disable them")
		case u.IsActive:
			s.printLine("guest " + u.ID + " gets no link, because every user reads all public rooms; --link-guests allows it")
		}
	}
}

// leaveOutRooms removes the rooms that must get no messages. A later run can still import them whole.
func (s *slackImport) leaveOutRooms(c *slack.Converter) error {
	var kept []*slack.Room
	for _, r := range c.Rooms {
		switch why, err := s.findObjection(r); {
		case err != nil:
			return fmt.Errorf("room %s: %w", r.ID, err)
		case why != "":
			s.printLine(fmt.Sprintf("room %s is left out with %d messages: %s", r.ID, r.Len(), why))
		default:
			kept = append(kept, r)
		}
	}
	c.Rooms = kept
	return nil
}

// findObjection returns why a room must be left out and what allows it, or "".
func (s *slackImport) findObjection(r *slack.Room) (string, error) {
	if s.roomIDs[r.Source] == "" {
		got, err := s.check(r.Source, "")
		if got.Deleted == "" || s.IncludesDeleted {
			return "", err
		}
		return "it was deleted here; --include-deleted imports it again", nil
	}
	if s.WidensAccess || r.Len() == 0 {
		return "", nil
	}
	var room calls.RoomInfo
	switch err := s.call(http.MethodGet, roomPath(r.ID), nil, &room); {
	case err != nil:
		return "", err
	case room.Kind == "public" && !r.IsPublic():
		return "it is private in Slack and public here; make it private, or give --widen-access", nil
	case room.Kind == "public" && room.Guest != "none":
		return "guests can read it here; set its guest to none, or give --widen-access", nil
	case r.IsPublic():
		return "", nil
	}
	others, err := s.findOtherReaders(r)
	if len(others) == 0 {
		return "", err
	}
	return "give --widen-access, or remove the members who cannot read it in Slack: " + strings.Join(others, ", "), nil
}

// findOtherReaders returns the members of a room who are not in its source.
func (s *slackImport) findOtherReaders(r *slack.Room) (others []string, err error) {
	for page := (calls.MembersPage{More: true}); page.More; {
		path := roomPath(r.ID) + "/members?limit=1000&after=" + url.QueryEscape(page.Next)
		if err := s.call(http.MethodGet, path, nil, &page); err != nil {
			return nil, err
		}
		for _, m := range page.Members {
			if !r.HasReader(m.User) && !s.users[m.User].Disabled {
				others = append(others, m.User)
			}
		}
	}
	return others, nil
}
