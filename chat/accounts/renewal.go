package accounts

import (
	"context"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// renewalWait limits how long a login waits until its renewal secret is stored. Without a quorum it gets none.
const renewalWait = 3 * time.Second

// RenewInput are the fields of Renew.
type RenewInput struct {
	Renewal string `json:"renewal" doc:"refresh token of a login with a device"`
	Rotate  bool   `json:"rotate,omitempty" doc:"replace the secret by the one in the answer; a later use of an outdated secret ends the login"`
}

// loginRenewable issues a token and a renewal secret for a device. While the cluster cannot store the secret, the answer
// has only the token.
func (s *Service) loginRenewable(ctx context.Context, addr netip.Addr, in LoginInput) (Token, error) {
	token, expires, r, err := s.cfg.Auth.LoginRenewable(ctx, in.User, in.Password, in.Device, addr)
	if err != nil {
		return Token{}, rpc.ProblemFrom(err)
	}
	out := s.StoreRenewal(ctx, token, expires, &r)
	out.Device = in.Device
	return out, nil
}

// StoreRenewal returns the response to a login. It has the refresh token only if the cluster has stored that in time.
func (s *Service) StoreRenewal(ctx context.Context, token string, expires time.Time, r *auth.Renewal) Token {
	out := Token{Token: token, ExpiresAt: expires.UnixMilli(), Device: r.Device.Client}
	if r.Secret == "" {
		return out
	}
	ctx, cancel := context.WithTimeout(ctx, renewalWait)
	defer cancel()
	cmd := renewCommand(r)
	cmd.New = true
	if r.Generation > 0 {
		cmd.Login = &r.Login
	}
	res, err := s.calls.Write(ctx, cmd)
	if err != nil {
		s.log.Debug("a login gets no renewal secret",
			"user", r.Device.NS+"/"+r.Device.User, "device", r.Device.Client, "reason", err)
		return out
	}
	out.Renewal, out.RenewalExpiresAt = r.Secret, res.TS
	return out
}

// Renew exchanges a renewal secret for a new token of its device. The secret stays the same unless the device asks
// for a rotation. In both cases a device that lost the answer can ask again.
func (s *Service) Renew(ctx context.Context, addr netip.Addr, in RenewInput) (Token, error) {
	var until int64
	var device string
	secret := in.Renewal
	token, expires, err := s.cfg.Auth.Renew(ctx, in.Renewal, addr, func(r auth.Renewal) (auth.Renewed, error) {
		device = r.Device.Client
		cmd := renewCommand(&r)
		if r.Generation > 0 {
			cmd.Rotate, cmd.Keep = in.Rotate, s.cfg.Auth.TokenLife().Milliseconds()
		}
		cmd.Signer, cmd.IsRetired = r.Signer, r.IsRetired
		res, err := s.calls.Write(ctx, cmd)
		if err != nil {
			switch rpc.ProblemFrom(err).Code {
			case problem.NotFound, problem.Forbidden, problem.Conflict: // no such secret, or the user is gone
				return auth.Renewed{}, nil
			}
			return auth.Renewed{}, err
		}
		if res.Present {
			s.log.Warn("an outdated renewal secret was used, so it may be stolen; the device is logged out",
				"user", r.Device.NS+"/"+r.Device.User, "device", r.Device.Client, "addr", addr)
			return auth.Renewed{}, nil
		}
		until = res.TS
		if res.Generation() != r.Generation {
			secret, err = r.SecretOf(res.Generation(), res.Salt())
		}
		return auth.Renewed{Valid: true, Logouts: res.Logouts()}, err
	})
	if err != nil {
		return Token{}, rpc.ProblemFrom(err)
	}
	return Token{Token: token, ExpiresAt: expires.UnixMilli(), Renewal: secret, RenewalExpiresAt: until, Device: device}, nil
}

func renewCommand(r *auth.Renewal) *command.Renew {
	return &command.Renew{
		Device: r.Device, Sum: r.Sum, Generation: r.Generation, TTL: r.TTL.Milliseconds(),
		Proof: r.Proof, Salt: r.Salt, NextProof: r.NextProof,
	}
}

// ValidRenewals returns the devices of a user that can get new tokens, and until when (ms).
func ValidRenewals(store *storage.Store, ns, user string) ([]storage.Renewal, error) {
	all, err := store.Renewals(ns, user)
	if err != nil {
		return nil, err
	}
	now, valid := store.Now(), all[:0]
	for _, r := range all {
		if r.Until > now {
			valid = append(valid, r)
		}
	}
	return valid, nil
}
