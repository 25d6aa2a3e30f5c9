package broker

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits of a connection's calls: how many may run at once, and how long one may take.
const (
	callsAtOnce = 16
	callTime    = 10 * time.Second
	callRetry   = 20 * time.Millisecond // when a call above callsAtOnce is tried again
)

// call acknowledges the PUBLISH of an rpc, runs it and sends its answer on me/reply. Answers are sent in the order in which
// the calls end. While too many calls run, it does nothing and returns that limit.
func (c *client) call(ack *delivery.Answer, in *publish.Call, qos byte, correlation []byte, responseTopic string) *problem.Problem {
	if most := c.b.maxCalls(); c.calling.Add(1) > most {
		c.calling.Add(-1)
		return problem.New(problem.RateLimited, "At most %d calls may run at once.", most).After(callRetry)
	}
	if c.replies == nil {
		c.replies = new(rpc.Replies)
	}
	c.SetAnswer(ack, command.Result{}, nil) // first, since the call may end the connection
	c.running.Go(func() {
		defer c.calling.Add(-1)
		ctx, cancel := context.WithTimeout(c.Context, callTime)
		defer cancel()
		ctx = auth.WithAddr(context.WithValue(ctx, callerKey{}, c), c.Conn.RemoteAddr().Addr())
		ctx = calls.WithClaim(ctx, c.claim)
		if mayEndCaller(in.Method) {
			defer c.trackEndingCall()()
		}
		answer := frame.Publish{
			Payload: c.serveCall(ctx, in), QoS: qos, Correlation: correlation, MayCompress: rpc.MayCompress(in.Method),
		}
		c.replyTo(responseTopic, answer.Payload, correlation)
		if !c.Reply(answer) {
			c.replyTooLarge(in, answer)
		}
	})
	return nil
}

// serveCall returns the answer to a call. While the client starts, a read of this node's store waits for a turn. Other
// calls may wait for the log, a hook or another node, and so take none.
func (c *client) serveCall(ctx context.Context, in *publish.Call) []byte {
	row := c.b.cfg.Table.Find(in.Method)
	readsStore := row != nil && row.Has(rpc.Strong)
	if readsStore && c.Conn.Start.BeginStep(ctx.Done()) {
		defer c.Conn.Start.EndStep()
	}
	return c.b.cfg.Table.Serve(ctx, c.Identity(), c.replies, c.methods(), in.Method, in.Payload)
}

// replyTooLarge answers a call whose answer is above the client's Maximum Packet Size. If the detail does not fit
// either, the code and its title must do.
func (c *client) replyTooLarge(in *publish.Call, answer frame.Publish) {
	req, _ := rpc.ParseRequest(in.Payload)
	bad := problem.New(problem.TooLarge, "The answer has %d bytes, but this client takes packets of at most %d (Maximum Packet Size). "+
		"Ask for less with limit, or call over HTTP.", len(answer.Payload), c.MaxPacket)
	answer.Payload = rpc.AppendReply(nil, req.ID, nil, bad)
	if !c.Reply(answer) {
		answer.Payload = rpc.AppendReply(nil, req.ID, nil, problem.New(problem.TooLarge, ""))
		c.Reply(answer)
	}
}

// methods returns the calls that concern the connection itself.
func (c *client) methods() map[string]rpc.Method {
	return map[string]rpc.Method{
		"session.set": func(_ context.Context, _ auth.Identity, params json.RawMessage) (any, error) {
			return c.sessionSet(params)
		},
		"replay": func(ctx context.Context, _ auth.Identity, params json.RawMessage) (any, error) {
			return c.replayCall(ctx, params)
		},
		"auth.renew": func(ctx context.Context, _ auth.Identity, params json.RawMessage) (any, error) {
			return c.authRenew(ctx, params)
		},
	}
}

// authRenew gives the connection a new token.
func (c *client) authRenew(ctx context.Context, params json.RawMessage) (json.RawMessage, error) {
	var in struct {
		Token string `json:"token"`
	}
	if err := rpc.Params(params, &in); err != nil {
		return nil, err
	}
	if bad := c.renew(ctx, in.Token); bad != nil {
		return nil, bad
	}
	return json.Marshal(map[string]any{"user": c.Session.User, "expires_at": c.Identity().Expires.UnixMilli()})
}

