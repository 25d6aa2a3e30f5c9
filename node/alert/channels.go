package alert

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/smtp"
)

// Names of the channels.
const (
	byMail    = "mail"
	byWebhook = "webhook"
)

const (
	sendTimeout = 15 * time.Second
	maxAnswer   = 200  // bytes of a receiver's answer that are shown
	maxContent  = 2000 // the limit of Discord
)

// Settings are the part of a Monitor that a reload changes.
type Settings struct {
	config.Alerts
	MailSection string        // the section of the configuration that has the server of Mail
	Cluster     string        // name for titles; "" = the names of the first members
	Dial        outbound.Dial // nil = the operating system's
}

// sender sends a notice and returns the answer of the receiver.
type sender func(ctx context.Context, n *notice) (answer string, err error)

// Channels are the receivers of one configuration. They are immutable.
type Channels struct {
	settings  Settings
	senders   map[string]sender
	webhook   *webhook.Endpoint // nil = none
	heartbeat *outbound.Client  // nil = none
}

// NewChannels reads the files that the settings name, and opens no connection. Errors begin with their key.
func NewChannels(s Settings) (_ *Channels, err error) {
	c := &Channels{settings: s, senders: map[string]sender{}}
	if s.Mail.Server != "" {
		client, err := smtp.New(s.Mail.Mail, s.MailSection, s.Dial)
		if err != nil {
			return nil, err
		}
		c.senders[byMail] = (&mailer{s.Mail, client}).send
	}
	w := s.Webhook
	if _, err := outbound.TLS(w.CAFile); err != nil {
		return nil, fmt.Errorf("alerts.webhook.ca_file: %w", err)
	}
	if w.URL != "" {
		c.webhook, err = webhook.NewEndpoint(webhook.Target{
			URL: w.URL, SecretFile: w.SecretFile, CAFile: w.CAFile, AllowPrivate: w.AllowPrivate, Timeout: sendTimeout, Dial: s.Dial,
		})
		if err != nil {
			return nil, fmt.Errorf("alerts.webhook.secret_file: %w", err)
		}
		c.senders[byWebhook] = c.post
	}
	if s.HeartbeatURL != "" {
		c.heartbeat, err = outbound.NewClient(outbound.Options{CAFile: w.CAFile, AllowPrivate: w.AllowPrivate, Timeout: sendTimeout, Dial: s.Dial})
		if err != nil {
			return nil, fmt.Errorf("alerts.heartbeat_url: %w", err)
		}
	}
	return c, nil
}

func (c *Channels) names() []string { return slices.Sorted(maps.Keys(c.senders)) }

// post sends a notice to the webhook. Slack shows the field text, and Discord content. They read markup in it, so it has no detail.
func (c *Channels) post(ctx context.Context, n *notice) (string, error) {
	shown := n.title() + "\n" + n.body()
	body, err := json.Marshal(map[string]any{
		"type": "alert." + n.state, "timestamp": n.at.UTC().Format(time.RFC3339), "text": shown, "content": text.FirstBytes(shown, maxContent),
		"data": map[string]any{
			"cluster": n.cluster, "name": n.Name, "node": n.Node, "since": n.Since, "text": n.Text, "remedy": n.remedy(),
			"detail": oneLine(n.detail), "sender": n.sender,
		},
	})
	if err != nil {
		return "", err
	}
	defer c.webhook.Close() // notices are rare
	return describe(c.webhook.Post(ctx, "alert_"+n.id, body))
}

// beat calls the heartbeat URL.
func (c *Channels) beat(ctx context.Context) (string, error) {
	defer c.heartbeat.Close()
	return describe(c.heartbeat.Post(ctx, c.settings.HeartbeatURL, http.Header{}, nil))
}

// describe returns the status and the start of a response: as an error, unless the receiver has accepted the request.
func describe(a outbound.Answer, err error) (string, error) {
	if err != nil {
		return "", err
	}
	start := text.FirstBytes(strings.ToValidUTF8(string(a.Body), "?"), maxAnswer)
	answer := strings.TrimSpace(fmt.Sprintf("%d %s", a.Status, start))
	if !a.OK() {
		return "", fmt.Errorf("the receiver answered %s", answer)
	}
	return answer, nil
}
