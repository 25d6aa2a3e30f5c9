package accounts

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	maxKeyPackage = 7 << 10 // bytes; a reply over MQTT has space for one of each device
	claimsPerHour = 20      // of one user at another user's device, on each node
	claimTries    = 5
)

// KeysUploadInput are the params of keys.upload.
type KeysUploadInput struct {
	Device     string            `json:"device" doc:"a device with published keys, percent-encoded in a path"`
	Packages   []json.RawMessage `json:"packages,omitempty" doc:"one-time keys in any JSON form, at most 7 KiB each; a repeat adds none twice"`
	LastResort json.RawMessage   `json:"last_resort,omitempty" doc:"the package that claims get when no other is left"`
	Replaces   bool              `json:"replace,omitempty" doc:"first remove the stored packages and the last resort"`

	ExpiresAt int64 `json:"expires_at,omitempty" doc:"when the packages of this call expire, in ms; absent = never"`
}

// KeysUploaded is the result of keys.upload.
type KeysUploaded struct {
	Device        string `json:"device"`
	Unused        int    `json:"unused" doc:"number of packages that nobody has claimed"`
	HasLastResort bool   `json:"last_resort" doc:"the device has a last resort"`
}

// KeysClaimInput are the params of keys.claim.
type KeysClaimInput struct {
	User   string `json:"user" doc:"name of the user"`
	Device string `json:"device,omitempty" doc:"only this device; absent = all"`
}

// ClaimedPackage is the key package of one device.
type ClaimedPackage struct {
	Device       string          `json:"device"`
	Package      json.RawMessage `json:"package,omitempty" doc:"absent if the device has none"`
	IsLastResort bool            `json:"last_resort,omitempty" doc:"other callers can get the same package"`
}

// KeysClaimed is the result of keys.claim.
type KeysClaimed struct {
	User    string           `json:"user"`
	Devices []ClaimedPackage `json:"devices" doc:"the devices that have published keys"`
}

// UploadKeys adds key packages to one of the caller's devices. Without any, it only counts them.
func (s *Service) UploadKeys(ctx context.Context, id auth.Identity, in KeysUploadInput) (KeysUploaded, error) {
	device, err := s.keyDevice(id, in.Device)
	if err != nil {
		return KeysUploaded{}, err
	}
	if len(in.Packages) > storage.MaxKeyPackages {
		return KeysUploaded{}, problem.New(problem.Limit, "A device stores at most %d key packages; upload fewer.", storage.MaxKeyPackages)
	}
	if err := s.checkKeyExpiry(in.ExpiresAt); err != nil {
		return KeysUploaded{}, err
	}
	cmd := &command.AddKeyPackages{
		Device: device, Replaces: in.Replaces, Login: s.calls.LoginOf(id), ExpiresAt: in.ExpiresAt,
	}
	for _, sent := range in.Packages {
		one, err := compactKeys("packages", sent, maxKeyPackage)
		if one == nil {
			return KeysUploaded{}, cmp.Or[error](err, problem.New(problem.BadPayload, "packages must not contain null."))
		}
		cmd.Packages = append(cmd.Packages, string(one))
	}
	last, err := compactKeys("last_resort", in.LastResort, maxKeyPackage)
	if err != nil {
		return KeysUploaded{}, err
	}
	var res command.Result
	if cmd.LastResort = string(last); last != nil || cmd.Packages != nil || cmd.Replaces {
		if res, err = s.calls.Write(ctx, cmd); err != nil {
			return KeysUploaded{}, err
		}
	}
	stored, err := s.keyPackagesAfter(ctx, device, res.Upload())
	stored.DropExpired(s.cfg.Store.Now())
	return KeysUploaded{Device: in.Device, Unused: len(stored.Unused), HasLastResort: stored.LastResort != ""}, err
}

func (s *Service) checkKeyExpiry(at int64) error {
	if at == 0 {
		return nil
	}
	if at <= s.cfg.Store.Now() {
		return problem.New(problem.BadPayload, "expires_at must be in the future, in milliseconds since 1970.")
	}
	return nil
}

// keyPackagesAfter returns the packages of a device once this node has an upload.
func (s *Service) keyPackagesAfter(
	ctx context.Context, device storage.SessionID, upload uint64,
) (stored storage.KeyPackages, _ error) {
	err := s.calls.Settle(ctx, func() (_ bool, err error) {
		stored, err = s.cfg.Store.KeyPackages(device)
		return stored.Upload >= upload, err
	})
	if err != nil {
		return stored, s.calls.StoreError(err)
	}
	return stored, nil
}

