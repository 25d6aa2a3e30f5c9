package app

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/broker"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/passwords"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/secrets"
	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// JWTConfig returns the settings of auth.jwt.
func JWTConfig(c *config.Config) auth.JWTConfig {
	j, required := &c.Auth.JWT, claimValues(c.Auth.JWT.RequiredClaims)
	return auth.JWTConfig{
		HMACSecretFile: j.HMACSecretFile, HMACPreviousSecretFile: j.HMACPreviousSecretFile, PublicKeyFile: j.PublicKeyFile,
		JWKSURL: j.JWKSURL, JWKSCAFile: j.JWKSCAFile,
		Issuer: j.Issuer, Audience: j.Audience, RequiredClaims: required, AnonymousUsers: !j.RefuseAnonymous,
		UserClaim: j.UserClaim, NameClaims: j.NameClaims, PictureClaim: j.PictureClaim, RolesClaim: j.RolesClaim,
	}
}

// TokenConfig returns the settings that decide about the token of an issuer.
func TokenConfig(c *config.Config) auth.Config {
	o := &c.Auth.OIDC
	return auth.Config{
		JWT: JWTConfig(c), SSOIssuer: o.Issuer, SSORequired: claimValues(o.RequiredClaims), Guest: c.Auth.Guest,
	}
}

// claimValues groups a list of NAME=VALUE by name.
func claimValues(pairs []string) map[string][]string {
	values := map[string][]string{}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		name = strings.TrimSpace(name)
		values[name] = append(values[name], strings.TrimSpace(value))
	}
	return values
}

