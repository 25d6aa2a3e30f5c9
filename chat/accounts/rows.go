package accounts

import (
	"slices"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
)

// Rows returns the calls about accounts. Package api has the routes that issue a token.
func (s *Service) Rows() []*calls.Call {
	return slices.Concat(s.loginRows(), s.userRows(), s.settingsRows(), s.deviceRows())
}

func (s *Service) loginRows() []*calls.Call {
	return calls.About("auth",
		calls.Define("whoami", "GET /whoami", 0, "Get the identity of the caller", s.Whoami),
		calls.Define("logout", "POST /auth/logout", auth.ScopeUsers,
			"End a token, a device, or all logins of a user\n"+
				"All nodes refuse the tokens. Connections, stored sessions, push tokens and keys end.",
			s.Logout, calls.NotFound),
		calls.Define("register_token", "POST /auth/register_token", auth.ScopeUsers,
			"Get a token with which a user can register, as an admin", s.RegisterToken, calls.Creates, calls.NoQuota),
	)
}

func (s *Service) userRows() []*calls.Call {
	const byLink = calls.NoRPC | calls.NoLogin | calls.NoQuota | calls.NotFound | calls.Conflict
	return calls.About("users",
		calls.Define("user.register", "POST /users", auth.ScopeUsers,
			"Register a user\n"+
				"auth.register sets who may register. Admins, and API keys with the scope users, always may.",
			s.UserRegister, calls.Creates, calls.Conflict, calls.NoQuota, calls.NoLogin),
		calls.Define("user.search", "GET /users", auth.ScopeUsers,
			"Find users by a part of their id or name\nThose whose id or name begins with it come first.",
			s.UserSearch, calls.Strong, calls.Heavy),
		calls.Define("user.get", "GET /users/{user}", auth.ScopeUsers, "Get a user", s.UserGet, calls.Strong),
		calls.Define("profiles", "POST /profiles", auth.ScopeUsers,
			"Get up to 100 users at once", s.Profiles, calls.Strong, calls.NoQuota),
		calls.Define("user.set", "PATCH /users/{user}", auth.ScopeUsers,
			"Change a user", s.UserSet, calls.Conflict, calls.Conditional, calls.NeedsBody),
		calls.Define("password.link", "POST /users/{user}/password-link", auth.ScopeUsers,
			"Get a link that invites a user or resets their password, as an admin\n"+
				"It works once. It ends the user's last link, and ends with the rights of its maker.",
			s.CreatePasswordLink, calls.Creates, calls.Conflict, calls.NoQuota),
		calls.Define("password.check", "POST /auth/password-link", 0,
			"Get the user of a password link, without using it up", s.CheckPasswordLink, byLink),
		calls.Define("password.set", "POST /auth/password", 0,
			"Set a password with a link\nAll logins of the user end.", s.UsePasswordLink, byLink),
		calls.Define("imports.check", "GET /imports/check", auth.ScopeAdmin,
			"Check whether a name is free for an import, and whether its source was deleted, as an admin",
			s.CheckImport, calls.Strong, calls.NoRPC),
		calls.Define("user.delete", "DELETE /users/{user}", auth.ScopeUsers,
			"Delete a user", s.UserDelete, calls.Conflict, calls.Conditional),
	)
}

func (s *Service) settingsRows() []*calls.Call {
	return calls.About("people",
		calls.Define("settings.get", "GET /me/settings", auth.ScopeUsers,
			"Get your private settings", s.Settings, calls.Strong),
		calls.Define("settings.set", "PATCH /me/settings", auth.ScopeUsers,
			"Change some of your private settings\nAll devices of the user get the change on me/settings.",
			s.SetSettings, calls.Conflict, calls.Conditional),
	)
}

func (s *Service) deviceRows() []*calls.Call {
	const afterKick = "\nThe node revokes the device's tokens and refresh token, closes its connection, " +
		"and deletes its stored session, push tokens and keys. missing names the nodes that did not answer."
	return calls.About("devices",
		calls.Define("devices.list", "GET /me/devices", auth.ScopeUsers,
			"List your devices", s.Devices, calls.NotFound),
		calls.Define("devices.listOf", "GET /users/{user}/devices", auth.ScopeUsers,
			"List the devices of a user, as an admin or a service", s.Devices, calls.NoRPC),
		calls.Define("devices.kick", "DELETE /me/devices/{device}", auth.ScopeUsers,
			"Remove one of your devices"+afterKick, s.KickDevices),
		calls.Define("devices.kickAll", "DELETE /me/devices", auth.ScopeUsers,
			"Remove your devices"+afterKick, s.KickAllDevices, calls.NoRPC, calls.NotFound),
		calls.Define("devices.kickOf", "DELETE /users/{user}/devices/{device}", auth.ScopeUsers,
			"Remove a device of a user, as an admin or a service"+afterKick, s.KickDevices, calls.NoRPC),
		calls.Define("devices.kickAllOf", "DELETE /users/{user}/devices", auth.ScopeUsers,
			"Remove the devices of a user, as an admin or a service"+afterKick, s.KickAllDevices, calls.NoRPC),
		calls.Define("devices.push", "PUT /me/devices/{device}/push", auth.ScopeUsers,
			"Set the push token of one of your devices", s.SetPush),
		calls.Define("keys.set", "PUT /me/devices/{device}/keys", auth.ScopeUsers,
			"Publish the public keys of one of your devices", s.SetKeys, calls.Conflict),
		calls.Define("keys.get", "GET /users/{user}/keys", auth.ScopeUsers,
			"Get the public keys of a user's devices", s.Keys, calls.Strong),
		calls.Define("keys.upload", "POST /me/devices/{device}/keys/packages", auth.ScopeUsers,
			"Add one-time key packages to one of your devices, or count them",
			s.UploadKeys, calls.LargeBody, calls.Conflict),
		calls.Define("keys.claim", "POST /users/{user}/keys/claim", auth.ScopeUsers,
			"Take one key package of each device of a user", s.ClaimKeys, calls.Conflict),
	)
}
