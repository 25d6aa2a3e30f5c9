package peer

import (
	"context"
	"encoding/json"
	"slices"
)

// MaxAnswer is the most bytes of JSON in an answer to a Question. A node with a larger answer stays silent.
const MaxAnswer = 60 << 10

// questionPrefix begins the kind of each Question. Nodes of all releases ignore such a question if they do not know it.
const questionPrefix = "\x00?"

// Question is a kind of question to all members, with a question and answers in JSON.
type Question[Q, A any] struct {
	peers  *Peers
	kind   string
	answer func(context.Context, Q) A
}

// Answer is the answer of one node.
type Answer[A any] struct {
	Node  string
	Value A
}

// Define registers a kind of question. Call it before Start. answer computes this node's answer in a goroutine of its
// own, and must return when its context ends.
func Define[Q, A any](p *Peers, name string, answer func(context.Context, Q) A) (*Question[Q, A], error) {
	q := &Question[Q, A]{peers: p, kind: questionPrefix + name + "\x00", answer: answer}
	return q, p.HandleQuestions(q.kind, q.handle)
}

func (q *Question[Q, A]) handle(body []byte, answer func([]byte)) {
	var question Q
	if json.Unmarshal(body, &question) != nil {
		return // a newer version sent it
	}
	q.peers.goAnswer(func(ctx context.Context) {
		data, err := json.Marshal(q.answer(ctx, question))
		if err != nil || len(data) > MaxAnswer {
			q.peers.cfg.Logger.Warn("cannot answer another node", "kind", q.kind, "bytes", len(data), "err", err)
			return
		}
		answer(data)
	})
}

// AskAll asks all members, this node included. It returns their answers and the names of the silent members, both sorted
// by node. It waits at most a second for other nodes. A node of a release without this question is silent.
func (q *Question[Q, A]) AskAll(ctx context.Context, question Q) (answers []Answer[A], silent []string) {
	own := make(chan A, 1)
	go func() { own <- q.answer(ctx, question) }()
	var received []Answer[[]byte]
	if body, err := json.Marshal(question); err == nil && len(body) <= MaxAnswer {
		received = q.peers.ask(ctx, "", append([]byte(q.kind), body...), true)
	}
	values := map[string]A{q.peers.cfg.Node: <-own}
	for _, a := range received {
		var value A
		if json.Unmarshal(a.Value, &value) == nil {
			values[a.Node] = value
		}
	}
	nodes := []string{q.peers.cfg.Node} // also while this node is not a member yet
	for _, m := range q.peers.cfg.Members() {
		nodes = append(nodes, m.ID)
	}
	slices.Sort(nodes)
	silent = []string{}
	for _, node := range slices.Compact(nodes) {
		if value, hasAnswered := values[node]; hasAnswered {
			answers = append(answers, Answer[A]{node, value})
		} else {
			silent = append(silent, node)
		}
	}
	return answers, silent
}

// goAnswer runs f in a goroutine for which Run waits. After the end of Run it does nothing.
func (p *Peers) goAnswer(f func(context.Context)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.answerCtx.Err() == nil {
		p.answering.Go(func() { f(p.answerCtx) })
	}
}

// stopAnswers ends the goroutines of goAnswer and waits for them.
func (p *Peers) stopAnswers() {
	p.mu.Lock()
	p.cancelAnswers()
	p.mu.Unlock()
	p.answering.Wait()
}
