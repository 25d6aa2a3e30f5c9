// Package smtp passes mails to the server of the configuration.
package smtp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wneessen/go-mail"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/config"
	"github.com/madang-chat/madang/internal/textfile"
)

const sendTimeout = 15 * time.Second

// Client has the settings of one server. It is immutable.
type Client struct {
	config.Mail
	section string // of the configuration, for errors
	host    string
	trust   *tls.Config
	options []mail.Option
	dial    outbound.Dial
}

// New reads the password and the certificate authorities. Errors begin with their key.
func New(c config.Mail, section string, dial outbound.Dial) (*Client, error) {
	host, portText, splitErr := net.SplitHostPort(c.Server)
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, fmt.Errorf("%s.server: %w", section, cmp.Or(splitErr, err))
	}
	m := &Client{Mail: c, section: section, host: host, dial: dial}
	if dial == nil {
		m.dial = new(net.Dialer).DialContext
	}
	if m.trust, err = outbound.TLS(c.CAFile); err != nil {
		return nil, fmt.Errorf("%s.ca_file: %w", section, err)
	}
	m.trust.ServerName = host
	policy := mail.NoTLS // Send starts implicit TLS itself
	if c.TLS == "starttls" {
		policy = mail.TLSMandatory
	}
	m.options = []mail.Option{mail.WithPort(port), mail.WithTLSPolicy(policy), mail.WithTLSConfig(m.trust), mail.WithoutNoop(), mail.WithoutRset()}
	if c.User == "" {
		return m, nil
	}
	content, err := textfile.Read(c.PasswordFile)
	if err != nil {
		return nil, fmt.Errorf("%s.password_file: %w", section, err)
	}
	password := strings.TrimRight(string(content), "\r\n")
	if password == "" || strings.Contains(password, "\n") {
		return nil, errors.New(section + ".password_file: the file must have one line, with the password")
	}
	m.options = append(m.options, mail.WithUsername(c.User), mail.WithPassword(password),
		mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin, mail.SMTPAuthSCRAMSHA256, mail.SMTPAuthCramMD5))
	return m, nil
}

// Send passes mails to the server, on one connection.
func (m *Client) Send(ctx context.Context, messages ...*mail.Msg) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	// The library neither follows ctx after the dial nor closes the connection after a failed login.
	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		conn, err := m.dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		if m.TLS == "implicit" {
			return tls.Client(conn, m.trust), nil
		}
		return conn, nil
	}
	client, err := mail.NewClient(m.host, slices.Concat(m.options, []mail.Option{mail.WithDialContextFunc(dial)})...)
	if err != nil {
		return err
	}
	switch err := client.DialAndSendWithContext(ctx, messages...); {
	case err == nil:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("%s did not answer in time; check the port and %s.tls", m.Server, m.section)
	default:
		return fmt.Errorf("%s: %w", m.Server, err)
	}
}

// Compose returns a mail of plain text. A repeat must have the same id, so that mail programs show it once.
func Compose(id, from, to, subject, body string) (*mail.Msg, error) {
	message := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := errors.Join(message.From(from), message.To(to)); err != nil {
		return nil, err
	}
	message.Subject(strings.ReplaceAll(subject, "=?", "= ?")) // a mail program would decode it (RFC 2047)
	message.SetMessageIDWithValue(id + "@madang.invalid")
	message.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no automatic replies
	message.SetBodyString(mail.TypeTextPlain, body)
	return message, nil
}

// IsRecipientRefused reports whether the server has refused the recipient of a mail for good.
func IsRecipientRefused(message *mail.Msg) bool {
	refusal, ok := errors.AsType[*mail.SendError](message.SendError())
	return ok && refusal.Reason == mail.ErrSMTPRcptTo && refusal.ErrorCode() >= 500
}

// IsRelayRefused reports whether the server refuses to pass a mail on. The settings are then at fault, not the address.
func IsRelayRefused(message *mail.Msg) bool {
	return IsRecipientRefused(message) && relayRefusal.MatchString(message.SendError().Error())
}

// relayRefusal matches a missing login (RFC 4954), a policy (RFC 3463), and Exim's answer, which has only words.
var relayRefusal = regexp.MustCompile(`(?i)\b530 |\b5\.7\.\d+ |relay not permitted`)

// HideTag keeps the +tag of the recipient out of the headers. Anybody can put words there, and the mailbox still gets the mail.
func HideTag(message *mail.Msg, to string) error {
	local, domain, _ := strings.Cut(to, "@")
	local, _, hasTag := strings.Cut(local, "+")
	if !hasTag {
		return nil
	}
	message.SetGenHeaderPreformatted("To", "<"+cmp.Or(local, "recipient")+"@"+domain+">")
	return errors.Join(message.To(), message.Bcc(to))
}
