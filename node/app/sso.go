package app

import (
	"cmp"

	"github.com/madang-chat/madang/chat/sso"
	"github.com/madang-chat/madang/internal/leading"
)

// openSSO sets up single sign-on, if auth.oidc names an issuer.
func (a *App) openSSO() (err error) {
	o := &a.cfg.Auth.OIDC
	if o.Issuer == "" {
		return nil
	}
	a.sso, err = sso.New(sso.Config{
		Issuer: o.Issuer, ClientID: o.ClientID, ClientSecretFile: o.ClientSecretFile, CAFile: o.CAFile, Scopes: o.Scopes,
		RedirectURL: func() string { return cmp.Or(o.RedirectURL, a.pagesURL()+sso.CallbackPath) },
		Required:    claimValues(o.RequiredClaims), Admins: claimValues(o.AdminClaims), RefreshInterval: o.RefreshInterval,
		Calls: a.calls, Store: a.store, Auth: a.auth, Accounts: a.accounts, Dial: a.dial, Logger: a.log, Running: a.ctx,
	})
	return err
}

// keepGrants refreshes the provider's tokens while this node leads. A copy has the tokens of its original, and their
// use would log out the original's users.
func (a *App) keepGrants() {
	if a.sso != nil && !a.cfg.IsCopy {
		leading.Run(a.ctx, a.node, a.sso.KeepGrants)
	}
}
