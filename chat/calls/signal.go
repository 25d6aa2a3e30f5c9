package calls

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
)

// A signal is a message to connected devices of one user, such as the offer of a call or a key exchange. It is not
// stored.

// maxSignal limits the data of a signal, in bytes. It has space for the session description of a video call.
const maxSignal = 16 << 10

// SignalInput are the params of signal.
type SignalInput struct {
	User   string          `json:"user" doc:"name of the user"`
	Device string          `json:"device,omitempty" doc:"a client id, or the device of a login; absent = all devices of the user except the sending one"`
	Data   json.RawMessage `json:"data" doc:"any JSON of at most 16384 bytes"`
}

// SignalSent is the result of signal.
type SignalSent struct {
	Devices int `json:"devices"` // connected devices to which it was sent; 0 = the user hides their presence
}

// Signal is the payload of me/signal.
type Signal struct {
	From SignalFrom      `json:"from"`
	TS   int64           `json:"ts"` // ms since the epoch
	Data json.RawMessage `json:"data"`
}

// SignalFrom is the sender of a signal. Answers go to this user and device.
type SignalFrom struct {
	User   string `json:"user"`
	Name   string `json:"name,omitempty"`
	Device string `json:"device,omitempty"` // absent if the sender has no connection and no token for a device
}

// Signal sends data to one connected device of a user, or to all of them.
func (c *Calls) Signal(ctx context.Context, id auth.Identity, in SignalInput) (SignalSent, error) {
	if err := c.maySignal(id, in.User); err != nil {
		return SignalSent{}, err
	}
	if !topic.ValidClientID(in.Device) {
		return SignalSent{}, BadDevice()
	}
	payload, err := c.signalPayload(id, in.Data)
	if err != nil {
		return SignalSent{}, err
	}
	except := ""
	if in.User == id.User && in.Device == "" {
		except = senderDevice(id)
	}
	hidden, err := c.IsHiddenFrom(id, in.User, command.HidePresence)
	if err != nil {
		return SignalSent{}, err
	}
	sees, err := c.Visibility().SeesUser(id, in.User)
	if err != nil {
		return SignalSent{}, c.StoreError(err)
	}
	n, missing := c.cfg.Online.Signal(ctx, id.Namespace, in.User, in.Device, except, payload)
	switch {
	case (hidden || !sees) && !id.Service: // a backend needs the result to decide about a push
		return SignalSent{}, nil
	case n > 0:
		return SignalSent{Devices: n}, nil
	case len(missing) > 0:
		return SignalSent{}, problem.New(problem.OutcomeUnknown, "No device got the signal, but these nodes did not answer: %s.", strings.Join(missing, ", ")).After(retrySoon)
	case in.Device != "":
		return SignalSent{}, problem.New(problem.NotFound, "Device %.128q of %s is not connected, or has no subscription to me/signal.", in.Device, in.User)
	}
	return SignalSent{}, problem.New(problem.NotFound, "No device of %s is connected with a subscription to me/signal.", in.User)
}

// maySignal checks that the caller may send signals to a user. These are the users whom the caller reaches. The
// error does not reveal whether a user exists, or has blocked the caller.
func (c *Calls) maySignal(id auth.Identity, user string) error {
	if err := guest.Refuse(id, "send signals"); err != nil {
		return err
	}
	if !topic.ValidUser(user) {
		return BadUser(user)
	}
	if err := c.cfg.Desks.CheckRecipient(id.Namespace, user); err != nil {
		return err
	}
	if id.Service || id.User == user {
		return nil
	}
	// Blocks also apply to admins.
	if blocked, err := c.Visibility().EitherBlocks(id.Namespace, id.User, user); err != nil {
		return c.StoreError(err)
	} else if blocked {
		return noSignal(user)
	}
	id.Auditor = false // auditors only read
	if sees, err := c.Visibility().Reaches(id, user); err != nil {
		return c.StoreError(err)
	} else if !sees {
		return noSignal(user)
	}
	return nil
}

func noSignal(user string) error {
	return problem.New(problem.Forbidden,
		"To send signals to %q you must be their contact, or share a direct or private room.", user)
}

func (c *Calls) signalPayload(id auth.Identity, data json.RawMessage) ([]byte, error) {
	if len(data) == 0 {
		return nil, problem.New(problem.BadPayload, "data is required.")
	}
	data, err := CompactJSON(data)
	if err != nil {
		return nil, problem.New(problem.BadPayload, "data: %s.", rpc.JSONFault(err))
	}
	if len(data) > maxSignal {
		return nil, problem.New(problem.TooLarge, "The data of a signal has at most %d bytes; this has %d.", maxSignal, len(data))
	}
	d, err := c.DisplayOf(id.Namespace, id.User)
	if err != nil {
		return nil, c.StoreError(err)
	}
	return rpc.Encode(Signal{
		From: SignalFrom{User: id.User, Name: cmp.Or(d.Name, id.Name), Device: senderDevice(id)}, TS: c.cfg.Store.Now(), Data: data,
	})
}

// senderDevice returns the device of a caller, "" if it is not known.
func senderDevice(id auth.Identity) string { return cmp.Or(id.Device, id.TokenDevice) }
