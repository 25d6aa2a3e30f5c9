package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
)

// StateInput identifies a state key.
type StateInput struct {
	Room string `json:"room" doc:"id of the room"`
	Key  string `json:"key" doc:"name of the state key"`
}

// StateSet is the result of SetState.
type StateSet struct {
	Room string `json:"room"`
	Key  string `json:"key"`
	Ver  uint64 `json:"ver"`
	Seq  uint64 `json:"seq"` // head of the room's log at that time
	TS   int64  `json:"ts"`  // ms since the epoch
}

// State returns the value of a state key, as it is delivered, if the caller may read the room.
func (c *Calls) State(ctx context.Context, id auth.Identity, in StateInput) (json.RawMessage, error) {
	room, _, err := c.Readable(id, in.Room)
	if err != nil {
		return nil, err
	}
	if !topic.ValidType(in.Key) {
		return nil, noStateKey(in.Key)
	}
	v, err := c.cfg.Store.State(room.Key, in.Key)
	if err != nil {
		return nil, c.StoreError(err)
	}
	if v == nil || v.Deleted {
		return nil, noStateKey(in.Key)
	}
	ReportVersion(ctx, v)
	return v.JSON, nil
}

func noStateKey(key string) error {
	return problem.New(problem.NotFound, "The room has no state %.40q.", key)
}

// SetState sets a state key to the body of a PUT. An empty body deletes the key.
func (c *Calls) SetState(ctx context.Context, id auth.Identity, in StateInput, contentType string, body []byte) (StateSet, error) {
	cmd, err := c.stateOf(id, in.Room, in.Key, len(body), func() (envelope.Message, *problem.Problem) {
		return envelope.ParseHTTP(c.withFiles(envelope.Options{Use: envelope.State}), contentType, stateType, "", "", body)
	})
	if err != nil {
		return StateSet{}, err
	}
	if confirm := c.HoldState(id, cmd); confirm != nil {
		if bad := confirm(); bad != nil {
			return StateSet{}, bad
		}
	}
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return StateSet{}, err
	}
	err = c.Settle(ctx, func() (bool, error) {
		v, err := c.cfg.Store.State(cmd.Room, in.Key)
		return (v != nil && v.Ver >= res.Version()) || (v == nil && cmd.Data == nil), err
	})
	if err != nil {
		return StateSet{}, c.StoreError(err)
	}
	return StateSet{Room: in.Room, Key: in.Key, Ver: res.Version(), Seq: res.Seq, TS: res.TS}, nil
}

// StateSetInput are the params of state.set.
type StateSetInput struct {
	Room  string          `json:"room" doc:"id of the room"`
	Key   string          `json:"key" doc:"name of the state key"`
	Data  json.RawMessage `json:"data,omitempty" doc:"the value; absent or null deletes the key"`
	IfVer *uint64         `json:"if_ver,omitempty" doc:"required current version; 0 = the key must not exist"`
}

// PutState is SetState for a JSON value. As with HTTP, a condition requires data, which may be null.
func (c *Calls) PutState(ctx context.Context, id auth.Identity, in StateSetInput) (StateSet, error) {
	var body []byte
	if in.Data != nil || in.IfVer != nil {
		var err error
		body, err = rpc.Encode(struct {
			Data  json.RawMessage `json:"data,omitempty"`
			IfVer *uint64         `json:"if_ver,omitempty"`
		}{in.Data, in.IfVer})
		if err != nil {
			return StateSet{}, err
		}
	}
	return c.SetState(ctx, id, StateInput{Room: in.Room, Key: in.Key}, "application/json", body)
}

// stateType is the message type as which a state value is parsed: any JSON, or bytes.
const stateType = "state"

// DraftState returns the command of a publish to state/{key}. The caller adds the session. The command does not alias
// the payload. An empty payload deletes the key.
func (c *Calls) DraftState(id auth.Identity, room, key string, payload []byte, opt envelope.Options) (*command.SetState, error) {
	return c.stateOf(id, room, key, len(payload), func() (envelope.Message, *problem.Problem) {
		opt.Use = envelope.State
		return envelope.Parse(stateType, payload, c.withFiles(opt))
	})
}

func (c *Calls) stateOf(
	id auth.Identity, room, key string, size int, parse func() (envelope.Message, *problem.Problem),
) (*command.SetState, error) {
	if err := guest.Refuse(id, "set state"); err != nil {
		return nil, err
	}
	k, err := roomKey(id, room)
	if err != nil {
		return nil, err
	}
	if !topic.ValidType(key) {
		return nil, noStateKey(key)
	}
	if err := c.cfg.Desks.CheckState(id, k, key); err != nil {
		return nil, err
	}
	cmd := &command.SetState{Room: k, From: ActorOf(id), Key: key, MaxKeys: uint64(c.limits().StateKeys)}
	if size == 0 {
		return c.spendState(cmd, 0)
	}
	most := int(c.limits().StateValue)
	if most <= 0 {
		most = c.MaxMessage()
	}
	if size > most {
		return nil, problem.Over(problem.TooLarge, limit.StateValue, "A state value has at most %d bytes; this one has %d.", most, size)
	}
	m, p := parse()
	if p != nil {
		return nil, p
	}
	cmd.Data, cmd.Base64, cmd.IfVer = append([]byte(nil), m.Data...), m.Base64, m.IfVer
	if string(cmd.Data) == "null" { // {"data":null} is a deletion that may have a condition
		cmd.Data = nil
	}
	if c.cfg.CheckDeskSettings != nil && c.cfg.Desks.IsSettings(k, key) {
		if err := c.cfg.CheckDeskSettings(cmd.Data); err != nil {
			return nil, problem.New(problem.BadPayload, "The desk cannot use these settings: %v.", err)
		}
	}
	return c.spendState(cmd, size)
}

// spendState counts a state value against the quota of its room.
func (c *Calls) spendState(cmd *command.SetState, bytes int) (*command.SetState, error) {
	if p := c.spendRoom(cmd.Room, bytes); p != nil {
		return nil, p
	}
	return cmd, nil
}
