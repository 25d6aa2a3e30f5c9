package cluster

func (p *proposer) isOverloaded() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bytes >= p.limits.pendingBytes || p.tail-p.head >= maxPending
}

func (p *proposer) isFullLocked() bool {
	return p.bytes >= p.limits.pendingBytes || p.tail-p.head >= p.window.capacity()
}

// space returns nil while there is space for commands. Otherwise it returns a channel that is closed when there is
// space again.
func (p *proposer) space() <-chan struct{} {
	if full := p.full.Load(); full != nil {
		return *full
	}
	return nil
}

func (p *proposer) freeCommands() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	capacity := p.window.capacity()
	return int(capacity - min(p.tail-p.head, capacity))
}

func (p *proposer) pending() (commands int, bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return int(p.tail - p.head), p.bytes
}

// setPending changes the limit at which callers wait. If the new limit leaves space, waiting callers continue.
func (p *proposer) setPending(bytes int64) {
	if bytes <= 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.limits.pendingBytes = bytes
	p.reopenLocked()
}

// reopenLocked lets waiting callers continue if there is space.
func (p *proposer) reopenLocked() {
	if full := p.full.Load(); full != nil && !p.isFullLocked() {
		p.full.Store(nil)
		close(*full)
	}
}
