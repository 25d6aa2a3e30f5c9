package app

import (
	"cmp"
	"context"
	"encoding/json"
	"sync"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// programCalls keeps the store open while calls of the Go program run.
type programCalls struct {
	mu      sync.Mutex
	running sync.WaitGroup
}

// begin returns false after the end of ctx.
func (p *programCalls) begin(ctx context.Context) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ctx.Err() != nil {
		return false
	}
	p.running.Add(1)
	return true
}

// wait returns when all calls have ended. The node's context must have ended before, so that no new call begins.
func (p *programCalls) wait() {
	p.begin(context.Background()) // all earlier calls are counted after this
	p.running.Done()
	p.running.Wait()
}

// Call makes a call of the Go program, as a user or without one as the service svc~go. It waits until the node is ready.
func (a *App) Call(ctx context.Context, ns, user, name string, params json.RawMessage) (json.RawMessage, error) {
	if ns = cmp.Or(ns, topic.DefaultNamespace); !topic.ValidNamespace(ns) {
		return nil, problem.New(problem.BadPayload, "%.40q is not a valid namespace.", ns)
	}
	if !a.programCalls.begin(a.ctx) {
		return nil, problem.New(problem.NoQuorum, "The node has stopped.")
	}
	defer a.programCalls.running.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(a.ctx, cancel)()
	select {
	case <-a.ready:
	case <-ctx.Done():
		return nil, problem.New(problem.NoQuorum, "The call was cancelled before it began; try again.")
	}
	id := auth.Identity{Namespace: ns, User: "svc~go", Service: true, Admin: true, Scopes: auth.ScopeAdmin, Method: auth.MethodService}
	err := a.auth.CheckNamespace(ns)
	if err == nil && user != "" {
		id, err = a.calls.As(id, user)
	}
	if err != nil {
		return nil, rpc.ProblemFrom(err)
	}
	return a.table.Run(ctx, id, name, params)
}
