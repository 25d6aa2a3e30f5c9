package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// AnnotateInput are the params of message.annotate.
type AnnotateInput struct {
	Room  string `json:"room" doc:"id of the room"`
	Seq   uint64 `json:"seq" doc:"seq of the message"`
	IfVer uint64 `json:"if_ver,omitempty" doc:"refuse unless this is the seq of the newest edit, or else of the message"`

	Annotations map[string]json.RawMessage `json:"annotations" doc:"replaces all; at most 4 KiB; {} removes them"`
}

// Annotated is the result of message.annotate.
type Annotated struct {
	Room    string `json:"room"`
	Seq     uint64 `json:"seq" doc:"seq of the message"`
	Ver     uint64 `json:"ver" doc:"seq of the message's newest edit, or else its own"`
	Changed bool   `json:"changed" doc:"the message had other annotations before"`
}

// Annotate replaces the annotations of a message.
func (c *Calls) Annotate(ctx context.Context, id auth.Identity, in AnnotateInput) (Annotated, error) {
	if !id.Admin {
		return Annotated{}, problem.New(problem.Forbidden,
			"Only admins and API keys with the scope moderate can annotate a message; call this from your backend.")
	}
	k, err := roomKey(id, in.Room)
	if err != nil {
		return Annotated{}, err
	}
	cmd := &command.Annotate{Room: k, By: ActorOf(id), Seq: in.Seq, IfVer: in.IfVer}
	if cmd.Data, err = ReadAnnotations(in.Annotations); err != nil {
		return Annotated{}, err
	}
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return Annotated{}, err
	}
	err = c.Settle(ctx, func() (bool, error) { return c.cfg.Store.Revision().Index >= res.Index(), nil })
	return Annotated{Room: in.Room, Seq: in.Seq, Ver: res.Seq, Changed: !res.Present}, err
}

// ReadAnnotations returns the stored form of annotations, which is nil for an empty object.
func ReadAnnotations(all map[string]json.RawMessage) ([]byte, error) {
	if all == nil {
		return nil, problem.New(problem.BadPayload, "annotations must be an object; {} removes them.")
	}
	if len(all) == 0 {
		return nil, nil
	}
	b, err := rpc.Encode(all)
	if err == nil && len(b) > storage.MaxAnnotations {
		return nil, problem.New(problem.TooLarge,
			"annotations must have at most %d bytes, and have %d; shorten them.", storage.MaxAnnotations, len(b))
	}
	if err == nil {
		_, err = CompactJSON(b)
	}
	if err != nil {
		return nil, problem.New(problem.BadPayload, "annotations: %s.", err)
	}
	return text.WholeJSON(b), nil
}
