package app

import (
	"fmt"

	"github.com/madang-chat/madang/chat/push"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
)

// openPushSender subscribes the sender of pushes to the feed, if a provider is configured.
func (a *App) openPushSender() error {
	a.pushSender = push.NewSender(push.SenderConfig{
		Service: a.push, Store: a.store, Follower: a.follower, Logger: a.log.With("component", "push"), IsOnline: a.people.IsOnline,
		TagKey: func(ns string) []byte { return auth.DeriveKey(a.secrets.HashKey(ns), "madang push tags 1") },
	})
	a.metrics.MustRegister(a.pushSender.Collector())
	return a.checkFeedReaders(a.cfg)
}

// checkFeedReaders refuses a configuration whose webhooks leave no position in the feed for push or reminders.
func (a *App) checkFeedReaders(c *config.Config) error {
	most, reminding := storage.MaxWebhooks, 0
	if a.custom.Event != nil {
		most--
	}
	if c.Push.Contact != "" || len(c.Push.Providers) > 0 {
		most--
		if len(c.Webhooks) > most {
			return fmt.Errorf("a node with push may have at most %d webhooks; remove some, or join them with a filter", most)
		}
	}
	for i := range c.Webhooks {
		if c.Webhooks[i].Reminds() {
			reminding++
		}
	}
	if reminding > 0 && len(c.Webhooks)+reminding > most {
		return fmt.Errorf("this node may have at most %d webhooks, and each with user.unread counts twice; remove some", most)
	}
	return nil
}
