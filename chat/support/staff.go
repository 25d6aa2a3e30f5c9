package support

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
)

// This file removes deleted operators and bots from the duty and the settings. The store removes them from the records.

// isDeletedUser reports whether a name, which a client may have written, is that of a deleted user.
func isDeletedUser(store DeskState, ns, user string) (bool, error) {
	if !topic.ValidUser(user) {
		return false, nil
	}
	u, err := store.User(ns, user)
	return u != nil && u.Deleted != "", err
}

// planForgetting returns the commands that remove deleted and disabled users from the duty, and a deleted bot from the
// settings.
func planForgetting(store DeskState, ns string) ([]command.Command, error) {
	duty, dutyErr := removeMembers(store, ns, dutyKey, func(user string, _ json.RawMessage) (bool, error) {
		if !topic.ValidUser(user) {
			return false, nil
		}
		u, err := store.User(ns, user)
		return u != nil && u.InactiveReason() != "", err
	})
	isDeletedBot := func(name string, value json.RawMessage) (bool, error) {
		var bot string
		if name == "bot" {
			readFields(value, &bot)
		}
		return isDeletedUser(store, ns, bot)
	}
	settings, settingsErr := removeMembers(store, ns, access.DeskSettings, isDeletedBot)
	return slices.Concat(duty, settings), errors.Join(dutyErr, settingsErr)
}

// removeMembers returns a command that removes the matching members of a state key's value, if there are any.
func removeMembers(
	store DeskState, ns, key string, matches func(name string, value json.RawMessage) (bool, error),
) ([]command.Command, error) {
	was, err := readStored[map[string]json.RawMessage](store, deskRoomOf(ns), key)
	if err != nil {
		return nil, err
	}
	left := maps.Clone(was.value)
	for name, value := range was.value {
		if isMatch, err := matches(name, value); err != nil {
			return nil, err
		} else if isMatch {
			delete(left, name)
		}
	}
	if len(left) == len(was.value) {
		return nil, nil
	}
	return []command.Command{&command.SetState{Room: deskRoomOf(ns), From: supportActor, Key: key, Data: jsonOf(left), IfVer: &was.ver}}, nil
}
