package config

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// Risk names an unsafe set-up. A node refuses to start with it, unless node.accept_risks lists the name.
type Risk string

// The values of node.accept_risks.
const (
	AnyPassword      Risk = "any_password"
	ClearPasswords   Risk = "clear_passwords"
	FullDisk         Risk = "full_disk"
	OpenNamespaces   Risk = "open_namespaces"
	OpenNetwork      Risk = "open_network"
	OpenRegistration Risk = "open_registration"
	ReadableSecrets  Risk = "readable_secrets"
	WeakHashes       Risk = "weak_hashes"
)

const acceptRisksKey = "node.accept_risks"

// riskCauses describes each risk for the manual.
var riskCauses = map[Risk]string{
	AnyPassword:      "`auth.trust` is enabled, so anybody can log in as any user",
	ClearPasswords:   "a listener for clients is bound beyond loopback, with neither TLS nor `trusted_proxies`",
	FullDisk:         "`files.disk_free` is below `limits.disk_free`, so uploads can stop messages",
	OpenNamespaces:   "`auth.backend_only` lists only some namespaces, while a token of `auth.jwt` can name any",
	OpenNetwork:      "`auth.trust_network` is enabled, so listeners need neither a login nor TLS",
	OpenRegistration: "`auth.register` is `open` beside `auth.jwt` or a login hook, whose users' names anybody could take",
	ReadableSecrets:  "every user of the machine can read a file with a secret or with password hashes",
	WeakHashes:       "the users file contains hashes that are quick to guess, as those of `mosquitto_passwd` are",
}

// RefuseRisk returns the error for a risk that the value of key causes, or nil if the operator accepts the risk.
// --dev accepts all risks. text says what is unsafe and how to fix it.
func (c *Config) RefuseRisk(risk Risk, key, text string) error {
	if c.Dev || slices.Contains(c.Node.AcceptRisks, string(risk)) {
		return nil
	}
	msg := fmt.Sprintf("%s (or accept the risk: add %s to %s)", text, risk, acceptRisksKey)
	return &Error{Source: c.Source(key), Key: key, Msg: msg}
}

func (v *validator) risk(risk Risk, key, format string, args ...any) {
	if err := v.c.RefuseRisk(risk, key, fmt.Sprintf(format, args...)); err != nil {
		v.errs = append(v.errs, err)
	}
}

// risks refuses the risks that show without reading a file.
func (v *validator) risks() {
	c, a := v.c, &v.c.Auth
	for _, name := range c.Node.AcceptRisks {
		if riskCauses[Risk(name)] == "" {
			v.fail(acceptRisksKey, "%q is not one of %v", name, slices.Sorted(maps.Keys(riskCauses)))
		}
	}
	if a.TrustNetwork {
		v.risk(OpenNetwork, "auth.trust_network", "lets every client that reaches the ports in without a login or TLS; "+
			"remove it, and configure both")
	}
	if a.Trust {
		v.risk(AnyPassword, "auth.trust", "accepts any user name with any password; remove it, or use --dev")
	}
	if a.Register == "open" && (a.hasHook || a.JWT.Configured()) {
		v.risk(OpenRegistration, "auth.register", "is open, so anybody can register the name of a user of auth.jwt "+
			"or of the login hook; set it to closed")
	}
	if len(a.BackendOnly) > 0 && !slices.Contains(a.BackendOnly, "*") && a.JWT.Configured() {
		v.risk(OpenNamespaces, "auth.backend_only", "does not cover other namespaces that a token names, "+
			`so their users can create rooms and find each other; set it to ["*"]`)
	}
	if c.Files.Enabled && c.Files.Dir == "" && c.Files.DiskFree < c.Limits.DiskFree {
		v.risk(FullDisk, "files.disk_free", "is below limits.disk_free, so uploads can fill the disk until messages "+
			"are refused; raise it")
	}
}

// clearPasswords refuses a listener for clients that is reachable from other machines, unless it has TLS or a proxy.
func (v *validator) clearPasswords(n named) {
	if n.l.TLS() || len(n.l.TrustedProxies) > 0 {
		return
	}
	key := "listeners." + n.name
	v.risk(ClearPasswords, key+".bind", "%[1]s would take passwords and tokens from other machines without TLS; set "+
		"%[2]s.cert_file and key_file, or name the proxy that terminates TLS in %[2]s.trusted_proxies", n.l.Bind, key)
}

// publicFile matches the keys of files that contain no secret. Any other file counts as secret.
var publicFile = regexp.MustCompile(`(\bcert|ca|\bacl|\bpublic_key)_file$`)

// readableSecrets refuses the files with secrets that every user of the machine can read.
func (v *validator) readableSecrets() {
	files := v.c.InputFiles()
	for _, key := range slices.Sorted(maps.Keys(files)) {
		if path := files[key]; !publicFile.MatchString(key) && isReadableByAll(path) {
			v.risk(ReadableSecrets, key, "every user of this machine can read %[1]s; run chmod o= %[1]s", path)
		}
	}
}

// isReadableByAll reports whether others may read a regular file, and may enter each directory above it.
func isReadableByAll(path string) bool {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil || runtime.GOOS == "windows" || strings.HasPrefix(path, "/dev/") { // Windows has no such modes.
		return false
	}
	for right := fs.FileMode(0o004); ; right, path = 0o001, filepath.Dir(path) {
		if info, err := os.Stat(path); err != nil || info.Mode()&right == 0 {
			return false
		}
		if path == filepath.Dir(path) {
			return true
		}
	}
}
