package app

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// firstUserCommands returns the commands that register the admin of madang init. The log refuses them for a user who
// exists or was deleted.
func (a *App) firstUserCommands() (all []command.Command) {
	for name, hash := range a.auth.FirstPasswords() {
		ns, user, err := auth.SplitLogin(name, topic.DefaultNamespace)
		if err != nil {
			a.log.Warn("cannot register a user of auth.users_file", "user", name, "err", err)
		} else if u, _ := a.store.User(ns, user); u == nil || !u.There && u.Deleted == "" {
			all = append(all, &command.PutUser{Key: storage.UserKey{NS: ns, User: user}, By: command.Actor{Admin: true}, Register: true, Hash: &hash})
		}
	}
	return all
}
