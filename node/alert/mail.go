package alert

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/wneessen/go-mail"

	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/smtp"
)

// mailer sends notices by mail.
type mailer struct {
	config.AlertMail
	client *smtp.Client
}

// errSomeRefused means that some recipients have a notice, and others do not.
var errSomeRefused = errors.New("not all recipients got the mail")

// send sends a notice to the recipients who lack it, and returns the answer of the server. Each gets a mail of their own,
// because the library gives up a mail if the server refuses one of its recipients.
func (m *mailer) send(ctx context.Context, n *notice) (answer string, err error) {
	to := slices.DeleteFunc(slices.Clone(m.To), func(address string) bool { return slices.Contains(n.mailed, address) })
	messages := make([]*mail.Msg, len(to))
	for i := range to {
		if messages[i], err = m.compose(n, to[i]); err != nil {
			return "", err
		}
	}
	if len(to) == 0 {
		return "", nil
	}
	err = m.client.Send(ctx, messages...)
	var closed []string
	isComplete := true
	for i, message := range messages {
		if message.IsDelivered() { // a failed QUIT must not repeat the mail
			answer, n.mailed = message.ServerResponse(), append(n.mailed, to[i])
			continue
		}
		isComplete = false
		if smtp.IsBadAddress(message, to[i]) {
			closed = append(closed, to[i])
		}
	}
	switch {
	case isComplete:
		return answer, nil
	case len(n.mailed) == 0: // the settings may be the cause, so all are tried again
		return "", err
	}
	n.mailed = append(n.mailed, closed...)
	return "", fmt.Errorf("%w: %w", errSomeRefused, err)
}

func (m *mailer) compose(n *notice, to string) (*mail.Msg, error) {
	body := n.body()
	if n.detail != "" {
		body += "Detail:  " + oneLine(n.detail) + "\n"
	}
	message, err := smtp.Compose(n.id, m.From, to, n.title(), body)
	if err == nil {
		message.SetDateWithValue(n.at)
		thread := sha256.Sum256(fmt.Appendln(nil, n.cluster, n.Name, n.Node, n.Since))
		smtp.SetThread(message, hex.EncodeToString(thread[:16]))
	}
	return message, err
}
