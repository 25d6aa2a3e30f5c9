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

// planForgetting returns the commands that remove deleted users from the duty and the settings of a desk.
func planForgetting(store DeskState, ns string) ([]command.Command, error) {
	duty, dutyErr := removeDeleted(store, ns, dutyKey, func(name string, _ json.RawMessage) string { return name })
	settings, settingsErr := removeDeleted(store, ns, access.DeskSettings, func(name string, value json.RawMessage) (bot string) {
		if name == "bot" {
			readFields(value, &bot)
		}
		return bot
	})
	return slices.Concat(duty, settings), errors.Join(dutyErr, settingsErr)
}

// removeDeleted returns a command that removes the members of a state key's value whose user is deleted, if there are any.
func removeDeleted(store DeskState, ns, key string, userOf func(name string, value json.RawMessage) string) ([]command.Command, error) {
	was, err := readStored[map[string]json.RawMessage](store, deskRoomOf(ns), key)
	if err != nil {
		return nil, err
	}
	left := maps.Clone(was.value)
	for name, value := range was.value {
		if isDeleted, err := isDeletedUser(store, ns, userOf(name, value)); err != nil {
			return nil, err
		} else if isDeleted {
			delete(left, name)
		}
	}
	if len(left) == len(was.value) {
		return nil, nil
	}
	return []command.Command{&command.SetState{Room: deskRoomOf(ns), From: supportActor, Key: key, Data: jsonOf(left), IfVer: &was.ver}}, nil
}
