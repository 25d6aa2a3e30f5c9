package peer

import (
	"context"
	"time"

	"github.com/madang-chat/madang/internal/wakeup"
)

// askTimeout is how long Ask waits for answers. A node that takes longer is marked late, and Ask does not wait for it
// until it answers a question. So a node that hangs delays one question, not each.
const askTimeout = time.Second

// asking is a question that waits for answers.
type asking struct {
	waits   map[string]struct{} // nodes that Ask waits for and that have not answered
	answers []Answer[[]byte]
	done    chan struct{} // closed when waits is empty
}

// Ask sends a question to all nodes that can be reached, or to one of them, and returns their answers. It returns when
// all have answered, after a second, or when ctx ends. Delivery is not guaranteed: it skips a node that cannot be
// reached or has too much queued. If node is set, Ask waits for it even if it was late before.
func (p *Peers) Ask(ctx context.Context, node string, question []byte) (answers [][]byte) {
	for _, a := range p.ask(ctx, node, question, false) {
		answers = append(answers, a.Value)
	}
	return answers
}

// ask implements Ask. With isOptional, a node may not know the question. Then ask waits also for late nodes, and marks no
// node as late.
func (p *Peers) ask(ctx context.Context, node string, question []byte, isOptional bool) []Answer[[]byte] {
	p.mu.Lock()
	p.asked++
	number := p.asked
	a := &asking{waits: map[string]struct{}{}, done: make(chan struct{})}
	frame := appendNumbered(nil, kindAsk, number, question)
	for id, n := range p.nodes {
		if node != "" && id != node || !n.queueFrameLocked(frame) {
			continue
		}
		if node != "" || (isOptional || !n.late) && n.from != nil {
			a.waits[id] = struct{}{}
		}
	}
	if len(a.waits) == 0 {
		p.mu.Unlock()
		return nil
	}
	p.asking[number] = a
	p.mu.Unlock()

	t := time.NewTimer(askTimeout)
	defer t.Stop()
	late := false
	select {
	case <-a.done:
	case <-t.C:
		late = !isOptional
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.asking, number)
	if late {
		for id := range a.waits {
			p.node(id).late = true
		}
	}
	return a.answers
}

// queueFrameLocked queues a question or an answer for a node. It returns false if the node cannot be reached or has too much queued.
// p.mu is held.
func (n *peer) queueFrameLocked(frame []byte) bool {
	if !n.up || len(n.queued)+len(frame) > maxQueuedQuestions {
		return false
	}
	n.queued = append(n.queued, frame...)
	wakeup.Send(n.wake)
	return true
}

// answer sends the answer to a question of another node. The question may arrive before this node's stream to the other
// node is open. The answer then waits for that stream.
func (p *Peers) answer(id string, number uint64, answer []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.node(id)
	frame := appendNumbered(nil, kindAnswer, number, answer)
	if !n.queueFrameLocked(frame) && !n.up && n.from != nil && len(n.earlyAnswers)+len(frame) <= maxQueuedQuestions {
		n.earlyAnswers = append(n.earlyAnswers, frame...)
	}
}

// answered takes the answer of a node to a question of this one. p.mu is held.
func (p *Peers) answered(id string, number uint64, answer []byte) {
	p.node(id).late = false
	a := p.asking[number]
	if a == nil {
		return // Ask has already returned
	}
	if _, waited := a.waits[id]; waited {
		a.answers = append(a.answers, Answer[[]byte]{id, answer})
		a.stopWaitingFor(id)
	}
}

// forget stops waiting for the answers of a node that can no longer be reached. p.mu is held.
func (p *Peers) forget(id string) {
	for _, a := range p.asking {
		a.stopWaitingFor(id)
	}
}

// stopWaitingFor removes a node from those that Ask waits for.
func (a *asking) stopWaitingFor(id string) {
	if _, waited := a.waits[id]; !waited {
		return
	}
	delete(a.waits, id)
	if len(a.waits) == 0 {
		close(a.done)
	}
}
