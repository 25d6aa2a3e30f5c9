package setup

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/topic"
)

const (
	// LocalDir is the default directory of a node on a developer's machine.
	LocalDir = "madang-local"
	// AppFile has a copy of the variables for an app's backend.
	AppFile = "app.env"

	appScopes = auth.ScopeRooms | auth.ScopeUsers | auth.ScopeSendAs | auth.ScopeRead | auth.ScopeModerate
)

// IsLocal reports whether the node serves an app on a developer's machine: on loopback, and without TLS.
func (o *Options) IsLocal() bool { return o.App != "" && o.Domain == "" }

func (o *Options) checkApp() error {
	switch {
	case o.App == "" && o.Webhook != "":
		return errors.New("--webhook needs --app, the origin of the app's pages")
	case o.App == "" && o.IsLive:
		return errors.New("--live needs --app, the origin of the app's pages")
	case o.App == "":
		return nil
	case strings.Contains(o.App, "://*") && config.CheckOrigin(o.App) != nil:
		return fmt.Errorf("--app: %w", config.CheckOrigin(o.App))
	case !strings.Contains(o.App, "://") || config.CheckOrigin(o.App) != nil:
		return fmt.Errorf("--app %q must be an origin such as http://localhost:3000, without a path", o.App)
	case o.IsLocal() && len(o.Nodes) > 0:
		return errors.New("--app with --nodes needs --domain, the name under which the app reaches the cluster")
	case o.Webhook != "" && config.CheckHookURL(o.Webhook, true) != nil:
		return fmt.Errorf("--webhook %q must be a URL such as http://localhost:3000/api/webhook", o.Webhook)
	}
	return nil
}

// IsWebhookPrivate reports whether the webhook needs allow_private.
func (o *Options) IsWebhookPrivate() bool {
	u, err := url.Parse(o.Webhook)
	if err != nil {
		return false
	}
	ip, _ := netip.ParseAddr(u.Hostname()) // the zero address, for a name, is neither loopback nor private
	return o.IsLocal() || u.Scheme == "http" || u.Hostname() == "localhost" || ip.IsLoopback() || ip.IsPrivate()
}

// URL returns the address of the HTTP API for an app.
func (p *Plan) URL() string {
	if p.IsLocal() {
		return "http://127.0.0.1:8080"
	}
	return "https://" + p.Web()
}

// addApp makes the secrets of the app's backend, and sets Variables. It returns the files that each node needs, and
// the line of the app's key for service.keys.
func (p *Plan) addApp() (files []file, keyLine string, err error) {
	key, line, err := auth.NewServiceKey("app", topic.DefaultNamespace, appScopes)
	if err != nil {
		return nil, "", err
	}
	secret := newSecret() // ends with a line break
	files = []file{{"jwt.secret", secret, forNode}}
	p.Variables = fmt.Appendf(nil, "MADANG_URL=%s\nMADANG_SECRET=%sMADANG_KEY=%s\n", p.URL(), secret, key)
	if p.Webhook != "" {
		secret := newWebhookSecret()
		files = append(files, file{"webhook.secret", secret, forNode})
		p.Variables = fmt.Appendf(p.Variables, "MADANG_WEBHOOK_SECRET=%s", secret)
	}
	p.add(".", file{AppFile, p.Variables, forOwner})
	return files, line + "\n", nil
}

func newWebhookSecret() []byte {
	raw := make([]byte, 33) // a multiple of 3 needs no "=", at which some readers of .env files split
	_, _ = rand.Read(raw)   // never fails
	return []byte("whsec_" + base64.StdEncoding.EncodeToString(raw) + "\n")
}

// addGitignore keeps secrets and data out of the app's repository, unless the directory has its own .gitignore.
func (p *Plan) addGitignore() {
	const name = ".gitignore"
	if _, err := os.Lstat(filepath.Join(p.Dir, name)); err == nil {
		return
	}
	list := []byte("/data/\n")
	for _, f := range p.files {
		list = fmt.Appendf(list, "/%s\n", f.path)
	}
	p.add(".", file{name, list, forNode})
}
