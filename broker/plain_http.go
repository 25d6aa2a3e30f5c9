package broker

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxString is the length of the longest string in an MQTT packet.
const maxString = 1<<16 - 1

// httpClient returns a client without a connection, so that a request over HTTP meets the same rules as a PUBLISH.
func (b *Broker) httpClient(id auth.Identity, clientID string) *client {
	c := &client{b: b}
	c.ID.Store(&id)
	c.Session = storage.SessionID{NS: id.Namespace, User: id.User, Client: clientID}
	c.initPlain(&packets.Packet{}, false)
	return c
}

// DraftPlain returns the command for a message that came over HTTP, and counts it against the quota of its device. It
// returns neither a command nor a refusal if the rules of chat decide on the topic.
func (b *Broker) DraftPlain(m *publish.Plain) (*command.PlainPublish, *problem.Problem) {
	c := b.httpClient(m.From, m.Device)
	if !c.isPlain(m.Topic) {
		return nil, nil
	}
	if m.From.By != "" {
		return nil, problem.New(problem.Forbidden, "Madang-As applies only to chat; leave it out, and give the user %s a rule in auth.acl_file.", m.From.By)
	}
	p := packets.Properties{
		MessageExpiryInterval: m.Expiry, ContentType: m.ContentType, ResponseTopic: m.ResponseTopic,
		PayloadFormat: m.PayloadFormat, PayloadFormatFlag: m.PayloadFormat > 0,
	}
	if m.Correlation != "" {
		p.CorrelationData = []byte(m.Correlation)
	}
	texts := []string{m.ContentType, m.ResponseTopic}
	for _, name := range slices.Sorted(maps.Keys(m.User)) {
		p.User, texts = append(p.User, packets.UserProperty{Key: name, Val: m.User[name]}), append(texts, name, m.User[name])
	}
	cmd := c.draftPlain(m.Topic, m.Payload, m.QoS, m.Retain, &p)
	if len(cmd.Topic)+len(cmd.Properties) > maxString || slices.ContainsFunc(texts, hasDisallowed) {
		return nil, problem.New(problem.BadPayload, "Topic and properties must have at most %d bytes, and no control characters.", maxString)
	}
	q := b.cfg.PlainQuotas.Acquire(quota.Name{Name: c.plain.origin})
	defer q.Done()
	if bad := cmp.Or(q.Spend(len(cmd.Payload)+len(cmd.Properties)), b.checkTopic(m.Topic), c.checkPlain(cmd), checkResponseTopic(&p)); bad != nil {
		return nil, bad
	}
	return cmd, nil
}

func hasDisallowed(s string) bool { return strings.ContainsFunc(s, isDisallowed) }

// ExplainClosed adds to the refusal of a plain topic over HTTP why such topics are closed for the caller.
func (b *Broker) ExplainClosed(id auth.Identity, topic string, bad *problem.Problem) *problem.Problem {
	return b.httpClient(id, "").explainClosed(topic, bad)
}

// MaxPlain returns the largest payload on a plain topic, 0 = no limit.
func (b *Broker) MaxPlain() int { return int(b.limits().PlainMessage) }
