// Package smtp passes mails to the server of the configuration.
package smtp

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/textproto"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
	"golang.org/x/net/idna"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/node/config"
)

const (
	// connectTimeout limits the time until the login is done, and the wait for the response to QUIT.
	connectTimeout = 15 * time.Second
	// mailTimeout limits one mail. The server may deliver a mail whose response the client does not await, so a short
	// limit repeats mails (RFC 5321, 4.5.3.2.6).
	mailTimeout = 10 * time.Minute

	loginFailed = 535 // SMTP response code (RFC 4954)
)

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
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(connectTimeout, func() { cancel(context.DeadlineExceeded) })
	defer timer.Stop()
	client, session, err := m.connect(ctx)
	switch {
	case err != nil && errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		return fmt.Errorf("%s did not answer in time; check the port and %s.tls", m.Server, m.section)
	case err != nil:
		return fmt.Errorf("%s: %w%s", m.Server, err, m.advice(err))
	}
	timer.Stop()
	for _, message := range messages {
		err = errors.Join(err, client.SendWithSMTPClient(session, message))
		if !message.IsDelivered() && responseCode(message) == 0 {
			break // a late response would count for the next mail
		}
	}
	timer.Reset(connectTimeout)
	_ = client.CloseWithSMTPClient(session) // each mail has its result already
	if err != nil {
		return fmt.Errorf("%s: %w", m.Server, err)
	}
	return nil
}

// advice names the settings that can fix an error of connect, or returns "".
func (m *Client) advice(err error) string {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Sprintf("; set %s.ca_file to the certificate of the server's CA", m.section)
	}
	if response, ok := errors.AsType[*textproto.Error](err); ok && response.Code == loginFailed {
		return fmt.Sprintf("; check %[1]s.user and %[1]s.password_file", m.section)
	}
	return ""
}

// connect greets the server and logs in. The connection closes when ctx ends, because the library neither follows ctx
// nor closes the connection after a failed login.
func (m *Client) connect(ctx context.Context) (*mail.Client, *smtp.Client, error) {
	conn, err := m.dial(ctx, "tcp", m.Server)
	if err != nil {
		return nil, nil, err
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	dial := func(context.Context, string, string) (net.Conn, error) {
		if m.TLS == "implicit" {
			return tls.Client(conn, m.trust), nil
		}
		return conn, nil
	}
	hostname, _ := os.Hostname() // without one, the greeting has the address
	client, err := mail.NewClient(m.host, slices.Concat(m.options, []mail.Option{
		mail.WithDialContextFunc(dial), mail.WithTimeout(mailTimeout),
		mail.WithHELO(greetingName(hostname, conn.LocalAddr().String())),
	})...)
	if err != nil {
		return nil, nil, err
	}
	session, err := client.DialToSMTPClientWithContext(ctx)
	return client, session, err
}

var fullDomain = regexp.MustCompile(`(?i)^([a-z0-9][a-z0-9-]*\.)+[a-z][a-z0-9-]*$`)

// greetingName returns the host name if it is a full domain name, and else the local address (RFC 5321, 4.1.4).
func greetingName(hostname, localAddress string) string {
	if fullDomain.MatchString(hostname) {
		return hostname
	}
	local, err := netip.ParseAddrPort(localAddress)
	if err != nil {
		return "[127.0.0.1]"
	}
	ip := local.Addr().Unmap().WithZone("")
	if ip.Is6() {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}

// Compose returns a mail of plain text. A repeat must have the same id, so that mail programs show it once.
func Compose(id, from, to, subject, body string) (*mail.Msg, error) {
	message := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := errors.Join(message.From(from), message.To(to)); err != nil {
		return nil, err
	}
	message.Subject(strings.ReplaceAll(subject, "=?", "= ?")) // a mail program would decode it (RFC 2047)
	message.SetMessageIDWithValue(id + "@" + senderDomain(message))
	message.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no automatic replies
	message.SetBodyString(mail.TypeTextPlain, body)
	return message, nil
}

// SetThread makes mail programs group the mails that have the same id of a thread.
func SetThread(message *mail.Msg, id string) {
	message.SetGenHeader(mail.HeaderReferences, "<"+id+"@"+senderDomain(message)+">")
}

func senderDomain(message *mail.Msg) string {
	from := message.GetFrom()[0].Address
	domain, _ := idna.ToASCII(from[strings.LastIndexByte(from, '@')+1:]) // it converts all valid labels
	return domain
}

// responseCode returns the code with which the server has refused a mail, or 0.
func responseCode(message *mail.Msg) int {
	if refusal, ok := errors.AsType[*mail.SendError](message.SendError()); ok {
		return refusal.ErrorCode()
	}
	return 0
}

// IsRefused reports whether the server has refused a mail, the greeting or the login for good. err is that of Send.
func IsRefused(message *mail.Msg, err error) bool {
	response, ok := errors.AsType[*textproto.Error](err)
	return responseCode(message) >= 500 || (ok && response.Code >= 500)
}

var (
	// statusCode matches the enhanced status code (RFC 3463) at the start of a response.
	statusCode = regexp.MustCompile(`^[^:]*: 5\d\d "?(5\.[1-9]\.\d+)`)
	// otherCause matches a response without that code, such as Exim's, that blames something else than the address.
	otherCause = regexp.MustCompile(`(?i)relay|sender|helo|ehlo|greet|host ?name|quota|limit|full|too many|` +
		`auth|spam|block|listed|policy|prohibit|denied`)
)

// IsBadAddress reports whether the server says that the mailbox to does not exist. Servers also answer RCPT with their
// refusal of the greeting, the sender, a relay or a quota. Such a mail must be tried again.
func IsBadAddress(message *mail.Msg, to string) bool {
	refusal, ok := errors.AsType[*mail.SendError](message.SendError())
	if !ok || refusal.Reason != mail.ErrSMTPRcptTo {
		return false
	}
	response, _, _ := strings.Cut(refusal.Error(), ", affected recipient")
	if status := statusCode.FindStringSubmatch(response); status != nil {
		return slices.Contains([]string{"5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1"}, status[1])
	}
	return slices.Contains([]int{501, 550, 551, 553}, refusal.ErrorCode()) &&
		!otherCause.MatchString(strings.ReplaceAll(response, to, ""))
}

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
