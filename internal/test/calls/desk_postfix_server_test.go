//go:build real && linux

package calls

import (
	"bytes"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// postfixMain makes a strict server for three mailboxes of example.com. It asks no DNS server.
// Each process serves one connection, so a change of the file refusals applies to the next one.
const postfixMain = `compatibility_level = 3.6
queue_directory = DIR/queue
data_directory = DIR/data
maillog_file = DIR/log
maillog_file_prefixes = DIR
myhostname = mx.example.com
mydestination =
relay_domains =
alias_maps =
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
max_use = 1
smtpd_peername_lookup = no
smtpd_tls_security_level = encrypt
smtpd_tls_cert_file = CERT
smtpd_tls_key_file = KEY
smtpd_helo_required = yes
strict_rfc821_envelopes = yes
strict_7bit_headers = yes
smtpd_helo_restrictions = reject_invalid_helo_hostname, reject_non_fqdn_helo_hostname
smtpd_sender_restrictions = reject_non_fqdn_sender, check_sender_access texthash:DIR/refusals
smtpd_relay_restrictions = reject_unauth_destination
smtpd_recipient_restrictions = reject_non_fqdn_recipient, check_recipient_access texthash:DIR/refusals
smtpd_data_restrictions = reject_unauth_pipelining
default_transport = error
relay_transport = error
local_transport = error
recipient_delimiter = +
virtual_mailbox_domains = example.com
virtual_mailbox_base = DIR/mail
virtual_mailbox_maps = inline:{ kim@example.com=kim/, max@example.com=max/, ops@example.com=ops/ }
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
`

// postfixServices has no SMTP client, so the server cannot relay.
const postfixServices = `ADDRESS inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n - 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
anvil unix - - n - 1 anvil
error unix - - n - - error
virtual unix - n n - - virtual
postlog unix-dgram n - n - 1 postlogd
`

// postfix is an instance of Postfix in a temporary directory.
type postfix struct {
	t                    *testing.T
	dir, address, caFile string
}

func (p *postfix) check(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// startPostfix starts a server with the given lines of access(5) for senders and recipients.
func startPostfix(t *testing.T, refusals string) *postfix {
	dir, err := os.MkdirTemp("", "postfix") // other users cannot enter that of t.TempDir
	p := &postfix{t: t, dir: dir, address: porttest.Free(t)}
	p.check(err)
	t.Cleanup(func() { p.check(os.RemoveAll(dir)) })
	authority := certtest.New(t)
	cert, key := authority.Issue(t, filepath.Join(dir, "smtp.pem"))
	p.caFile = authority.File(t, dir)
	fill := strings.NewReplacer("DIR", dir, "CERT", cert, "KEY", key, "ADDRESS", p.address)
	p.write("main.cf", fill.Replace(postfixMain))
	p.write("master.cf", fill.Replace(postfixServices))
	p.write("refusals", refusals)
	daemons := p.shell(`chmod 755 .; chmod 644 *.cf refusals; install -d -m 755 queue queue/pid; install -d -o 65534 mail
		install -d -m 700 -o postfix data; cd queue
		install -d -m 700 -o postfix active bounce corrupt defer deferred hold incoming private public trace
		/usr/sbin/postconf -c "${PWD%/queue}" -h daemon_directory`)

	master := exec.Command(filepath.Join(daemons, "master"), "-c", dir, "-d")
	master.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // at SIGTERM it ends its process group
	p.check(master.Start())
	t.Cleanup(func() {
		_ = master.Process.Signal(syscall.SIGTERM) // it may have ended
		_ = master.Wait()                          // it reports the signal
		if t.Failed() {
			t.Logf("Postfix wrote:\n%s", p.log())
		}
	})
	sim.Eventually(t, "Postfix listens", func() bool {
		conn, err := net.Dial("tcp", p.address)
		return err == nil && conn.Close() == nil
	})
	return p
}

func (p *postfix) shell(script string) string {
	p.t.Helper()
	cmd := exec.CommandContext(p.t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Stderr = p.dir, os.Stderr
	out, err := cmd.Output()
	p.check(err)
	return strings.TrimSpace(string(out))
}

func (p *postfix) write(name, content string) {
	p.t.Helper()
	p.check(os.WriteFile(filepath.Join(p.dir, name), []byte(content+"\n"), 0o600))
}

func (p *postfix) log() string {
	content, _ := os.ReadFile(filepath.Join(p.dir, "log")) // the first line creates it
	return string(content)
}

// mails waits until a mailbox has a mail whose subject contains the text, and returns all such mails.
func (p *postfix) mails(mailbox, subject string) (found []letter) {
	p.t.Helper()
	sim.EventuallyWithBackoff(p.t, mailbox+" has a mail about "+subject, func() bool {
		paths, err := filepath.Glob(filepath.Join(p.dir, "mail", mailbox, "new", "*"))
		p.check(err)
		for _, path := range paths {
			content, err := os.ReadFile(path)
			p.check(err)
			m, err := mail.ReadMessage(bytes.NewReader(content))
			p.check(err)
			body, err := io.ReadAll(quotedprintable.NewReader(m.Body))
			p.check(err)
			title, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
			p.check(err)
			if strings.Contains(title, subject) {
				found = append(found, letter{m.Header, title, string(body)})
			}
		}
		return found != nil
	})
	return found
}
