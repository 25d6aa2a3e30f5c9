package accounts

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits for devices.
const (
	maxDevices  = 1000 // in a list
	maxProvider = 32   // characters
	maxPush     = 2048 // bytes of a token
	maxClients  = 64   // client ids that a list shows of one device

)

// PushToken is a push token of a device. Only its own user sees the token itself.
type PushToken struct {
	Provider string `json:"provider"`
	Token    string `json:"token,omitempty"`
	SetAt    int64  `json:"set_at"` // ms since the epoch
}

// Device is a device of a user. It has a connection, a stored session, push tokens, a renewal secret, published keys, or
// several of these.
type Device struct {
	Device     string      `json:"device"` // the device of a login, or a client id
	Connected  bool        `json:"connected"`
	Node       string      `json:"node,omitempty"`
	Protocol   string      `json:"protocol,omitempty"`
	Transport  string      `json:"transport,omitempty"`
	Address    string      `json:"address,omitempty"`
	Since      int64       `json:"since,omitempty"`       // ms since the epoch, of the connection
	LastActive int64       `json:"last_active,omitempty"` // ms since the epoch; without a connection, when it ended
	Stored     bool        `json:"stored"`                // it has a session that outlives its connection
	Push       []PushToken `json:"push,omitempty"`
	Keys       bool        `json:"keys,omitempty"` // it has published keys

	RenewalExpiresAt int64 `json:"renewal_expires_at,omitempty"` // ms since the epoch; until then it gets tokens without the password

	Clients []string `json:"clients,omitempty" doc:"other client ids that use the login of this device, such as tabs of a browser; at most 64"`
	Current bool     `json:"current,omitempty" doc:"this call came from the device"`

	login string // the device for which its token was issued, if that has another name

	usedBy []string // ids of the logins without a device that have connected under this name
	setBy  []string // the same for those that have set its push tokens or keys
}

// DevicesInput are the params of devices.list.
type DevicesInput struct {
	User string `json:"user,omitempty" query:"-" doc:"another user, for admins and services"`
}

// DeviceList lists the devices of a user.
type DeviceList struct {
	User    string   `json:"user"`
	Devices []Device `json:"devices"`
	Missing []string `json:"missing,omitempty"` // nodes that did not answer
	More    bool     `json:"more,omitempty"`    // the list was cut
}

// KickInput are the params of devices.kick: one device, or all of them, optionally except one.
type KickInput struct {
	User   string `json:"user,omitempty" query:"-" doc:"another user, for admins and services"`
	Device string `json:"device,omitempty" doc:"the device or a client id, percent-encoded in a path"`
	All    bool   `json:"all,omitempty" query:"-"`
	Except string `json:"except,omitempty" query:"-" doc:"with all: the client id of the device to keep"`
}

// KickAllInput are the params of KickAllDevices.
type KickAllInput struct {
	User   string `json:"user,omitempty" query:"-" doc:"another user, for admins and services"`
	Except string `json:"except,omitempty" doc:"the client id of the device to keep"`
}

// Kicked is the result of devices.kick.
type Kicked struct {
	User    string   `json:"user"`
	Devices []string `json:"devices"`           // removed devices
	Missing []string `json:"missing,omitempty"` // nodes that did not answer: connections may still exist there
}

// PushInput are the params of devices.push. An empty token removes the token of the provider.
type PushInput struct {
	Device   string `json:"device" doc:"the client id, percent-encoded in a path"`
	Provider string `json:"provider" doc:"a provider of push.get, such as webpush or fcm; other names are for the webhook message.offline"`
	Token    string `json:"token" doc:"the provider's name for the device, at most 2,048 bytes; for webpush the subscription as JSON; empty deletes it"`
}

// PushSet is the result of devices.push.
type PushSet struct {
	Device   string `json:"device"`
	Provider string `json:"provider"`
	Set      bool   `json:"set"`
}

// deviceOwner returns the owner of the devices that a call is about, if the caller may see them.
func (s *Service) deviceOwner(id auth.Identity, user string) (string, error) {
	if err := guest.Refuse(id, "have devices"); err != nil {
		return "", err
	}
	switch {
	case user == "" || user == id.User:
		user = id.User
	case !topic.ValidUser(user):
		return "", calls.BadUser(user)
	case !id.Admin: // includes service keys with the scope users
		return "", problem.New(problem.Forbidden, "Only admins and services may manage other users' devices; omit user for your own.")
	}
	return user, s.calls.ProtectConfigured(id, id.Namespace, user)
}

