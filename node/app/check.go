package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/chat/sso"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/node/config"
)

// Check returns an error if a node must not run with the configuration. It reads every file as the start does, and makes no
// request. So a node refuses to start before it opens anything, and a reload fails before it changes anything. Each
// error names the place to change, and matches config.ErrInvalid.
func Check(c *config.Config) error {
	k := checker{cfg: c, known: errors.Join(c.Validate(), c.CheckFiles())}
	k.listeners()
	k.logins()
	k.receivers()
	if c.Cluster.HasPeers() {
		_, err := identityOf(c)
		k.addNamed(err)
	}
	_, err := filesBucket(c, nil, nil)
	k.addNamed(err)
	_, err = backupPlace(c, nil)
	k.addNamed(err)
	_, err = BackupKeys(c)
	k.addNamed(err)
	if _, err = mailClient(c, nil); err == nil { // alerts may have the same server
		_, err = alertChannels(c, nil)
	}
	k.addNamed(err)
	_, err = readDesks(c)
	k.addNamed(err)
	for _, err := range checkPush(c) {
		k.addNamed(err)
	}
	return errors.Join(k.known, errors.Join(k.errs...))
}

// checker collects the faults in the contents of files.
type checker struct {
	cfg   *config.Config
	known error // faults of the values, and unreadable files
	errs  []error
}

// add records the error of a key, if there is one and the key has no known fault.
func (k *checker) add(key string, err error) {
	if err != nil && !config.HasFault(k.known, func(faulty string) bool { return faulty == key }) {
		text := strings.TrimLeft(strings.TrimPrefix(err.Error(), key), ": ")
		k.errs = append(k.errs, &config.Error{Source: k.cfg.Source(key), Key: key, Msg: text})
	}
}

// addNamed is addInSection for an error whose text begins with its key.
func (k *checker) addNamed(err error) {
	if err != nil {
		key, _, _ := strings.Cut(err.Error(), " ")
		k.addInSection(strings.TrimSuffix(key, ":"), err)
	}
}

// addInSection is add for a check of several keys. It drops the error if the key's section has a known fault, because
// the error would only repeat that fault.
func (k *checker) addInSection(key string, err error) {
	section := key[:strings.LastIndexByte(key, '.')+1]
	if !config.HasFault(k.known, func(faulty string) bool { return strings.HasPrefix(faulty, section) }) {
		k.add(key, err)
	}
}

func (k *checker) listeners() {
	eachCertificate(k.cfg, func(key string, l *config.Listener) {
		k.addInSection(key, checkCertificate(l.CertFile, l.KeyFile))
	})
	k.add("acme.ca_file", checkAuthorities(k.cfg.ACME.CAFile))
	ops := &k.cfg.Listeners.Ops
	_, err := readOpsTokens(ops.TokenFile)
	k.add("listeners.ops.token_file", err)
	k.add("listeners.ops.client_ca_file", checkAuthorities(ops.ClientCAFile))
}

func (k *checker) logins() {
	c, jwt := &k.cfg.Auth, &k.cfg.Auth.JWT
	k.add("auth.users_file", checkAuth(auth.Config{UsersFile: c.UsersFile}))
	if weak := auth.WeakUsers(c.UsersFile); len(weak) > 0 {
		k.errs = append(k.errs, k.cfg.RefuseRisk(config.WeakHashes, "auth.users_file", fmt.Sprintf(
			"%s has password hashes that are quick to guess (%d, the first is that of %s); "+
				"set the passwords again with `madang user passwd`", c.UsersFile, len(weak), weak[0])))
	}
	k.add("auth.service_keys_file", checkAuth(auth.Config{ServiceKeysFile: c.ServiceKeysFile, Desks: deskNames(k.cfg)}))
	k.addNamed(checkAuth(auth.Config{JWT: auth.JWTConfig{HMACSecretFile: jwt.HMACSecretFile, HMACPreviousSecretFile: jwt.HMACPreviousSecretFile}}))
	k.addNamed(checkAuth(auth.Config{JWT: auth.JWTConfig{PublicKeyFile: jwt.PublicKeyFile}}))
	k.add("auth.jwt.jwks_ca_file", checkAuthorities(jwt.JWKSCAFile))
	_, err := NewHTTPLogin(k.cfg, nil, nil)
	k.addNamed(err)
	if o := &c.OIDC; o.Issuer != "" {
		_, err := sso.ReadSecret(o.ClientSecretFile)
		k.add("auth.oidc.client_secret_file", err)
		k.add("auth.oidc.ca_file", checkAuthorities(o.CAFile))
		k.addNamed(sso.CheckRules(o.Issuer, claimValues(o.RequiredClaims), claimValues(o.AdminClaims)))
	}
	if c.ACLFile != "" {
		_, err := acl.Load(c.ACLFile)
		k.add("auth.acl_file", err)
	}
}