// openRules builds authentication, quotas, calls and the broker.
func (a *App) openRules(o *Options) error {
	c := a.cfg
	jwt := JWTConfig(c)
	jwt.Dial = a.dial
	if o.FS == nil {
		jwt.JWKSCache = filepath.Join(c.Node.DataDir, keysFile)
	}
	log := a.commands()
	remote, err := a.openHTTPLogin()
	if err != nil {
		return err
	}
	chain, err := auth.New(a.ctx, auth.Config{
		Trust: c.Auth.Trust, UsersFile: c.Auth.UsersFile, Guest: c.Auth.Guest, Admins: c.Auth.Admins, Auditors: c.Auth.Auditors,
		Accounts: a.store, Placement: a.store.Placement, ServiceKeysFile: c.Auth.ServiceKeysFile, Desks: deskNames(c),
		BackOff: c.Auth.BackOff, HashConcurrency: a.hashConcurrency(),
		LoginTTL: c.Auth.LoginTTL, GuestTTL: c.Auth.GuestTTL,
		RenewalTTL: c.Auth.RenewalTTL, Hook: a.custom.Login, Remote: remote, RemoteAdmins: c.Auth.HTTP.Superuser, Log: a.logOfCalls(log),
		JWT: jwt, SSOIssuer: c.Auth.OIDC.Issuer, AwaitCleared: a.awaitCleared, MayAwaitRestore: a.mayAwaitRestore,
		SSORequired: claimValues(c.Auth.OIDC.RequiredClaims), CatchUp: a.awaitLog, Behind: a.behind, Uses: a.store,
		SSOOnly: c.Auth.OIDC.IsRequired(), PasswordUsers: c.Auth.OIDC.PasswordUsers,
		Logger: a.log, WeakHashes: o.WeakHashes, GuestHook: a.custom.Guest,
		Tenants: a.store, OnlyCreated: c.Auth.Namespaces == "created",
	})
	if err != nil {
		return err
	}
	a.auth = chain
	dataFS := cmp.Or(o.FS, vfs.Default)
	a.passwords = passwords.Open(passwords.Config{
		Store: a.store, Auth: chain, Log: log, Logger: a.log,
		File: vfsdisk.SmallFile{FS: dataFS, Path: dataFS.PathJoin(c.Node.DataDir, passwordsFile)},
	})
	a.onStop("auth", func(context.Context) error { chain.Close(); return nil })

	if err := a.openPush(); err != nil {
		return err
	}
	if err := a.openWebhooks(); err != nil {
		return err
	}
	a.roster = newRoster(a.rosterEntry)
	a.roster.onEntry = func(n nodeEntry) { a.alerts.Hear(n.Name, n.Alerts) }
	a.quotas = newQuotas(&c.Limits)
	kind, _ := command.ParseRoomKind(c.Rooms.AutoCreate)
	a.writers = turns.NewGate[storage.UserKey](log.Space, a.node.FreeCommands)
	a.calls = calls.New(calls.Config{
		Log: a.logOfCalls(log), Store: a.store, Auth: chain, Before: a.before, AutoCreate: kind,
		Limits: a.limits, RoomMembers: c.Rooms.Members, Rooms: a.quotas.rooms, Refusals: a.refusals,
		Guests: newRoomGuests(c),
		Events: a.events, NoSearch: !c.Search.Enabled, Logger: a.log, Online: online{a}, Relations: a.store,
		OwnAttributes: c.Auth.OwnAttributes, Desks: deskNames(c), Visitors: a.quotas.visitors, HashKey: a.secrets.HashKey,
		BackendOnly: c.Auth.BackendOnly, Barrier: a.awaitLog, Writers: a.writers, AlignTime: a.node.AlignTime,
		Files: func() bool { return c.Files.Enabled }, CheckDeskSettings: support.CheckSettings,
		InACL: func(ns, user string) bool { return a.policy.Load().Names(ns, user) },
	})
	a.secrets = secrets.Keeper{
		Store: a.store, Auth: chain, Calls: a.calls, Barrier: a.awaitLog, OnRetire: func() { a.broker.Recheck() },
	}
	a.openUploads()
	a.openStreams()
	a.openCDN()
	if err := a.joinCalls(o); err != nil {
		return err
	}
	if err := a.openSSO(); err != nil {
		return err
	}
	a.rules = &publish.Rules{Access: access.Access{Rooms: a.store}, Posting: a.calls}
	var peers broker.Peers // nil for a node without a cluster: it has no peers
	if c.Cluster.HasPeers() {
		peers = a.node.Peers()
	}
	a.broker = broker.New(broker.Config{
		Node: a.nodeName(), Boot: a.node.Boot(), Store: a.store, Log: log, Peers: peers, Auth: chain, Calls: a.calls, Table: a.table, Before: a.before,
		UserNews: a.people.Changed, Members: func() int { return len(a.node.Members()) },
		Streams: a.streams, Ready: a.ready, Elsewhere: a.roster.Elsewhere, LineageID: a.secrets.LineageID,
		Rules: a.rules, Visibility: presence.Visibility{Rooms: a.store, Relations: a.store, BackendOnly: c.Auth.BackendOnly},
		Quotas: a.quotas.users, PlainQuotas: a.quotas.plain, Addresses: a.quotas.addresses, Logins: a.quotas.logins, Refusals: a.refusals,
		PresenceGrace: c.Rooms.Grace, LiveTTL: c.Rooms.LiveTTL, TypingTTL: c.Rooms.TypingTTL,
		Limits: a.brokerLimits(c), Logger: a.log.With("component", "broker"), Alone: !c.Node.IOUring, Version: a.version,
		Events: a.events, CopyPerID: c.Plain.Overlap == "each", Writers: a.writers, Backends: a.backends.Backends,
		OnCheers: a.cdn.AddCheers, Cores: a.cores,
	})
	return errors.Join(a.secrets.Load(), a.loadPolicy(), a.loadDesks(), a.loadMail(c))
}

// endWithdrawnKeys closes the connections whose token's key has left auth.jwt.jwks_url, until the node stops.
func (a *App) endWithdrawnKeys() {
	for {
		select {
		case <-a.ctx.Done():
			return
		case <-a.auth.KeysWithdrawn():
			a.broker.Recheck()
		}
	}
}

// newRoomGuests returns the guest access of a public room whose creator chooses none.
func newRoomGuests(c *config.Config) command.GuestAccess {
	guest, _ := command.ParseGuestAccess(c.Rooms.Guest)
	return guest
}
