package accounts

import (
	"cmp"
	"maps"
	"slices"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage/command"
)

// groupByLogin merges each client id into the device for which its token was issued, and returns the devices in byte order.
// The tabs of a browser are then one device.
func groupByLogin(all []*Device) []*Device {
	byName := map[string]*Device{}
	named := func(name string) *Device {
		if byName[name] == nil {
			byName[name] = &Device{Device: name}
		}
		return byName[name]
	}
	for _, d := range all {
		named(cmp.Or(d.login, d.Device)).merge(d)
		if d.RenewalExpiresAt != 0 { // the secret belongs to the login of this name, whichever token the client id uses
			named(d.Device).RenewalExpiresAt = d.RenewalExpiresAt
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b *Device) int { return cmp.Compare(a.Device, b.Device) })
}

// merge adds a client id to a device. The device shows the connection that was active last.
func (d *Device) merge(client *Device) {
	if client.Connected && !d.Connected || client.Connected == d.Connected && client.LastActive >= d.LastActive {
		d.Connected, d.Node, d.Protocol, d.Transport = client.Connected, client.Node, client.Protocol, client.Transport
		d.Address, d.Since, d.LastActive = client.Address, client.Since, client.LastActive
	}
	d.Stored, d.Keys = d.Stored || client.Stored, d.Keys || client.Keys
	d.Push = append(d.Push, client.Push...)
	if client.Device != d.Device && len(d.Clients) < maxClients {
		d.Clients = append(d.Clients, client.Device)
	}
}

// idWithoutDevice returns the id of a login that names no device, and otherwise "". l may be nil.
func idWithoutDevice(l *command.Login) string {
	if l == nil || l.Device != "" {
		return ""
	}
	return l.ID
}

// loginsOfDevice returns the ids of the logins that a device has used without naming it, so that they are revoked with
// it. The caller's own login is among them only if the device has connected with it, since a login can also set the
// push token or the keys of another device.
func (s *Service) loginsOfDevice(caller auth.Identity, all []*Device, device string) (ids []string) {
	i := slices.IndexFunc(all, func(d *Device) bool { return d.Device == device })
	if i < 0 {
		return nil
	}
	own := auth.LoginOf(caller).ID
	for _, id := range slices.Concat(all[i].usedBy, all[i].setBy) {
		if id != "" && !slices.Contains(ids, id) && (id != own || slices.Contains(all[i].usedBy, id)) {
			ids = append(ids, id)
		}
	}
	return ids
}
