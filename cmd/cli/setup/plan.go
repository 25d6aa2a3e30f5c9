package setup

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/topic"
)

const (
	// DefaultDir is the directory from which the systemd units read their files.
	DefaultDir = "/etc/madang"
	// ConfigFile is the name of a node's configuration in its directory.
	ConfigFile = "madang.yaml"

	prometheusDir = "prometheus"

	forNode  fs.FileMode = 0o640 // the node reads the file through its group
	forOwner fs.FileMode = 0o600
)

// proxyFiles has the name of the configuration file of each proxy.
var proxyFiles = map[string]string{"haproxy": "haproxy.cfg", "nginx": "nginx.conf"}

//go:embed templates
var templateFiles embed.FS

var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"quote": strconv.Quote, "list": yamlList, "word": shellWord,
}).ParseFS(templateFiles, "templates/*"))

// Plan has the files of an installation in memory. The templates read its exported fields and methods.
type Plan struct {
	Options
	Members        []Node
	TrustedProxies []string
	Password       string // of the admin; no file has it
	BackupKey      string
	Variables      []byte // for the backend of an app, as lines of NAME=value

	files []file
}

type file struct {
	path    string // below the output directory, with slashes
	content []byte
	mode    fs.FileMode
}

// New makes the secrets and files of an installation. An error names the flag to correct.
func New(o Options) (*Plan, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	p := &Plan{Options: o, Password: strings.ToLower(rand.Text())}
	var err error
	if p.Members, err = o.nodes(); err != nil {
		return nil, err
	}
	if p.TrustedProxies, err = o.trustedProxies(p.Members); err != nil {
		return nil, err
	}
	chain, key, err := p.certificate()
	if err != nil {
		return nil, err
	}
	shared, err := p.logins()
	if err != nil {
		return nil, err
	}
	forBackup, err := p.backupFiles()
	if err != nil {
		return nil, err
	}
	shared = append(shared, forBackup...)
	shared = append(shared, file{"cluster.secret", newSecret(), forNode})
	switch {
	case p.HasACME, p.IsLocal():
	case p.Proxy == "":
		shared = append(shared, file{"tls/fullchain.pem", chain, forNode}, file{"tls/privkey.pem", key, forNode})
	default:
		name := proxyFiles[p.Proxy]
		p.add(p.Proxy, file{name, render(name, p), forOwner}, file{"madang.pem", slices.Concat(chain, key), forOwner})
	}
	if p.IsCluster() {
		token := newSecret()
		shared = append(shared, file{"ops.token", token, forNode})
		p.add(prometheusDir, file{"prometheus.yml", render("prometheus.yml", p), forOwner}, file{"madang.token", token, forOwner})
	}
	for i, dir := range p.NodeDirs() {
		data := struct {
			*Plan
			Node Node
		}{p, p.Members[i]}
		p.add(dir, shared...)
		p.add(dir, file{ConfigFile, render(ConfigFile, data), forNode}, file{"backup.env", render("backup.env", data), forOwner})
	}
	if p.IsLocal() {
		p.addGitignore()
	}
	return p, nil
}

// logins returns the files that admit the admin, the key for backups, and an app.
func (p *Plan) logins() ([]file, error) {
	users, err := auth.FirstPasswordLine(p.Admin, []byte(p.Password))
	if err != nil {
		return nil, fmt.Errorf("--admin: %w", err)
	}
	key, line, err := auth.NewServiceKey("backup", topic.DefaultNamespace, auth.ScopeAdmin)
	if err != nil {
		return nil, err
	}
	p.BackupKey = key
	var files []file
	var appLine string
	if p.App != "" {
		files, appLine, err = p.addApp()
	}
	return append(files, file{"users", users, forNode}, file{"service.keys", []byte(line + "\n" + appLine), forNode}), err
}

func (p *Plan) add(dir string, files ...file) {
	for _, f := range files {
		f.path = path.Join(dir, f.path)
		p.files = append(p.files, f)
	}
}

// IsCluster reports whether the installation has several nodes.
func (p *Plan) IsCluster() bool { return len(p.Members) > 1 }

// NodeDirs returns the directory of each node's files, below the output directory.
func (p *Plan) NodeDirs() []string {
	if !p.IsCluster() {
		return []string{"."}
	}
	var dirs []string
	for _, n := range p.Members {
		dirs = append(dirs, n.Name)
	}
	return dirs
}

// Path returns the path under which a node reads one of its files.
func (p *Plan) Path(name string) string { return path.Join(p.Dir, name) }

// ProxyFile returns the name of the proxy's configuration file.
func (p *Plan) ProxyFile() string { return proxyFiles[p.Proxy] }

// Addresses returns host:port of every node.
func (p *Plan) Addresses(port string) []string {
	var all []string
	for _, n := range p.Members {
		all = append(all, n.Address(port))
	}
	return all
}

// Public returns host:port under which clients reach a port.
func (p *Plan) Public(port string) string {
	host := "localhost"
	if p.IsCluster() {
		host = p.Members[0].Host
	}
	return net.JoinHostPort(cmp.Or(p.Domain, host), port)
}

// Advertised returns host:port under which clients reach a port of one node.
func (p *Plan) Advertised(n Node, port string) string {
	return net.JoinHostPort(cmp.Or(n.ClientHost, p.Domain), port)
}

// Origins returns the origins of the pages that may connect. A page from the domain also connects to each node's host.
func (p *Plan) Origins() (origins []string) {
	if p.App != "" {
		origins = append(origins, p.App)
	}
	if len(p.Advertise) > 0 {
		origins = append(origins, "https://"+p.Web())
	}
	return origins
}

// InstallCommand returns the shell command that unpacks a node's files from stdin, and starts the service.
func (p *Plan) InstallCommand() string {
	command := fmt.Sprintf("mkdir -p %[1]s && tar -C %[1]s -x --no-same-owner && chgrp -R madang %[1]s", shellWord(p.Dir))
	if p.Dir == DefaultDir {
		command += " && systemctl enable --now madang madang-backup.timer"
	}
	return command
}

// Web returns the host of the chat page's URL, with its port unless that is 443.
func (p *Plan) Web() string {
	if p.Proxy != "" || p.HasACME {
		return strings.TrimSuffix(p.Public("443"), ":443")
	}
	return p.Public("8443")
}

// PushContact returns the value of push.contact, or "" without a public domain.
func (p *Plan) PushContact() string {
	if contact := "https://" + p.Domain; !isIP(p.Domain) && config.IsPushContact(contact) {
		return contact
	}
	return ""
}

// Instructions returns the admin's password and the next commands, for files that were written to out.
func (p *Plan) Instructions(out string) []byte {
	return render("instructions.txt", struct {
		*Plan
		Out          string
		HasOtherPath bool
	}{p, out, p.Dir != DefaultDir})
}

func render(name string, data any) []byte {
	var b bytes.Buffer
	if err := templates.ExecuteTemplate(&b, name, data); err != nil {
		panic(err) // only a mistake in a template causes this, and the tests render each of them
	}
	return b.Bytes()
}

func newSecret() []byte {
	raw := make([]byte, 32)
	_, _ = rand.Read(raw) // never fails
	return append(hex.AppendEncode(nil, raw), '\n')
}

func yamlList(items []string) string {
	quoted := make([]string, len(items))
	for i, item := range items {
		quoted[i] = strconv.Quote(item)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

// shellWord quotes a path for a shell, if it needs that.
func shellWord(text string) string {
	if plainName.MatchString("x" + strings.ReplaceAll(text, "/", "")) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
