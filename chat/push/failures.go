package push

import (
	"sync"

	"github.com/madang-chat/madang/chat/push/provider"
)

// failures counts the consecutive failures of each provider. It leaves out Web Push, where one user's own endpoint could
// cause them. The zero value is empty. It is safe for concurrent use.
type failures struct {
	mu         sync.Mutex
	byProvider map[string]failure // by "namespace/provider"
}

type failure struct {
	count  int
	reason string // of the last one
}

func (f *failures) record(h hostKey, a provider.Answer) {
	if h.provider == provider.WebPush {
		return
	}
	name := h.ns + "/" + h.provider
	f.mu.Lock()
	defer f.mu.Unlock()
	switch a.Status {
	case provider.Sent, provider.Dead:
		delete(f.byProvider, name)
	case provider.Retry, provider.Failed:
		if f.byProvider == nil {
			f.byProvider = map[string]failure{}
		}
		f.byProvider[name] = failure{f.byProvider[name].count + 1, a.Reason}
	case provider.Skipped, provider.Suspend: // these concern one token
	}
}

func (f *failures) clear() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.byProvider)
}

// Failing returns the last reason for each provider whose last attempts have all failed. Only the leader has any.
func (s *Sender) Failing() map[string]string {
	s.failures.mu.Lock()
	defer s.failures.mu.Unlock()
	reasons := map[string]string{}
	for name, f := range s.failures.byProvider {
		if f.count >= maxFailures {
			reasons[name] = f.reason
		}
	}
	return reasons
}
