package app

import (
	"context"
	"errors"

	"github.com/madang-chat/madang/chat/unread"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/node/config"
)

// openWebhooks starts the webhooks and the before-send hook of the configuration, and the hooks of the program.
func (a *App) openWebhooks() error {
	a.follower = feed.New(feed.Config{Store: a.store, Log: a.commands(), Leader: a.node, Logger: a.log.With("component", "webhooks")})
	a.webhooks = webhook.New(webhook.Config{
		Store: a.store, Follower: a.follower, Logger: a.log, Program: a.custom.Event, ProgramForUsers: a.custom.UserEvent,
	})
	a.people = webhook.NewUserEvents(webhook.UserEventsConfig{
		Hooks: a.webhooks, Store: a.store, Leader: a.node, Grace: a.cfg.Rooms.Grace, EmailOf: a.visitorEmail,
		MayPush: a.auth.MayPush, IsLockedOut: a.auth.IsLockedOut,
		IsPushed: func(ns, provider string) bool { return a.pushSender.Serves(ns, provider) },
	})
	a.before = beforesend.New(a.store, a.log)
	program := beforesend.Program{Message: a.custom.Message, Deletion: a.custom.Deletion, Reaction: a.custom.Reaction}
	a.before.SetProgram(program, func() int { return int(a.limits().Message) })
	a.onStop("before_send", func(context.Context) error { a.before.Close(); return nil })
	return errors.Join(a.openPushSender(), a.webhooks.Set(a.webhooksOf(a.cfg)), a.setBeforeSend(a.cfg))
}

func (a *App) setBeforeSend(c *config.Config) error {
	a.before.RestrictOverrides(c.Hooks.BeforeSend.Overrides == "admins")
	return a.before.Set(a.beforeSendOf(c))
}

func (a *App) beforeSendOf(c *config.Config) *beforesend.Hook {
	b := &c.Hooks.BeforeSend
	if b.URL == "" {
		return nil
	}
	return &beforesend.Hook{
		Target: webhook.Target{
			URL: b.URL, SecretFile: b.SecretFile, CAFile: b.CAFile, AllowPrivate: b.AllowPrivate, Timeout: b.Timeout, Dial: a.dial,
		},
		Closed: b.OnFailure == "closed", Rooms: b.Rooms, Concurrency: b.Concurrency, Message: int(c.Limits.Message),
	}
}

func (a *App) webhooksOf(c *config.Config) (out []webhook.Hook) {
	for i := range c.Webhooks {
		w := &c.Webhooks[i]
		hook := webhook.Hook{
			Name: w.Name,
			Target: webhook.Target{
				URL: w.URL, SecretFile: w.SecretFile, CAFile: w.CAFile, AllowPrivate: w.AllowPrivate, Timeout: w.Timeout, Dial: a.dial,
			},
			Filter:      webhook.Filter{Events: w.Events, Namespaces: w.Namespaces, Rooms: w.Rooms},
			Concurrency: w.Concurrency, Retries: w.RetryTimes(), HoldUp: w.HoldUp(),
		}
		if w.Reminds() {
			hook.Reminders = &unread.Reminders{
				Hook: w.Name, After: w.UnreadAfter, Repeat: w.UnreadRepeat, WantsRoom: hook.Filter.WantsRoom,
				IsLockedOut: a.auth.IsLockedOut,
				Store:       a.store, Follower: a.follower, Push: a.pushSender, Logger: a.log.With("component", "webhooks"),
			}
		}
		out = append(out, hook)
	}
	return out
}

// ReloadHooks applies the push providers, the alerts, the webhooks and the before-send hook of a new configuration. If one of them is
// invalid, the old one stays in use and the error names it.
func (a *App) ReloadHooks(c *config.Config) error {
	if err := a.checkFeedReaders(c); err != nil {
		return err
	}
	return errors.Join(a.reloadPush(c), a.loadMail(c), a.reloadAlerts(c),
		a.webhooks.Set(a.webhooksOf(c)), a.setBeforeSend(c))
}
