package provider_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
)

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestWrongKeyFileIsExplained(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		google, apple := pushtest.NewFCM(t), pushtest.NewAPNs(t)
		account, err := os.ReadFile(google.KeyFile)
		if err != nil {
			t.Fatal(err)
		}
		changed := func(old, now string) string { return writeFile(t, strings.Replace(string(account), old, now, 1)) }
		app := func(service, file string) provider.Config {
			return provider.Config{Apps: []provider.App{{Name: "app", Service: service, KeyFile: file}}}
		}
		for _, c := range []struct {
			config provider.Config
			want   string
		}{
			{app("fcm", filepath.Join(t.TempDir(), "missing")), "push.providers[0].key_file: open "},
			{app("fcm", apple.KeyFile), "must be the JSON key of a service account"},
			{app("fcm", writeFile(t, `{"project_info":{"project_id":"PRIVATE"}}`)), "not google-services.json"},
			{app("fcm", writeFile(t, `{"private_key":"PRIVATE",}`)), "line 1, column 26: there is a comma too many"},
			{app("fcm", changed("MII", "")), "is not an RSA key"},
			{app("fcm", changed("https:", "http:")), "token_uri"},
			{app("apns", google.KeyFile), "must be the .p8 file"},
			{app("apns", apple.CAFile), "must be the .p8 file"},
			{provider.Config{Contact: "mailto:a@example.com", VAPIDKeyFile: writeFile(t, "PRIVATE")}, "push.vapid_key_file: "},
			{provider.Config{Contact: "mailto:a@example.com", CAFile: apple.KeyFile}, "push.ca_file: "},
		} {
			if _, err := provider.Open(c.config, nil); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "PRIVATE") {
				t.Errorf("%v, want %q", err, c.want)
			}
		}
	})
}

func TestServicesSeparateApplesSandbox(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		google, apple := pushtest.NewFCM(t), pushtest.NewAPNs(t)
		set, err := provider.Open(provider.Config{Contact: "mailto:a@example.com", Apps: []provider.App{
			{Name: "android", Service: provider.FCM, Namespace: "chat", KeyFile: google.KeyFile},
			{Name: "store", Service: provider.APNs, Namespace: "chat", KeyFile: apple.KeyFile},
			{Name: "xcode", Service: provider.APNs, Namespace: "chat", KeyFile: apple.KeyFile, Sandbox: true},
			{Name: "other", Service: provider.APNs, Namespace: "shop", KeyFile: apple.KeyFile},
		}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		want := map[string]string{"android": "fcm", "store": "apns", "xcode": "apns-sandbox"}
		if got := set.Services("chat"); !maps.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	})
}

func TestVAPIDKeyFileHasSeveralForms(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	raw, _ := key.Bytes()
	public, _ := key.PublicKey.Bytes()
	sec1, _ := x509.MarshalECPrivateKey(key)
	pkcs8, _ := x509.MarshalPKCS8PrivateKey(key)
	block := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	for name, text := range map[string]string{
		"base64url": base64.RawURLEncoding.EncodeToString(raw) + "\n",
		"PKCS 8":    block("PRIVATE KEY", pkcs8),
		"ecparam":   block("EC PARAMETERS", []byte{6, 8}) + block("EC PRIVATE KEY", sec1),
	} {
		set, err := provider.Open(provider.Config{Contact: "mailto:a@example.com", VAPIDKeyFile: writeFile(t, text)}, nil)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got, err := set.VAPIDKey(); got != base64.RawURLEncoding.EncodeToString(public) || err != nil {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}

// Nothing is sent here: Host only returns the name.
func TestProvidersHaveTheHostsOfTheirServices(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		google, apple := pushtest.NewFCM(t).KeyFile, pushtest.NewAPNs(t).KeyFile
		set, err := provider.Open(provider.Config{Dial: sim.Dial, Apps: []provider.App{
			{Name: "fcm.googleapis.com", Service: "fcm", KeyFile: google},
			{Name: "api.push.apple.com", Service: "apns", KeyFile: apple},
			{Name: "api.sandbox.push.apple.com", Service: "apns", KeyFile: apple, Sandbox: true},
		}}, nil)
		if err != nil || len(set.Names("")) != 3 {
			t.Fatal(err)
		}
		for _, name := range set.Names("") {
			if host := set.Find("", name).Host("token"); host != name {
				t.Errorf("%s has the host %s", name, host)
			}
		}
	})
}
