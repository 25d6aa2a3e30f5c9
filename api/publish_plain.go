package api

import (
	"context"

	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// Plain has the rules of plain topics; *broker.Broker implements it.
type Plain interface {
	// DraftPlain returns neither a command nor a refusal if the rules of chat decide on the topic.
	DraftPlain(m *publish.Plain) (*command.PlainPublish, *problem.Problem)
	ExplainClosed(id auth.Identity, topic string, bad *problem.Problem) *problem.Problem
	MaxPlain() int // bytes of a payload, 0 = no limit
}

// draftPlain returns the command for a message to a plain topic, nil for another topic. The quota of the caller's address
// applies to it, but not the user's quota of chat.
func (a *API) draftPlain(ctx context.Context, p *published, payload []byte) (*command.PlainPublish, *problem.Problem) {
	w, _ := ctx.Value(identityKey{}).(*who)
	if a.cfg.Plain == nil || w == nil {
		return nil, nil
	}
	m := &publish.Plain{From: w.Identity, Device: p.ClientID, Topic: p.Topic, Payload: payload, QoS: byte(p.QoS), Retain: p.Retain}
	if x := p.Properties; x != nil {
		m.PayloadFormat, m.Expiry, m.User = byte(x.PayloadFormat), x.MessageExpiry, x.UserProperties
		m.ContentType, m.ResponseTopic, m.Correlation = x.ContentType, x.ResponseTopic, x.CorrelationData
	}
	cmd, bad := a.cfg.Plain.DraftPlain(m)
	if cmd == nil {
		return nil, bad
	}
	q := a.ofAddress(w.addr)
	defer q.Done()
	return cmd, q.Spend(len(payload))
}
