package app

import (
	"fmt"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// deskNames returns the namespaces that have a support desk.
func deskNames(c *config.Config) (names access.Desks) {
	for _, d := range c.Support {
		names = append(names, d.Namespace)
	}
	return names
}

// deskOrigins returns the sites that may show the panel, by desk.
func deskOrigins(c *config.Config) map[string][]string {
	origins := map[string][]string{}
	for _, d := range c.Support {
		origins[d.Namespace] = d.Origins
	}
	return origins
}

// readDesks returns the desks with their secrets. The error begins with its key.
func readDesks(c *config.Config) (desks []support.Desk, err error) {
	for i, d := range c.Support {
		desk := support.Desk{Namespace: d.Namespace, Origins: d.Origins}
		if d.IdentitySecretFile != "" {
			if desk.Secrets, err = auth.ReadCustomerSecrets(d.IdentitySecretFile); err != nil {
				return nil, fmt.Errorf("%s: %w", config.DeskKey(i, "identity_secret_file"), err)
			}
		}
		desks = append(desks, desk)
	}
	return desks, nil
}

// loadDesks reads the secrets of the desks with which the node has started.
func (a *App) loadDesks() error {
	desks, err := readDesks(a.cfg)
	if err == nil {
		a.desks.Store(&desks)
	}
	return err
}

// visitorRows returns the calls that admit visitors.
func (a *App) visitorRows() []*rpc.Call {
	v := &support.Visitors{
		Accounts: a.accounts,
		Desks:    func() []support.Desk { return *a.desks.Load() }, ClusterKey: a.secrets.HashKey,
		Calls: a.calls, Store: a.store, MayPush: a.auth.MayPush,
		Online: online{a}, Token: a.auth.VisitorToken, Barrier: a.barrier, Arrivals: a.quotas.arrivals,
		MaxTickets: func() int { return a.limits().Tickets }, Files: a.cfg.Files.Enabled, CheckNamespace: a.auth.CheckNamespace, HasMail: a.hasMail,
	}
	v.Notifies = func(k storage.RoomKey, provider string) bool {
		return a.pushSender.Serves(k.NS, provider) || a.webhooks.GetsTokens(k)
	}
	return v.Rows()
}

// startDeskJobs starts the job of each support desk. A node without a desk starts nothing.
func (a *App) startDeskJobs() {
	for _, d := range *a.desks.Load() {
		job := &support.Job{Desk: d, Store: a.store, Log: a.commands(), Leader: a.node, Logger: a.log.With("component", "support")}
		job.Keep = a.ageInForce(command.DeskSetting + d.Namespace)
		job.Mailer = support.Mailer{
			IsEnabled: a.hasMail, Send: a.sendMail, PagesURL: a.pagesURL(), ClusterKey: a.secrets.HashKey,
			Token: a.auth.VisitorToken,
		}
		a.runAtFloor(func() { job.Run(a.ctx) })
	}
}

// visitorEmail returns the address that a visitor has left in a conversation, and "" for any other user.
func (a *App) visitorEmail(k storage.RoomKey, user string) (string, error) {
	if !deskNames(a.cfg).ReservesUser(k.NS, user) {
		return "", nil
	}
	contact, err := support.ReadContact(a.store, k, user)
	return contact.Email, err
}
