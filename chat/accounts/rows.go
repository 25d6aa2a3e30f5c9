package accounts

import (
	"slices"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
)

// Rows returns the calls about accounts. Package api has the routes that issue a token.
func (s *Service) Rows() []*rpc.Call {
	return slices.Concat(s.loginRows(), s.userRows(), s.settingsRows(), s.deviceRows())
}

func (s *Service) loginRows() []*rpc.Call {
	return rpc.About("auth",
		rpc.Define("whoami", "GET /whoami", 0, "Get the identity of the caller", s.Whoami),
		rpc.Define("logout", "POST /auth/logout", auth.ScopeUsers,
			"End a token, a device, or all logins of a user\n"+
				"All nodes refuse the tokens. Connections, stored sessions, push tokens and keys end.",
			s.Logout, rpc.NotFound, rpc.InSuspended),
		rpc.Define("register_token", "POST /auth/register_token", auth.ScopeUsers,
			"Get a token with which a user can register, as an admin", s.RegisterToken, rpc.Creates, rpc.NoQuota),
	)
}

func (s *Service) userRows() []*rpc.Call {
	const byLink = rpc.NoRPC | rpc.NoLogin | rpc.NoQuota | rpc.NotFound | rpc.Conflict
	return rpc.About("users",
		rpc.Define("user.register", "POST /users", auth.ScopeUsers,
			"Register a user\n"+
				"auth.register sets who may register. Admins, and API keys with the scope users, always may.",
			s.UserRegister, rpc.Creates, rpc.Conflict, rpc.NoQuota, rpc.NoLogin),
		rpc.Define("user.search", "GET /users", auth.ScopeUsers,
			"Find users by a part of their id or name\nThose whose id or name begins with it come first.",
			s.UserSearch, rpc.Strong, rpc.Heavy),
		rpc.Define("user.get", "GET /users/{user}", auth.ScopeUsers, "Get a user", s.UserGet, rpc.Strong, rpc.InSuspended),
		rpc.Define("profiles", "POST /profiles", auth.ScopeUsers,
			"Get up to 100 users at once", s.Profiles, rpc.Strong, rpc.NoQuota),
		rpc.Define("user.set", "PATCH /users/{user}", auth.ScopeUsers,
			"Change a user", s.UserSet, rpc.Conflict, rpc.Conditional, rpc.NeedsBody),
		rpc.Define("password.link", "POST /users/{user}/password-link", auth.ScopeUsers,
			"Get a link that invites a user or resets their password, as an admin\n"+
				"It works once. It ends the user's last link, and ends with the rights of its maker.",
			s.CreatePasswordLink, rpc.Creates, rpc.Conflict, rpc.NoQuota),
		rpc.Define("password.check", "POST /auth/password-link", 0,
			"Get the user of a password link, without using it up", s.CheckPasswordLink, byLink),
		rpc.Define("password.set", "POST /auth/password", 0,
			"Set a password with a link\nAll logins of the user end.", s.UsePasswordLink, byLink),
		rpc.Define("imports.check", "GET /imports/check", auth.ScopeAdmin,
			"Check whether a name is free for an import, and whether its source was deleted, as an admin",
			s.CheckImport, rpc.Strong, rpc.NoRPC),
		rpc.Define("user.delete", "DELETE /users/{user}", auth.ScopeUsers,
			"Delete a user", s.UserDelete, rpc.Conflict, rpc.Conditional, rpc.InSuspended),
	)
}

func (s *Service) settingsRows() []*rpc.Call {
	return rpc.About("people",
		rpc.Define("settings.get", "GET /me/settings", auth.ScopeUsers,
			"Get your private settings", s.Settings, rpc.Strong),
		rpc.Define("settings.set", "PATCH /me/settings", auth.ScopeUsers,
			"Change some of your private settings\nAll devices of the user get the change on me/settings.",
			s.SetSettings, rpc.Conflict, rpc.Conditional),
	)
}

func (s *Service) deviceRows() []*rpc.Call {
	const afterKick = "\nThe node revokes the device's tokens and refresh token, closes its connection, " +
		"and deletes its stored session, push tokens and keys. missing names the nodes that did not answer."
	return rpc.About("devices",
		rpc.Define("devices.list", "GET /me/devices", auth.ScopeUsers,
			"List your devices", s.Devices, rpc.NotFound),
		rpc.Define("devices.listOf", "GET /users/{user}/devices", auth.ScopeUsers,
			"List the devices of a user, as an admin or a service", s.Devices, rpc.NoRPC),
		rpc.Define("devices.kick", "DELETE /me/devices/{device}", auth.ScopeUsers,
			"Remove one of your devices"+afterKick, s.KickDevices),
		rpc.Define("devices.kickAll", "DELETE /me/devices", auth.ScopeUsers,
			"Remove your devices"+afterKick, s.KickAllDevices, rpc.NoRPC, rpc.NotFound),
		rpc.Define("devices.kickOf", "DELETE /users/{user}/devices/{device}", auth.ScopeUsers,
			"Remove a device of a user, as an admin or a service"+afterKick, s.KickDevices, rpc.NoRPC),
		rpc.Define("devices.kickAllOf", "DELETE /users/{user}/devices", auth.ScopeUsers,
			"Remove the devices of a user, as an admin or a service"+afterKick, s.KickAllDevices, rpc.NoRPC),
		rpc.Define("devices.push", "PUT /me/devices/{device}/push", auth.ScopeUsers,
			"Set the push token of one of your devices", s.SetPush),
		rpc.Define("keys.set", "PUT /me/devices/{device}/keys", auth.ScopeUsers,
			"Publish the public keys of one of your devices", s.SetKeys, rpc.Conflict),
		rpc.Define("keys.get", "GET /users/{user}/keys", auth.ScopeUsers,
			"Get the public keys of a user's devices", s.Keys, rpc.Strong),
		rpc.Define("keys.upload", "POST /me/devices/{device}/keys/packages", auth.ScopeUsers,
			"Add one-time key packages to one of your devices, or count them",
			s.UploadKeys, rpc.LargeBody, rpc.Conflict),
		rpc.Define("keys.claim", "POST /users/{user}/keys/claim", auth.ScopeUsers,
			"Take one key package of each device of a user", s.ClaimKeys, rpc.Conflict),
	)
}