// sessionSet changes settings of the connection: how much backlog it gets, and which rooms come first.
func (c *client) sessionSet(params json.RawMessage) (json.RawMessage, error) {
	var in struct {
		Backlog *uint64  `json:"backlog"`
		Focus   []string `json:"focus"`
	}
	if err := rpc.Params(params, &in); err != nil {
		return nil, err
	}
	const maxFocus = 100
	if len(in.Focus) > maxFocus {
		return nil, problem.New(problem.BadPayload, "focus must be a list of at most %d room names.", maxFocus)
	}
	if i := slices.IndexFunc(in.Focus, func(r string) bool { return !topic.IsRoom(r) }); i >= 0 {
		return nil, problem.New(problem.BadPayload, "focus must be a list of room names. %s", topic.BadRoom(in.Focus[i]).Detail)
	}
	backlog, focus := c.Prefer(in.Backlog, in.Focus)
	return json.Marshal(map[string]any{"backlog": backlog, "focus": focus})
}

// replayCall moves the session's cursor on a room back, as $last and $since do. It is for client libraries that route
// messages by filter.
func (c *client) replayCall(ctx context.Context, params json.RawMessage) (json.RawMessage, error) {
	var in struct {
		Room  string  `json:"room"`
		Since *uint64 `json:"since"`
		Last  *int    `json:"last"`
	}
	if err := rpc.Params(params, &in); err != nil {
		return nil, err
	}
	r := topic.Replay{Mode: topic.ReplaySince}
	k := storage.RoomKey{NS: c.Session.NS, Room: in.Room}
	switch {
	case in.Room != "" && k.IsRoom() && !topic.IsRoom(in.Room):
		return nil, problem.New(problem.BadPayload, "%s", topic.BadRoom(in.Room).Detail)
	case in.Room == "" || (in.Since == nil) == (in.Last == nil):
		return nil, problem.New(problem.BadPayload, `replay needs "room" and either "since" or "last".`)
	case in.Since != nil:
		r.Since = min(*in.Since, topic.MaxSeq)
	case *in.Last < 1 || *in.Last > topic.MaxLast:
		return nil, problem.New(problem.BadPayload, "last must be between 1 and %d.", topic.MaxLast)
	default:
		r = topic.Replay{Mode: topic.ReplayLast, Last: *in.Last}
	}
	may, err := c.b.cfg.Rules.Access.MayRead(c.Identity(), k)
	if err != nil || !may {
		return nil, problem.New(problem.NotFound, "There is no room %q that you may read.", in.Room)
	}
	from, bad := c.b.pool.ReplayStart(k, r, nil)
	if bad != nil {
		return nil, bad
	}
	if o := c.Owner(); c.KeepsPosition() {
		cmd := &command.Subscribe{Session: o.Session, Epoch: o.Epoch, Positions: []command.RoomSeq{{
			Room: in.Room, Seq: c.ReplayPosition(in.Room, from),
		}}}
		res, err := proposeWait(ctx, c.b.cfg.Log, cmd)
		if bad := (*problem.Problem)(nil); errors.As(err, &bad) {
			return nil, bad
		}
		if err != nil {
			return nil, problem.New(problem.OutcomeUnknown, "")
		}
		if bad := calls.ProblemOf(res); bad != nil {
			return nil, bad
		}
	}
	head, found := c.Replay(k, from)
	if !found {
		return nil, problem.New(problem.Conflict, "No subscription covers room %q; subscribe first.", in.Room)
	}
	return json.Marshal(map[string]any{"room": in.Room, "from": from, "head": head})
}

// renew gives a connection a new token of the same user.
func (c *client) renew(ctx context.Context, token string) *problem.Problem {
	id, err := c.b.cfg.Auth.VerifyToken(ctx, token)
	if err != nil {
		return rpc.ProblemFrom(err)
	}
	if id.User != c.Session.User || id.Namespace != c.Session.NS {
		return problem.New(problem.Forbidden, "The token belongs to another user; connect again to change users.")
	}
	if !id.Guest {
		if id, err = c.b.cfg.Auth.OnDevice(id, c.Session.Client); err != nil {
			return rpc.ProblemFrom(err)
		}
	}
	c.RecheckRooms(c.ID.Swap(&id))
	if c.pauseIfOutdated() { // a revocation of the new token may have been checked against the old one
		c.b.endPause(c)
	}
	return nil
}