// receivers checks the services to which the node sends signed requests.
func (k *checker) receivers() {
	for i, w := range k.cfg.Webhooks {
		k.receiver(fmt.Sprintf("webhooks[%d].", i), webhook.Target{URL: w.URL, SecretFile: w.SecretFile, CAFile: w.CAFile, AllowPrivate: w.AllowPrivate})
	}
	b := &k.cfg.Hooks.BeforeSend
	k.receiver("hooks.before_send.", webhook.Target{URL: b.URL, SecretFile: b.SecretFile, CAFile: b.CAFile, AllowPrivate: b.AllowPrivate})
}

// receiver checks the keys of one service, which begin with prefix. It does nothing without a URL.
func (k *checker) receiver(prefix string, t webhook.Target) {
	if t.URL == "" {
		return
	}
	k.add(prefix+"url", outbound.CheckURL(t.URL, t.AllowPrivate))
	if t.SecretFile != "" {
		_, err := webhook.ReadSecrets(t.SecretFile)
		k.add(prefix+"secret_file", err)
	}
	k.add(prefix+"ca_file", checkAuthorities(t.CAFile))
}

// eachCertificate calls f for each open listener with a cert_file, with the configuration key of its certificate.
func eachCertificate(c *config.Config, f func(key string, l *config.Listener)) {
	for _, part := range []struct {
		name string
		l    *config.Listener
	}{
		{"mqtt", &c.Listeners.MQTT}, {"mqtts", &c.Listeners.MQTTS}, {"web", &c.Listeners.Web.Listener}, {"ops", &c.Listeners.Ops.Listener},
	} {
		if part.l.CertFile != "" && slices.Contains(c.Opened(), part.name) {
			f("listeners."+part.name+".cert_file", part.l)
		}
	}
}

// Warnings returns the faults that do not keep a node from running. These are the warnings of the configuration,
// certificates that clients reject now or soon, secrets with several lines, and ACL lines without effect.
func Warnings(c *config.Config) ([]string, error) {
	warnings := c.Warnings()
	eachCertificate(c, func(key string, l *config.Listener) {
		if why := transport.CheckValidity(l.CertFile); why != nil {
			warnings = append(warnings, fmt.Sprintf("%s %s: %v", key, l.CertFile, why))
		}
	})
	jwt := auth.JWTConfig{HMACSecretFile: c.Auth.JWT.HMACSecretFile, HMACPreviousSecretFile: c.Auth.JWT.HMACPreviousSecretFile}
	warnings = append(warnings, jwt.Warnings()...)
	_, rules, err := ReadPolicy(c)
	for _, text := range rules {
		warnings = append(warnings, "auth.acl_file "+text)
	}
	return warnings, err
}

func checkCertificate(cert, key string) error {
	if _, err := textfile.KeyPair(cert, key); err != nil {
		return fmt.Errorf("%s with the key %s cannot be used: %s; "+
			"both must be in PEM form, and the key must match the certificate", cert, key, strings.TrimPrefix(err.Error(), "tls: "))
	}
	return nil
}

func checkAuthorities(path string) error {
	if path == "" {
		return nil
	}
	_, err := textfile.Authorities(path)
	return err
}

// checkAuth reads the files of c as a node does at its start.
func checkAuth(c auth.Config) error {
	chain, err := auth.New(context.Background(), c)
	if err == nil {
		chain.Close()
	}
	return err
}