// Devices lists the devices of a user, in byte order: their connections on all nodes, stored sessions and push tokens.
func (s *Service) Devices(ctx context.Context, id auth.Identity, in DevicesInput) (DeviceList, error) {
	user, err := s.deviceOwner(id, in.User)
	if err != nil {
		return DeviceList{}, err
	}
	all, missing, err := s.devicesOf(ctx, id.Namespace, user, user == id.User)
	if err != nil {
		return DeviceList{}, s.calls.StoreError(err)
	}
	out := DeviceList{User: user, Devices: make([]Device, 0, len(all)), Missing: missing}
	size := 0
	for _, d := range groupByLogin(all) {
		d.Current = user == id.User && d.Device == cmp.Or(id.TokenDevice, id.Device)
		size += deviceBytes(d)
		if len(out.Devices) == maxDevices || size > rpc.MaxPageItems {
			out.More = true
			break
		}
		out.Devices = append(out.Devices, *d)
	}
	return out, nil
}

// deviceBytes returns an upper bound for the size of a device as JSON. A byte of an id takes at most six bytes.
func deviceBytes(d *Device) int {
	n := 360 + 6*len(d.Device) + len(d.Node)
	for _, client := range d.Clients {
		n += 3 + 6*len(client)
	}
	for _, p := range d.Push {
		n += 64 + 6*(len(p.Provider)+len(p.Token))
	}
	return n
}

// devicesOf returns an item for each client id and each device of a login, in byte order.
func (s *Service) devicesOf(
	ctx context.Context, ns, user string, own bool,
) (out []*Device, missing []string, err error) {
	byID := map[string]*Device{}
	of := func(id string) *Device {
		if byID[id] == nil {
			byID[id] = &Device{Device: id}
			out = append(out, byID[id])
		}
		return byID[id]
	}
	connected, missing := s.shared.Online.Connected(ctx, ns, user)
	for _, x := range connected {
		d := of(x.Device)
		if d.Connected && d.Since > x.Since {
			continue // the session is being taken over
		}
		*d = Device{
			Device: x.Device, Connected: true, Node: x.Node, Protocol: x.Protocol, Transport: x.Transport, Address: x.Address,
			Since: x.Since, LastActive: x.LastActive, login: x.Login, usedBy: append(d.usedBy, x.LoginID),
		}
	}
	sessions, err := s.cfg.Store.SessionsOf(ns, user, maxDevices)
	if err != nil {
		return nil, nil, err
	}
	for _, session := range sessions {
		d := of(session.ID.Client)
		d.Stored, d.usedBy = true, append(d.usedBy, idWithoutDevice(session.Login))
		if !d.Connected {
			d.LastActive = session.EndedAt
			if session.LoginDevice != d.Device {
				d.login = session.LoginDevice
			}
			if session.Connected { // on a node that did not answer
				d.Connected, d.Node = slices.Contains(missing, session.Node), session.Node
			}
		}
	}
	pushes, err := s.cfg.Store.PushDevices(ns, user)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range pushes {
		d := of(p.Device)
		for _, t := range p.Tokens {
			push := PushToken{Provider: t.Provider, SetAt: t.At}
			if own {
				push.Token = t.Token
			}
			d.Push, d.setBy = append(d.Push, push), append(d.setBy, idWithoutDevice(t.Login))
		}
	}
	keys, err := s.cfg.Store.DeviceKeys(storage.UserKey{NS: ns, User: user})
	if err != nil {
		return nil, nil, err
	}
	for _, k := range keys {
		d := of(k.Device)
		d.Keys, d.setBy = true, append(d.setBy, idWithoutDevice(k.Login))
	}
	renewals, err := ValidRenewals(s.cfg.Store, ns, user)
	if err != nil {
		return nil, nil, err
	}
	for _, r := range renewals {
		of(r.Device).RenewalExpiresAt = r.Until
	}
	slices.SortFunc(out, func(a, b *Device) int { return cmp.Compare(a.Device, b.Device) })
	return out, missing, nil
}

