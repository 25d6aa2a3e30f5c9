package stream

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Rows returns the calls of streams.
func (s *Service) Rows() []*rpc.Call {
	return rpc.About("messages",
		rpc.Declare("message.stream", "POST /rooms/{room}/messages/stream", auth.ScopeSendAs, "Send a message that grows with a chunked body of text", rpc.Creates, rpc.Conflict),
		rpc.Define("stream.start", "POST /rooms/{room}/streams", auth.ScopeSendAs, "Start a message that grows", s.Start, rpc.Creates, rpc.Conflict),
		rpc.Define("stream.get", "GET /rooms/{room}/streams/{seq}", auth.ScopeRead, "Get the text so far of a message that grows", s.Get),
		rpc.Define("stream.end", "POST /rooms/{room}/streams/{seq}/end", auth.ScopeSendAs, "Store the whole text of your message that grows", s.End, rpc.LargeBody, rpc.Conflict),
		rpc.Define("stream.stop", "POST /rooms/{room}/streams/{seq}/stop", auth.ScopeModerate, "Stop a message that grows, as its asker or a moderator", s.Stop, rpc.Conflict),
	)
}

// StreamStartInput are the params of stream.start.
type StreamStartInput struct {
	Room     string          `json:"room" doc:"id of the room"`
	CID      string          `json:"cid,omitempty" doc:"your id of the message; a repeat returns the first stream"`
	ReplyTo  uint64          `json:"reply_to,omitempty" doc:"seq of the question, whose writer may stop the stream"`
	Thread   uint64          `json:"thread,omitempty" doc:"seq of the message that began the thread"`
	TTL      uint64          `json:"ttl,omitempty" doc:"seconds after which the message expires"`
	Mentions []string        `json:"mentions,omitempty" doc:"up to 50 users that the message names"`
	Meta     json.RawMessage `json:"meta,omitempty" doc:"an object of up to 4 KiB for your app"`
}

// StreamInput names a stream.
type StreamInput struct {
	Room string `json:"room" doc:"id of the room"`
	Seq  uint64 `json:"seq" doc:"seq of the message"`
}

// StreamEndInput are the params of stream.end.
type StreamEndInput struct {
	Room          string `json:"room" doc:"id of the room"`
	Seq           uint64 `json:"seq" doc:"seq of the message"`
	Text          string `json:"text" doc:"the whole text"`
	IsInterrupted bool   `json:"interrupted,omitempty" doc:"the writer has failed; the message keeps the text that readers have"`
}

// StreamState is a stream as it is now.
type StreamState struct {
	Seq  uint64 `json:"seq" doc:"seq of the message that starts the stream"`
	TS   int64  `json:"ts"`
	Text string `json:"text" doc:"the text so far, or all of it; an API key needs the scope read for a user's text"`
	End  string `json:"end,omitempty" enum:"done,stopped,interrupted" doc:"absent while the stream is open"`

	IsTruncated bool `json:"truncated,omitempty" doc:"text has only its first 32 KiB, because a reply over MQTT has no space for all"`
}

// Shortened returns the state with the start of its text.
func (s StreamState) Shortened() any {
	s.Text, s.IsTruncated = text.FirstBytes(s.Text, 32<<10), true
	return s
}

// Start stores a message without text.
func (s *Service) Start(ctx context.Context, id auth.Identity, in StreamStartInput) (StreamState, error) {
	if err := s.mayStream(id, storage.RoomKey{NS: id.Namespace, Room: in.Room}); err != nil {
		return StreamState{}, err
	}
	payload, err := json.Marshal(struct {
		StreamStartInput
		Room string `json:"room,omitempty"` // hides that of the params
		Data string `json:"data"`
	}{StreamStartInput: in})
	if err != nil {
		return StreamState{}, err
	}
	cmd, err := s.cfg.Calls.Draft(id, in.Room, storage.TypeText, payload, envelope.Options{})
	if err != nil {
		return StreamState{}, err
	}
	res, err := s.commit(ctx, id, cmd, command.OpenTail)
	if err != nil {
		return StreamState{}, err
	}
	return s.stateOf(id, cmd.Room, res.Seq)
}

func (s *Service) commit(ctx context.Context, id auth.Identity, cmd *command.Append, flag string) (command.Result, error) {
	cmd.Device, cmd.Tail = id.Device, slices.Concat([]byte(flag), cmd.Tail)
	return s.cfg.Calls.Begin(ctx, cmd, cmd.Room)()
}

