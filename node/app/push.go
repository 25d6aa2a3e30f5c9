package app

import (
	"context"

	"github.com/madang-chat/madang/chat/push"
	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// vapidSecretName names the cluster's key for Web Push.
const vapidSecretName = "vapid"

// openPush reads the keys of the push providers.
func (a *App) openPush() error {
	settings, err := a.pushSettings(a.cfg, nil)
	if err != nil {
		return err
	}
	a.push = push.NewService(push.ServiceConfig{
		Store: a.store, Log: a.commands(), Logger: a.log, MayPush: a.auth.MayPush,
		WebhookGetsTokens: func(ns string) bool { return a.webhooks.GetsTokens(storage.RoomKey{NS: ns}) },
	}, settings)
	a.metrics.MustRegister(a.push.Collector())
	a.onStop("push", func(context.Context) error { a.push.Settings().Providers.Close(); return nil })
	return nil
}

// reloadPush applies the section push of a new configuration. If a part of it is invalid, all old settings stay in use.
func (a *App) reloadPush(c *config.Config) error {
	settings, err := a.pushSettings(c, a.push.Settings().Providers)
	if err == nil {
		a.push.Reload(settings)
		a.pushSender.Reload()
	}
	return err
}

// checkPush reads the keys of the push providers as a node does. It returns an error for each that cannot be used; its
// text begins with the key of the configuration.
func checkPush(c *config.Config) []error {
	_, err := provider.Open(providersOf(c), nil)
	if all, ok := err.(interface{ Unwrap() []error }); ok {
		return all.Unwrap()
	}
	return nil
}

func providersOf(c *config.Config) provider.Config {
	pc := provider.Config{Contact: c.Push.Contact, VAPIDKeyFile: c.Push.VAPIDKeyFile, CAFile: c.Push.CAFile, AllowPrivate: c.Push.AllowPrivate}
	for _, p := range c.Push.Providers {
		pc.Apps = append(pc.Apps, provider.App{
			Name: p.Name, Service: p.Service, Namespace: p.Namespace, KeyFile: p.KeyFile, KeyID: p.KeyID, TeamID: p.TeamID, Topic: p.Topic,
			Sandbox: p.Sandbox, AppDisplays: p.Display == "app", URL: p.URL, CAFile: p.CAFile, AllowPrivate: p.AllowPrivate,
		})
	}
	return pc
}

func (a *App) pushSettings(c *config.Config, previous *provider.Set) (*push.Settings, error) {
	pc := providersOf(c)
	pc.Dial, pc.Secret = a.dial, func() ([]byte, error) { return a.store.Secret(vapidSecretName) }
	providers, err := provider.Open(pc, previous)
	if err != nil {
		return nil, err
	}
	content, _ := push.ContentNamed(c.Push.Content)
	return &push.Settings{Providers: providers, Content: content, TTL: c.Push.TTL}, nil
}

// pushStartCommands returns the command that gives a cluster its key for Web Push, if it has none. The key is made also
// while Web Push is off, so that a reload can turn it on.
func (a *App) pushStartCommands() []command.Command {
	if key, err := a.store.Secret(vapidSecretName); key != nil || err != nil {
		return nil
	}
	return []command.Command{&command.Secret{Name: vapidSecretName, Value: provider.NewSecret()}}
}
