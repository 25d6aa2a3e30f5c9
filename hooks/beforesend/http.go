package beforesend

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
)

// poster is implemented by *webhook.Endpoint.
type poster interface {
	Post(ctx context.Context, id string, body []byte) (webhook.Answer, error)
	Close()
}

// A receiver or its firewall can reject a single message. That must not open the breaker, or any user could switch the hook off.
var (
	statusesOfMessage = []int{http.StatusBadRequest, http.StatusForbidden, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}
	errOfMessage      = errors.New("to this message")
)

// httpHook is the hooks.MessageHook that asks a receiver by a signed POST.
type httpHook struct{ poster }

// CheckMessage implements hooks.MessageHook.
func (h httpHook) CheckMessage(ctx context.Context, m *hooks.Message) error {
	resp, err := h.Post(ctx, "msg_"+rand.Text(), body(m))
	switch {
	case err != nil:
		return err
	case slices.Contains(statusesOfMessage, resp.Status):
		return fmt.Errorf("it answered %d %w", resp.Status, errOfMessage)
	case resp.Cut:
		return errors.New("its answer is too long")
	case resp.Status != http.StatusOK:
		return fmt.Errorf("it answered %d", resp.Status)
	}
	ans, err := ParseAnswer(resp.Body)
	if ans.Action == Deny {
		return hooks.Refuse(ans.Reason)
	}
	if ans.Action == Replace {
		m.Data = ans.Data
	}
	if ans.Meta != nil {
		m.Meta = ans.Meta
	}
	return err
}

// body returns the question as JSON: the complete message as it would be delivered.
func body(m *hooks.Message) []byte {
	b := problem.AppendString([]byte(`{"room":`), m.Room)
	b = problem.AppendString(append(b, `,"from":{"user":`...), m.User)
	if m.Name != "" {
		b = problem.AppendString(append(b, `,"name":`...), m.Name)
	}
	if m.Guest {
		b = append(b, `,"guest":true`...)
	}
	if m.Device != "" {
		b = problem.AppendString(append(b, `,"device":`...), m.Device)
	}
	b = problem.AppendString(append(b, `},"type":`...), m.Type)
	if fields := m.Fields[1 : len(m.Fields)-1]; len(fields) > 0 {
		b = append(append(b, ','), fields...)
	}
	b = append(append(append(b, `,"data":`...), m.Data...), '}')
	return webhook.Body(&hooks.Event{Type: "message.before_send", Time: clock.Now(), Namespace: m.Namespace, Data: b})
}
