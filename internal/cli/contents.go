package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/app"
	"github.com/madang-chat/madang/internal/config"
	"github.com/madang-chat/madang/internal/textfile"
)

// checkContents returns an error for every file in the configuration whose content cannot be used. Each error names the
// place to change. So a node refuses to start before it opens anything, and a reload fails before it changes anything.
// config.CheckFiles has already checked that the files can be read.
func checkContents(c *config.Config) error {
	var errs []error
	check := func(key string, err error) {
		if err != nil {
			text := strings.TrimPrefix(err.Error(), key+": ")
			errs = append(errs, &config.Error{Source: c.Source(key), Key: key, Msg: text})
		}
	}
	eachCertificate(c, func(key string, l *config.Listener) { check(key, checkCertificate(l.CertFile, l.KeyFile)) })
	check("listeners.ops.token_file", checkToken(c.Listeners.Ops.TokenFile))
	check("listeners.ops.client_ca_file", checkAuthorities(c.Listeners.Ops.ClientCAFile))
	jwt := &c.Auth.JWT
	check("auth.users_file", checkAuth(auth.Config{UsersFile: c.Auth.UsersFile}))
	if c.Auth.ACLFile != "" {
		_, err := acl.Load(c.Auth.ACLFile)
		check("auth.acl_file", err)
	}
	check("auth.jwt.hmac_secret_file", checkAuth(auth.Config{JWT: auth.JWTConfig{HMACSecretFile: jwt.HMACSecretFile}}))
	check("auth.jwt.public_key_file", checkAuth(auth.Config{JWT: auth.JWTConfig{PublicKeyFile: jwt.PublicKeyFile}}))
	if _, err := app.NewBucket(c, nil); err != nil {
		key, _, _ := strings.Cut(err.Error(), ":")
		check(key, err)
	}
	for _, err := range app.CheckPush(c) {
		key, _, _ := strings.Cut(err.Error(), ":")
		check(key, err)
	}
	return errors.Join(errs...)
}

// eachCertificate calls f for each open listener with TLS, with the configuration key of its certificate.
func eachCertificate(c *config.Config, f func(key string, l *config.Listener)) {
	for _, part := range []struct {
		name string
		l    *config.Listener
	}{
		{"mqtt", &c.Listeners.MQTT}, {"mqtts", &c.Listeners.MQTTS}, {"web", &c.Listeners.Web.Listener}, {"ops", &c.Listeners.Ops.Listener},
	} {
		if part.l.TLS() && slices.Contains(c.Opened(), part.name) {
			f("listeners."+part.name+".cert_file", part.l)
		}
	}
}

// writeWarnings writes the faults of the files that do not keep a node from running. These are misread lines of YAML,
// certificates that clients reject now or soon, and ACL lines without effect.
func writeWarnings(w io.Writer, c *config.Config) error {
	warnings := c.Misread()
	eachCertificate(c, func(key string, l *config.Listener) {
		if why := transport.CheckValidity(l.CertFile); why != nil {
			warnings = append(warnings, fmt.Sprintf("%s %s: %v", key, l.CertFile, why))
		}
	})
	_, rules, err := app.ReadPolicy(c)
	for _, text := range rules {
		warnings = append(warnings, "auth.acl_file "+text)
	}
	for _, text := range warnings {
		if _, err := fmt.Fprintln(w, "madang: warning:", text); err != nil {
			return err
		}
	}
	return err
}

func checkCertificate(cert, key string) error {
	if _, err := textfile.KeyPair(cert, key); err != nil {
		return fmt.Errorf("%s with the key %s cannot be used: %s; "+
			"both must be in PEM form, and the key must match the certificate", cert, key, strings.TrimPrefix(err.Error(), "tls: "))
	}
	return nil
}

// checkToken returns an error if the file is empty, because the listener would then accept requests without a token.
func checkToken(path string) error {
	if path == "" {
		return nil
	}
	text, err := textfile.Read(path)
	if err == nil && len(bytes.TrimSpace(text)) == 0 {
		err = fmt.Errorf("%s is empty: make it with `openssl rand -hex 32`", path)
	}
	return err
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
	chain, err := auth.New(context.Background(), c, func() []byte { return nil })
	if err == nil {
		chain.Close()
	}
	return err
}
