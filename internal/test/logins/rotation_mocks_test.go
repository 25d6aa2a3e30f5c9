package logins

import (
	"crypto/ed25519"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/minio/minio-go/v7/pkg/signer"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
)

// tlsServer is an HTTPS server whose certificate can change.
type tlsServer struct {
	*httptest.Server
	config atomic.Pointer[tls.Config]
}

func startTLSServer(t *testing.T, h http.Handler, cert tls.Certificate) *tlsServer {
	v := &tlsServer{Server: sim.UnstartedServer(t, h)}
	v.UseCertificate(cert)
	v.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return v.config.Load(), nil }}
	v.StartTLS()
	return v
}

// UseCertificate replaces the certificate, and closes all connections.
func (v *tlsServer) UseCertificate(cert tls.Certificate) {
	v.config.Store(&tls.Config{Certificates: []tls.Certificate{cert}})
	v.CloseClientConnections()
}

// accounts has the secrets that the mail server, the bucket and the receiver of alerts accept. Any other fails the test.
type accounts struct {
	t     *testing.T
	valid sync.Map
	used  sync.Map
}

func (a *accounts) create(secrets ...string) {
	for _, secret := range secrets {
		a.valid.Store(secret, true)
	}
}

func (a *accounts) accepts(secret string) bool {
	_, isValid := a.valid.Load(secret)
	if !isValid {
		a.t.Errorf("a node uses the invalid secret %q", secret)
	}
	a.used.Store(secret, true)
	return isValid
}

// expectUse runs f, and waits until a node has used each secret.
func (a *accounts) expectUse(f func(), secrets ...string) {
	a.t.Helper()
	a.used.Clear()
	f()
	for _, secret := range secrets {
		sim.Eventually(a.t, "a node uses "+secret, func() bool {
			_, isUsed := a.used.Load(secret)
			return isUsed
		})
	}
}

// guardBucket lets the bucket accept the access keys of a, instead of its own.
func (a *accounts) guardBucket(bucket *s3test.Server) {
	bucket.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		key, _, _ := strings.Cut(credential, "/")
		if !a.accepts(key) {
			s3test.Fail(w, r, http.StatusForbidden, "InvalidAccessKeyId")
			return true
		}
		if !isSignedBy(r, key) {
			a.t.Errorf("%s %s is not signed with the secret of %s", r.Method, r.URL, key)
		}
		r.Header.Set("Authorization", "Credential="+s3test.AccessKey+"/")
		return false
	})
}

// isSignedBy signs a request to the bucket again, and compares the signatures. No simulated time has passed since its signing.
func isSignedBy(r *http.Request, key string) bool {
	signed := r.Header.Get("Authorization")
	_, names, _ := strings.Cut(signed, "SignedHeaders=")
	names, _, _ = strings.Cut(names, ",")
	again := http.Request{Method: r.Method, URL: r.URL, Host: r.Host, Header: http.Header{}}
	for name := range strings.SplitSeq(names, ";") {
		if name != "host" {
			again.Header.Set(name, r.Header.Get(name))
		}
	}
	return signer.SignV4(again, key, s3test.Secret+key, "", "us-east-1").Header.Get("Authorization") == signed
}

// startMail starts an SMTP server with implicit TLS, and returns its address.
func (a *accounts) startMail(config *tls.Config) string {
	listener := tls.NewListener(sim.MustListen(a.t, "127.0.0.1:0"), config)
	a.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go a.serveMail(conn)
		}
	}()
	return listener.Addr().String()
}

func (a *accounts) serveMail(conn net.Conn) {
	text := textproto.NewConn(conn)
	defer text.Close()
	for reply := "220 ready"; text.PrintfLine("%s", reply) == nil; {
		line, err := text.ReadLine()
		if err != nil {
			return
		}
		switch verb, argument, _ := strings.Cut(line, " "); verb {
		case "EHLO":
			reply = "250-hello\r\n250 AUTH PLAIN"
		case "AUTH":
			login, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(argument, "PLAIN ")) // accepts refuses an invalid one
			if reply = "235 welcome"; !a.accepts(strings.TrimPrefix(string(login), "\x00madang\x00")) {
				reply = "535 wrong password"
			}
		case "DATA":
			_ = text.PrintfLine("354 continue") // after an error the next write fails too
			_, _ = text.ReadDotBytes()
			reply = "250 queued"
		case "QUIT":
			reply = "221 bye"
		default:
			reply = "250 ok"
		}
	}
}

// newJWK returns a public key as JWK, and a function that signs an admin's token with it.
func (s *site) newJWK(id string) (jwk string, sign func(user string) string) {
	public, private, err := ed25519.GenerateKey(nil)
	s.must(err)
	jwk = fmt.Sprintf(`{"kty":"OKP","crv":"Ed25519","kid":%q,"x":%q}`, id, base64.RawURLEncoding.EncodeToString(public))
	return jwk, func(user string) string {
		token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
			"sub": user, "iss": "issuer", "aud": "chat", "roles": []string{"admin"}, "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix(),
		})
		token.Header["kid"] = id
		signed, err := token.SignedString(private)
		s.must(err)
		return signed
	}
}