// KickDevices removes devices on all nodes: it ends their logins and connections, and deletes stored sessions, push
// tokens, renewal secrets and keys. A device that logs in again counts as new.
func (s *Service) KickDevices(ctx context.Context, id auth.Identity, in KickInput) (Kicked, error) {
	user, err := s.deviceOwner(id, in.User)
	if err != nil {
		return Kicked{}, err
	}
	if (in.Device == "") == !in.All || !topic.ValidClientID(in.Device) || in.Except != "" && !in.All {
		return Kicked{}, problem.New(problem.BadPayload, `devices.kick takes {"device"}, {"all":true}, or {"all":true,"except"}.`)
	}
	all, missing, err := s.devicesOf(ctx, id.Namespace, user, false)
	if err != nil {
		return Kicked{}, s.calls.StoreError(err)
	}
	named := cmp.Or(in.Device, in.Except)
	login := named // a connection stands for the device of its token
	if i := slices.IndexFunc(all, func(d *Device) bool { return d.Device == named }); i >= 0 {
		login = cmp.Or(all[i].login, named)
	}
	out := Kicked{User: user, Devices: []string{}}
	for _, d := range all {
		if isNamed := named != "" && (d.Device == login || d.login == login); isNamed != in.All {
			out.Devices = append(out.Devices, d.Device)
		}
	}
	if !in.All && len(out.Devices) == 0 && len(missing) == 0 {
		return Kicked{}, problem.New(problem.NotFound, "%q has no device %.128q.", user, in.Device)
	}
	device, except := login, ""
	if in.All {
		device, except = "", login
	}
	// The connections close first, so that clients get this reason code.
	closing := s.shared.Online.Disconnect(ctx, id.Namespace, user, device, except)
	if cmd := s.logoutOf(id, &in, &out, login); cmd != nil {
		cmd.Logins = s.loginsOfDevice(id, all, cmd.Device)
		if _, err := s.calls.Write(ctx, cmd); err != nil {
			return Kicked{}, err
		}
	}
	var waits []func() (command.Result, error)
	for _, device := range out.Devices {
		session := storage.SessionID{NS: id.Namespace, User: user, Client: device}
		waits = append(waits, s.calls.Propose(ctx, &command.EndDevice{Session: session}))
	}
	for _, wait := range waits {
		if _, err := wait(); err != nil {
			return Kicked{}, err
		}
	}
	missing = append(missing, closing...)
	slices.Sort(missing)
	out.Missing = slices.Compact(missing)
	return out, nil
}

// logoutOf returns the command that revokes the tokens of removed devices. login is the device of the token with which
// the named device is connected, or that device itself.
func (s *Service) logoutOf(id auth.Identity, in *KickInput, out *Kicked, login string) *command.Logout {
	base := command.Logout{
		Key: storage.UserKey{NS: id.Namespace, User: out.User}, Keep: s.cfg.Auth.TokenLife().Milliseconds(),
	}
	if id.Service && id.User == out.User { // a key ends by its file
		return nil
	}
	if !in.All {
		base.Device = login
		return &base
	}
	if base.Devices = true; login != "" {
		base.Except = slices.Compact([]string{in.Except, login})
	}
	if l := auth.LoginOf(id); id.User == out.User && l.Device == "" && l.Client == "" { // the caller has no device
		base.Spared = l.ID
	}
	return &base
}

// KickAllDevices is KickDevices for all devices of a user, optionally except one.
func (s *Service) KickAllDevices(ctx context.Context, id auth.Identity, in KickAllInput) (Kicked, error) {
	return s.KickDevices(ctx, id, KickInput{User: in.User, All: true, Except: in.Except})
}

// SetPush sets a push token for a device of the caller. An empty token removes it. The device may still be unknown.
func (s *Service) SetPush(ctx context.Context, id auth.Identity, in PushInput) (PushSet, error) {
	if err := guest.Refuse(id, "have devices"); err != nil {
		return PushSet{}, err
	}
	if err := s.calls.ProtectConfigured(id, id.Namespace, id.User); err != nil {
		return PushSet{}, err
	}
	switch {
	case in.Device == "" || !topic.ValidClientID(in.Device):
		return PushSet{}, calls.BadDevice()
	case !topic.ValidType(in.Provider) || len(in.Provider) > maxProvider:
		return PushSet{}, problem.New(problem.BadPayload, "provider must be a name such as fcm or apns, of at most %d characters.", maxProvider)
	case len(in.Token) > maxPush || strings.IndexByte(in.Token, 0) >= 0:
		return PushSet{}, problem.New(problem.BadPayload, "token must be a text of at most %d bytes.", maxPush)
	}
	token, err := s.checkToken(id.Namespace, &in)
	if err != nil {
		return PushSet{}, err
	}
	cmd := &command.SetPush{
		Session: storage.SessionID{NS: id.Namespace, User: id.User, Client: in.Device}, Provider: in.Provider, Token: token,
	}
	cmd.Login = auth.StoredLogin(id)
	if _, err = s.calls.Write(ctx, cmd); err != nil {
		return PushSet{}, err
	}
	s.awaitPush(ctx, id.Namespace, &in)
	return PushSet{Device: in.Device, Provider: in.Provider, Set: in.Token != ""}, nil
}
