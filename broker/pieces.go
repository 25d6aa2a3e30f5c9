package broker

import (
	"strings"

	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// SendPiece sends a piece of a stream to the readers on this node.
func (b *Broker) SendPiece(p *publish.Piece) { b.pool.SendPiece(p) }

func isPiece(name string) bool {
	if !strings.HasSuffix(name, topic.Stream) { // nearly always
		return false
	}
	t, _ := topic.ParsePublish(name)
	return t.Kind == topic.Piece
}

func (c *client) publishPiece(p *publish.Piece) *problem.Problem {
	if c.b.cfg.Streams == nil {
		return problem.New(problem.Unsupported, "This node has no streams.")
	}
	if err := c.b.cfg.Streams.Publish(c.Identity(), p.Room, p.Payload); err != nil {
		return problem.From(err)
	}
	return nil
}
