package cluster

import (
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
)

// answer is a pending call of a command's done function.
type answer struct {
	done   func(result []byte, err error)
	result []byte
	err    error
}

// resolve records the results of a group of this node's own commands, in log order. results[i] belongs to commands[i],
// which has the number first+i. A nil result means that the state machine ignored the command. Only the fsm calls
// resolve.
func (p *proposer) resolve(first uint64, commands, results [][]byte) {
	p.mu.Lock()
	for i := range commands {
		n := first + uint64(i)
		if n < p.head || n >= p.tail {
			continue
		}
		var result []byte
		if i < len(results) {
			result = results[i]
		}
		c := p.at(n)
		switch {
		case c.answered:
		case result != nil:
			c.result, c.answered = result, true
			p.accepted = max(p.accepted, n)
			p.stats.answered++
		case n < p.accepted:
			// A later command was accepted, so this one was too, but its result is no longer remembered.
			c.err, c.answered = ErrForgotten, true
		default:
			// An earlier command is missing in the log. Both are proposed again.
			if !p.broken {
				p.failures++
			}
			p.broken = true
		}
	}
	p.advance()
	p.mu.Unlock()
}

// advance passes the answered commands to the answering goroutine, up to the first command without an answer. p.mu is
// held.
func (p *proposer) advance() {
	from := p.head
	for p.head < p.tail {
		c := p.at(p.head)
		if !c.answered {
			break
		}
		p.out = append(p.out, answer{c.done, c.result, c.err})
		p.bytes -= commandSize(c.data)
		*c = command{}
		if len(p.refused) > 0 {
			p.out = append(p.out, p.refused[p.head]...)
			delete(p.refused, p.head)
		}
		p.head++
	}
	if p.head == from {
		return
	}
	p.sent = max(p.sent, p.head)
	p.window.recordAnswers(clock.Now(), p.head-from, p.tail-p.head)
	p.reopenLocked()
	if p.head == p.tail && len(p.ring) > 1<<16 {
		p.ring = make([]command, 256)
	}
	wakeup.Send(p.answers)
	if p.closing {
		wakeup.Send(p.idle)
	}
}

// answer calls the done functions in order. It returns after stop, when all are called.
func (p *proposer) answer() {
	var batch []answer
	for {
		<-p.answers
		for {
			p.mu.Lock()
			batch, p.out = p.out, batch[:0]
			ended := p.ended
			p.mu.Unlock()
			if len(batch) == 0 {
				if ended {
					return
				}
				break
			}
			for i := range batch {
				batch[i].done(batch[i].result, batch[i].err)
			}
			clear(batch)
			if cap(batch) > 1<<16 {
				batch = nil
			}
		}
	}
}
