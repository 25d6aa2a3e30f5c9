package madang

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/madang-chat/madang/protocol/problem"
)

// Caller says who makes a call. The zero value is the service svc~go, which has the scope admin in the default namespace.
type Caller struct {
	Namespace string // "" = chat
	User      string // has the rights of this user in rooms, and is never an admin; "" = the service
}

// CallError is the refusal of a call.
type CallError struct {
	Code       string        // such as "not_found"; docs/reference/errors.md has all
	Status     int           // as over HTTP; after 429 and from 500 on, a repeat can succeed
	Message    string        // for people
	RetryAfter time.Duration // 0 = unknown
}

// Error returns the code and the message.
func (e *CallError) Error() string { return e.Code + ": " + e.Message }

// Call makes a call of docs/reference/calls.md without a network. It encodes params and decodes result as JSON;
// both may be nil. It waits until the node is ready, and then for at most ten seconds. A refusal is a [*CallError].
func (n *Node) Call(ctx context.Context, as Caller, name string, params, result any) error {
	request, err := json.Marshal(params)
	if err != nil {
		return fmt.Errorf("params of %s: %w", name, err)
	}
	answer, err := n.node.Call(ctx, as.Namespace, as.User, name, request)
	if err != nil {
		p := problem.From(err)
		return &CallError{Code: string(p.Code), Status: p.Status, Message: p.Sentence(), RetryAfter: p.RetryAfter}
	}
	if result == nil {
		return nil
	}
	if err := json.Unmarshal(answer, result); err != nil {
		return fmt.Errorf("%s has succeeded, but its result does not fit: %w", name, err)
	}
	return nil
}