// ClaimKeys takes one key package of each device of a user.
func (s *Service) ClaimKeys(ctx context.Context, id auth.Identity, in KeysClaimInput) (KeysClaimed, error) {
	if err := s.mayClaim(id, in.User); err != nil {
		return KeysClaimed{}, err
	}
	devices, err := s.cfg.Store.DeviceKeys(storage.UserKey{NS: id.Namespace, User: in.User})
	if err != nil {
		return KeysClaimed{}, s.calls.StoreError(err)
	}
	devices = slices.DeleteFunc(devices, func(d storage.DeviceKeys) bool { return in.Device != "" && d.Device != in.Device })
	if err := s.countClaims(id, in.User, devices); err != nil { // first, so that a refusal uses up no package
		return KeysClaimed{}, err
	}
	out := KeysClaimed{User: in.User, Devices: make([]ClaimedPackage, len(devices))}
	isLockedOut := in.User != id.User && s.cfg.Auth.IsLockedOut(id.Namespace, in.User)
	for i, d := range devices {
		device := storage.SessionID{NS: id.Namespace, User: in.User, Client: d.Device}
		if isLockedOut {
			out.Devices[i].Device = d.Device
		} else if out.Devices[i], err = s.claimPackage(ctx, device); err != nil {
			return KeysClaimed{}, err
		}
	}
	return out, nil
}

// countClaims limits how fast a caller uses up the packages of another user. Own devices have no limit,
// because a new one needs a package for each of the user's rooms.
func (s *Service) countClaims(id auth.Identity, user string, devices []storage.DeviceKeys) error {
	if user == id.User {
		return nil
	}
	for _, d := range devices {
		q := s.keyClaims.Acquire(quota.Name{NS: id.Namespace, Name: id.User + "/" + user + "/" + d.Device})
		wait := q.Take(0)
		q.Done()
		if wait > 0 {
			return problem.New(problem.RateLimited,
				"You can claim %d key packages of a device in an hour; try again later.", claimsPerHour).After(wait)
		}
	}
	return nil
}

// mayClaim admits the users who see a user's keys, and strangers who may begin a direct room.
func (s *Service) mayClaim(id auth.Identity, user string) error {
	if err := calls.OnlyUsers(id, "devices"); err != nil {
		return err
	}
	if !topic.ValidUser(user) {
		return calls.BadUser(user)
	}
	isBlocked, err := s.calls.Visibility().EitherBlocks(id.Namespace, id.User, user)
	mayWrite := err == nil && !isBlocked
	isClosed := s.calls.IsBoundByBackend(id) || s.cfg.Store.Rules(id.Namespace).WriteToStrangers == command.OnlyContacts
	if mayWrite && isClosed {
		mayWrite, err = s.calls.Visibility().Reaches(id, user)
	} else if isBlocked && err == nil {
		mayWrite, err = s.calls.Visibility().SharesGroup(id, user)
	}
	if err != nil {
		return s.calls.StoreError(err)
	}
	if !mayWrite {
		return problem.New(problem.Forbidden, "You cannot claim keys of %q, because you cannot write to this user.", user)
	}
	return nil
}

func (s *Service) claimPackage(ctx context.Context, device storage.SessionID) (ClaimedPackage, error) {
	out := ClaimedPackage{Device: device.Client}
	var res command.Result
	for range claimTries {
		stored, err := s.keyPackagesAfter(ctx, device, res.Upload())
		if err == nil {
			res, err = s.calls.Write(ctx, &command.ClaimKeyPackage{Device: device, Upload: stored.Upload})
		}
		switch {
		case err != nil || res.Upload() == 0:
			return out, err
		case res.Upload() != stored.Upload || res.Unused() > len(stored.Unused):
			continue
		case res.Unused() > 0:
			out.Package = json.RawMessage(stored.Unused[len(stored.Unused)-res.Unused()])
		default:
			out.Package, out.IsLastResort = json.RawMessage(stored.LastResort), stored.LastResort != ""
		}
		return out, nil
	}
	return out, problem.New(problem.NoQuorum, "The key packages have changed during the claim; try again.")
}
