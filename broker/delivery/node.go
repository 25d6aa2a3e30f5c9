package delivery

import (
	"fmt"

	"github.com/madang-chat/madang/protocol/topic"
)

// SetBehind sets the state that subscribers of me/node get, and reports whether it has changed.
func (p *Pool) SetBehind(isBehind bool) (hasChanged bool) {
	if p.isBehind.Swap(isBehind) == isBehind {
		return false
	}
	for _, w := range p.workers {
		w.post(func() {
			for _, c := range w.clients {
				c.Wake()
			}
		})
	}
	return true
}

// sendNodeState publishes on me/node if the client does not know the state yet. A new client assumes a sound node.
func (w *worker) sendNodeState(c *Subscriber) {
	isBehind := w.p.isBehind.Load()
	if isBehind == c.knowsBehind || c.subscribing != nil || c.wants(topic.MeNode) == nil {
		return
	}
	c.knowsBehind = isBehind
	w.sendMe(c, topic.MeNode, fmt.Appendf(nil, `{"behind":%t}`, isBehind))
}
