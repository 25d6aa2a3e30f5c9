package app

import (
	"context"
	"errors"
	"fmt"

	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/smtp"
)

// mailClient returns the client of the section mail, or nil without a server.
func mailClient(c *config.Config, dial outbound.Dial) (*smtp.Client, error) {
	if c.Mail.Server == "" {
		return nil, nil
	}
	return smtp.New(c.Mail, "mail", dial)
}

func (a *App) loadMail(c *config.Config) error {
	client, err := mailClient(c, a.dial)
	if err == nil {
		a.mail.Store(client)
	}
	return err
}

func (a *App) hasMail() bool { return a.mail.Load() != nil }

// sendMail sends a mail of a support desk.
func (a *App) sendMail(ctx context.Context, m support.Mail) error {
	client := a.mail.Load()
	if client == nil {
		return errors.New("mail.server is not set")
	}
	message, err := smtp.Compose(m.ID, client.From, m.To, m.Subject, m.Body)
	if err == nil {
		err = smtp.HideTag(message, m.To)
	}
	if err == nil && m.ReplyTo != "" {
		err = message.ReplyTo(m.ReplyTo)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", support.ErrBadRecipient, err)
	}
	smtp.SetThread(message, m.Thread)
	if m.UnsubscribeURL != "" {
		message.SetGenHeaderPreformatted("List-Unsubscribe", "<"+m.UnsubscribeURL+">")
	}
	switch err := client.Send(ctx, message); {
	case message.IsDelivered(): // a failed QUIT must not repeat the mail
		return nil
	case smtp.IsBadAddress(message, m.To):
		return fmt.Errorf("%w: %w", support.ErrBadRecipient, err)
	case smtp.IsRefused(message, err):
		return fmt.Errorf("%w: %w", support.ErrMailRefused, err)
	case message.HasSendError():
		return fmt.Errorf("%w: %w", support.ErrMailDeferred, err)
	default:
		return err
	}
}
