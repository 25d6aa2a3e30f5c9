package support

import (
	"cmp"
	"time"
)

// presentFor is how long an operator without a connection counts as present after an action. A tool that uses only HTTP has none.
const presentFor = 30 * time.Second

// isStaffed reports whether a new ticket would reach an operator on duty.
func (v *Visitors) isStaffed(ns string) (bool, error) {
	onDuty, err := OnDuty(v.Store, ns)
	if err != nil || len(onDuty) == 0 {
		return false, err
	}
	for _, user := range onDuty {
		getsPushes, err := v.getsPushes(ns, user)
		if err != nil || getsPushes || v.Online.UserPresence(ns, user).Devices > 0 {
			return err == nil, err
		}
	}
	duty, dutyErr := readStored[struct{}](v.Store, deskRoomOf(ns), dutyKey)
	tickets, err := v.tickets.get(v.Store, ns)
	if err := cmp.Or(err, dutyErr); err != nil {
		return false, err
	}
	for _, user := range onDuty {
		at := tickets.claimedAt[user] // of the operator's last action
		if user == duty.by {
			at = max(at, duty.at)
		}
		if at+presentFor.Milliseconds() > v.Store.Now() {
			if u, err := v.Store.User(ns, user); err != nil || u == nil || u.NotBefore < at { // no logout of all devices has followed
				return err == nil, err
			}
		}
	}
	return false, nil
}

// getsPushes reports whether an operator has a push token to which the alerts of the desk are sent.
func (v *Visitors) getsPushes(ns, user string) (bool, error) {
	devices, err := v.Store.PushDevices(ns, user)
	for _, d := range devices {
		for _, token := range d.Tokens {
			if v.Notifies(deskRoomOf(ns), token.Provider) && v.MayPush(ns, user, &token) {
				return true, nil
			}
		}
	}
	return false, err
}