// End stores the whole text. A stream that has ended stays as it is, so the call can be repeated.
func (s *Service) End(ctx context.Context, id auth.Identity, in StreamEndInput) (StreamState, error) {
	if err := s.cfg.Calls.MayPost(id, in.Room); err != nil {
		return StreamState{}, err
	}
	room := storage.RoomKey{NS: id.Namespace, Room: in.Room}
	if s.openMessage(room, in.Seq) == nil { // the writer may come from another node
		if err := s.cfg.Barrier(ctx); err != nil {
			return StreamState{}, err
		}
	}
	if e := s.cfg.Store.View(room).Message(in.Seq); e == nil || e.User != id.User {
		return StreamState{}, noStream(in.Seq)
	}
	if bad := s.cfg.Calls.Access().MayWriteLive(id, room); bad != nil {
		return StreamState{}, bad
	}
	var err error
	if !in.IsInterrupted && s.openMessage(room, in.Seq) != nil {
		err = s.finish(ctx, id, in)
	}
	switch {
	case isFinal(err) && s.hasHook(room): // the pieces are a part of the text that the hook has not accepted
		err = cmp.Or(err, s.endWith(ctx, room, in.Seq, command.StreamInterrupted, ""))
	case isFinal(err), in.IsInterrupted && s.openMessage(room, in.Seq) != nil:
		err = cmp.Or(err, s.endEarly(ctx, room, in.Seq, command.StreamInterrupted))
	}
	if err != nil {
		return StreamState{}, err
	}
	return s.stateOf(id, room, in.Seq)
}

// finish sends the whole text as an edit, with all checks of a message.
func (s *Service) finish(ctx context.Context, id auth.Identity, in StreamEndInput) error {
	if bad := s.cfg.Calls.CheckSize(len(in.Text)); bad != nil {
		return bad
	}
	data := append(problem.AppendString([]byte(`{"text":`), in.Text), '}')
	cmd, err := s.cfg.Calls.AppendOf(id, in.Room, &envelope.Message{Type: storage.TypeEdit, Target: in.Seq, Data: data})
	if err != nil {
		return err
	}
	res, err := s.commit(ctx, id, cmd, command.DoneTail)
	if res.Outcome == command.Outdated { // another end came first
		return s.cfg.Barrier(ctx)
	}
	return err
}

// Get returns a stream to a reader of its message.
func (s *Service) Get(_ context.Context, id auth.Identity, in StreamInput) (StreamState, error) {
	room, _, err := s.cfg.Calls.Readable(id, in.Room)
	if err != nil {
		return StreamState{}, err
	}
	if in.Seq < room.VisibleFrom {
		return StreamState{}, noStream(in.Seq)
	}
	return s.stateOf(id, room.Key, in.Seq)
}

// Stop ends a stream with the text so far.
func (s *Service) Stop(ctx context.Context, id auth.Identity, in StreamInput) (StreamState, error) {
	room, role, err := s.cfg.Calls.Readable(id, in.Room)
	if err != nil {
		return StreamState{}, err
	}
	e := s.cfg.Store.ViewOf(room).Message(in.Seq)
	if e == nil || !e.OpensStream() {
		return StreamState{}, noStream(in.Seq)
	}
	if !id.Admin && role != command.RoleOwner && role != command.RoleOperator && e.User != id.User && !s.isAsker(id, room, role, e) {
		return StreamState{}, problem.New(problem.Forbidden, "Only the writer, the asker and moderators can stop a message.")
	}
	if err := s.endEarly(ctx, room.Key, in.Seq, command.StreamStopped); err != nil {
		return StreamState{}, err
	}
	return s.stateOf(id, room.Key, in.Seq)
}

// isAsker reports whether a stream answers the user. In a one-to-one room and at a support desk it answers
// each participant.
func (s *Service) isAsker(id auth.Identity, room *storage.Room, role storage.Role, e *storage.Entry) bool {
	if room.Owner == access.SupportUser && strings.HasPrefix(room.Key.Room, access.TalkPrefix) {
		isOperator, _ := s.cfg.Calls.Access().IsOperator(id.Namespace, id.User) // false after an error
		return role != "" || isOperator
	}
	var replyTo uint64
	if json.Unmarshal(text.Member(e.JSON, "reply_to"), &replyTo) == nil {
		if question := s.cfg.Store.View(room.Key).Message(replyTo); question != nil && question.User == id.User {
			return true
		}
	}
	return topic.InDirect(room.Key.Room, id.User) || room.PeerOf(id.User) != ""
}

func noStream(seq uint64) error {
	return problem.New(problem.NotFound, "There is no stream %d for you in this room; its message may be deleted or expired.", seq)
}

func (s *Service) stateOf(id auth.Identity, room storage.RoomKey, seq uint64) (StreamState, error) {
	e := s.cfg.Store.View(room).Message(seq)
	if e == nil || !e.OpensStream() {
		return StreamState{}, noStream(seq)
	}
	m, err := current.Read(s.cfg.Store, s, room, e)
	if err != nil {
		return StreamState{}, s.cfg.Calls.StoreError(err)
	}
	state := StreamState{Seq: seq, TS: e.TS, Text: m.Text(), End: string(m.End())}
	if rpc.LacksScope(id, auth.ScopeRead) && (id.By != "" || e.User != id.User) {
		state.Text = ""
	}
	return state, nil
}
