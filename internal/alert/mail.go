package alert

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/wneessen/go-mail"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/config"
	"github.com/madang-chat/madang/internal/textfile"
)

// mailer sends notices to one SMTP server, each on a connection of its own.
type mailer struct {
	config.AlertMail
	host    string
	trust   *tls.Config
	options []mail.Option
	dial    outbound.Dial
}

// newMailer reads the password and the certificate authorities. Errors begin with their key.
func newMailer(c config.AlertMail, dial outbound.Dial) (*mailer, error) {
	host, portText, splitErr := net.SplitHostPort(c.Server)
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, fmt.Errorf("alerts.mail.server: %w", cmp.Or(splitErr, err))
	}
	m := &mailer{AlertMail: c, host: host, dial: dial}
	if dial == nil {
		m.dial = new(net.Dialer).DialContext
	}
	if m.trust, err = outbound.TLS(c.CAFile); err != nil {
		return nil, fmt.Errorf("alerts.mail.ca_file: %w", err)
	}
	m.trust.ServerName = host
	policy := mail.NoTLS // send starts implicit TLS itself
	if c.TLS == "starttls" {
		policy = mail.TLSMandatory
	}
	m.options = []mail.Option{mail.WithPort(port), mail.WithTLSPolicy(policy), mail.WithTLSConfig(m.trust), mail.WithoutNoop(), mail.WithoutRset()}
	if c.User == "" {
		return m, nil
	}
	content, err := textfile.Read(c.PasswordFile)
	if err != nil {
		return nil, fmt.Errorf("alerts.mail.password_file: %w", err)
	}
	password := strings.TrimRight(string(content), "\r\n")
	if password == "" || strings.Contains(password, "\n") {
		return nil, errors.New("alerts.mail.password_file: the file must have one line, with the password")
	}
	m.options = append(m.options, mail.WithUsername(c.User), mail.WithPassword(password),
		mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin, mail.SMTPAuthSCRAMSHA256, mail.SMTPAuthCramMD5))
	return m, nil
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
	err = m.transmit(ctx, messages)
	var closed []string
	isComplete := true
	for i, message := range messages {
		refusal, _ := errors.AsType[*mail.SendError](message.SendError())
		if message.IsDelivered() { // a failed QUIT must not repeat the mail
			answer, n.mailed = message.ServerResponse(), append(n.mailed, to[i])
		} else if isComplete = false; refusal != nil && refusal.Reason == mail.ErrSMTPRcptTo && refusal.ErrorCode() >= 500 {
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

// transmit passes mails to the server, on one connection.
func (m *mailer) transmit(ctx context.Context, messages []*mail.Msg) error {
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
		return fmt.Errorf("%s did not answer in time; check the port and alerts.mail.tls", m.Server)
	default:
		return fmt.Errorf("%s: %w", m.Server, err)
	}
}

func (m *mailer) compose(n *notice, to string) (*mail.Msg, error) {
	message := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := errors.Join(message.From(m.From), message.To(to)); err != nil {
		return nil, err
	}
	message.Subject(n.title())
	message.SetDateWithValue(n.at)
	message.SetMessageIDWithValue(n.id + "@madang.invalid")
	message.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no automatic replies
	body := n.body()
	if n.detail != "" {
		body += "Detail:  " + oneLine(n.detail) + "\n"
	}
	message.SetBodyString(mail.TypeTextPlain, body)
	return message, nil
}
