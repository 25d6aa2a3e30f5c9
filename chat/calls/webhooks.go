package calls

import (
	"context"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// WebhookInfo is the state of a webhook from the log. It is at most a second old, and the same on every node.
type WebhookInfo struct {
	Name    string `json:"name"`
	Place   uint64 `json:"place"`           // events up to here are done
	Lag     uint64 `json:"lag"`             // events after Place
	Dead    uint64 `json:"dead"`            // dead letters, which can be sent again
	Dropped uint64 `json:"dropped"`         // dead letters that were removed for newer ones
	Error   string `json:"error,omitempty"` // why the last attempt failed
	Off     bool   `json:"off,omitempty"`   // the receiver answered 410; the next reload tries again
}

// WebhookList is the result of Webhooks.
type WebhookList struct {
	Webhooks []WebhookInfo `json:"webhooks"`
}

// DeadInput are the params of WebhookDead.
type DeadInput struct {
	Name  string `json:"name" doc:"name of the webhook"`
	After uint64 `json:"after,omitempty" doc:"next of the previous page"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"events per page, 100 by default, at most 1000"`
}

// DeadInfo is a dead letter: an event that the receiver did not accept.
type DeadInfo struct {
	ID    uint64 `json:"id"`
	Room  string `json:"room"`
	NS    string `json:"namespace"`
	Seq   uint64 `json:"seq,omitempty"`   // of the entry
	Event string `json:"event,omitempty"` // for an event without an entry: created, updated, deleted or unread
	At    int64  `json:"at"`              // ms since the epoch, when it became a dead letter
	Tries int    `json:"tries"`
	Error string `json:"error"`
}

// DeadPage is the result of WebhookDead.
type DeadPage struct {
	Dead []DeadInfo `json:"dead"`
	More bool       `json:"more"`
	Next uint64     `json:"next,omitempty"`
}

// RetryInput are the params of WebhookRetry. Without IDs all dead letters are sent again.
type RetryInput struct {
	Name string   `json:"name" doc:"name of the webhook"`
	IDs  []uint64 `json:"ids,omitempty" maxItems:"1000" doc:"ids of the events; all by default"`
}

// Retried is how many events are sent again.
type Retried struct {
	Name    string `json:"name"`
	Retried uint64 `json:"retried"`
}

// maxRetryIDs is the maximal number of ids in one request.
const maxRetryIDs = 1000

// requireOperator refuses callers who are not admins of the default namespace, because webhooks get events of all
// namespaces.
func (c *Calls) requireOperator(id auth.Identity) error {
	if !id.Admin || id.Namespace != c.cfg.DefaultNamespace {
		return problem.New(problem.Forbidden, "Only admins of the default namespace may manage webhooks, which cover all namespaces.")
	}
	return nil
}

// storedWebhooks returns the webhooks that the log knows. It stores the positions of push and reminders among them.
func (c *Calls) storedWebhooks() ([]storage.Webhook, error) {
	all, err := c.cfg.Store.Webhooks()
	return slices.DeleteFunc(all, func(w storage.Webhook) bool {
		return w.Name == feed.PushName || strings.HasPrefix(w.Name, feed.UnreadPrefix)
	}), err
}

// Webhooks lists the webhooks of the cluster.
func (c *Calls) Webhooks(_ context.Context, id auth.Identity, _ struct{}) (WebhookList, error) {
	if err := c.requireOperator(id); err != nil {
		return WebhookList{}, err
	}
	all, err := c.storedWebhooks()
	if err != nil {
		return WebhookList{}, c.StoreError(err)
	}
	_, next, _ := c.cfg.Store.Feed()
	out := WebhookList{Webhooks: []WebhookInfo{}}
	for _, w := range all {
		out.Webhooks = append(out.Webhooks, WebhookInfo{
			Name: w.Name, Place: w.Pos, Lag: next - 1 - min(w.Pos, next-1), Dead: w.Dead, Dropped: w.Dropped, Error: w.Error, Off: w.Off,
		})
	}
	return out, nil
}

// webhook returns an error if the log has no webhook of that name.
func (c *Calls) webhook(name string) error {
	all, err := c.storedWebhooks()
	if err != nil {
		return c.StoreError(err)
	}
	for _, w := range all {
		if w.Name == name {
			return nil
		}
	}
	return problem.New(problem.NotFound, "There is no webhook %.64q.", name)
}

// WebhookDead lists the dead letters of a webhook, oldest first.
func (c *Calls) WebhookDead(_ context.Context, id auth.Identity, in DeadInput) (DeadPage, error) {
	if err := c.requireOperator(id); err != nil {
		return DeadPage{}, err
	}
	if err := c.webhook(in.Name); err != nil {
		return DeadPage{}, err
	}
	limit, err := rpc.PageLimit(in.Limit, defaultMembers, maxMembers)
	if err != nil {
		return DeadPage{}, err
	}
	letters, err := c.cfg.Store.DeadLetters(in.Name, in.After, limit+1)
	if err != nil {
		return DeadPage{}, c.StoreError(err)
	}
	out := DeadPage{Dead: []DeadInfo{}, More: len(letters) > limit}
	if out.More {
		letters = letters[:limit]
		out.Next = letters[limit-1].ID
	}
	for _, l := range letters {
		out.Dead = append(out.Dead, deadInfo(&l))
	}
	return out, nil
}

func deadInfo(l *storage.DeadLetter) DeadInfo {
	return DeadInfo{
		ID: l.ID, Room: l.Item.Room.Room, NS: l.Item.Room.NS, Seq: l.Item.Seq, Event: l.Item.Event, At: l.At, Tries: l.Tries, Error: l.Error,
	}
}

// WebhookRetry queues dead letters to be sent again, after all events that already wait.
func (c *Calls) WebhookRetry(ctx context.Context, id auth.Identity, in RetryInput) (Retried, error) {
	if err := c.requireOperator(id); err != nil {
		return Retried{}, err
	}
	if len(in.IDs) > maxRetryIDs {
		return Retried{}, problem.New(problem.BadPayload, "ids: give at most %d, or omit ids for all events.", maxRetryIDs)
	}
	if err := c.webhook(in.Name); err != nil {
		return Retried{}, err
	}
	r, err := c.Write(ctx, &command.FeedRetry{Hook: in.Name, IDs: in.IDs})
	if err != nil {
		return Retried{}, err
	}
	return Retried{Name: in.Name, Retried: r.Count()}, nil
}
