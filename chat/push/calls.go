package push

import (
	"context"
	"slices"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// pushCalls implements the calls of this package.
type pushCalls struct {
	*Service
	calls *calls.Calls
}

// Rows returns the calls of push for the node's table.
func (s *Service) Rows(c *calls.Calls) []*rpc.Call {
	p := pushCalls{s, c}
	return rpc.About("push",
		rpc.Define("push.get", "GET /me/push", auth.ScopeRead, "Get the push providers, the key for Web Push and your badge", p.get, rpc.Strong),
		rpc.Define("push.send", "POST /users/{user}/push", auth.ScopeSendAs, "Send a push to all devices of a user\n"+
			"Users can send to themselves, as a test. The result has the answer of each device's service.", p.send),
	)
}

// PushInfoInput are the params of push.get.
type PushInfoInput struct{}

// PushInfo is the result of push.get.
type PushInfo struct {
	Providers []string `json:"providers" doc:"providers of your namespace to which the node sends, for devices.push"`
	VAPIDKey  string   `json:"vapid_key,omitempty" doc:"applicationServerKey for Web Push, in base64url; absent if Web Push is off"`
	Badge     uint64   `json:"badge" doc:"your unread messages and mentions that notify, over all rooms"`

	Services map[string]string `json:"services,omitempty" doc:"service of each provider for phones: fcm, apns or apns-sandbox"`
}

func (p pushCalls) get(_ context.Context, id auth.Identity, _ PushInfoInput) (out PushInfo, err error) {
	if err := guest.Refuse(id, "get pushes"); err != nil {
		return out, err
	}
	providers := p.Settings().Providers
	out.Providers, out.Services = providers.Names(id.Namespace), providers.Services(id.Namespace)
	if out.VAPIDKey, err = providers.VAPIDKey(); err != nil {
		return PushInfo{}, p.calls.StoreError(err)
	}
	if out.Badge, err = p.Badge(id.Namespace, id.User); err != nil {
		return PushInfo{}, p.calls.StoreError(err)
	}
	return out, nil
}

// CheckToken returns a token in the form to store, or refuses it. The token of a provider that is not configured stays as
// it is, for the webhook message.offline.
func (s *Service) CheckToken(ns, name, token string) (string, error) {
	providers := s.Settings().Providers
	p := providers.Find(ns, name)
	if p == nil && slices.Contains(providers.AllNames(), name) && !s.webhookGetsTokens(ns) {
		return "", problem.New(problem.Unsupported, "The provider %s does not serve this namespace, so the device "+
			`would get no push; the operator can set its namespace to "*" (push.providers).`, name)
	}
	if p == nil {
		return token, nil
	}
	err := p.Check(token)
	if err == nil && name == provider.WebPush {
		token, err = provider.NormalSubscription(token)
	}
	if err != nil {
		return "", problem.New(problem.BadPayload, "token is not valid for the provider %s: %s.", name, err)
	}
	return token, nil
}

// HasBegun reports whether the log has the sender's position in the feed. It is also true if the sender does not serve the
// provider, because there is then nothing to wait for.
func (s *Service) HasBegun(ns, name string) (bool, error) {
	if s.Settings().Providers.Find(ns, name) == nil {
		return true, nil
	}
	known, err := s.store.Webhooks()
	return slices.ContainsFunc(known, func(w storage.Webhook) bool { return w.Name == feed.PushName }), err
}
