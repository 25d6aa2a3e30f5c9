package logins

import (
	"crypto/rand"
	"errors"
	"fmt"
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const passwordsConfiguration = `
auth: {users_file: %[1]s/users, jwt: {hmac_secret_file: %[1]s/jwt}}
cluster: {secret_file: %[1]s/cluster}
listeners: {mqtt: {cert_file: %[1]s/node.pem, key_file: %[1]s/node.key}}
`

func (s *site) passwordLine(user, password string) string {
	hash, err := auth.HashPassword([]byte(password))
	s.must(err)
	return user + ":" + hash + "\n"
}

func TestPasswordsAndMQTTCertificateRotateUnderLoad(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		const newPassword = "another long password"
		s := &site{t: t, dir: t.TempDir(), turn: make(chan struct{}, 1), down: -1}
		authority, secret, eve := certtest.New(t), rand.Text()+rand.Text(), s.passwordLine("eve", firstPassword)
		s.issue(authority, "node")
		s.write("jwt", secret)
		s.write("cluster", rand.Text())
		s.write("users", eve+s.passwordLine("listed", firstPassword))
		file := s.write("madang.yaml", fmt.Sprintf(passwordsConfiguration, s.dir))
		s.Cluster = testcluster.StartCluster(t, 3, 0, testcluster.Options{Prod: true, File: file})
		admin := s.as(0, s.jwt(secret))
		admin.Must(t, "POST /users", map[string]any{"user": "registered", "password": firstPassword})
		logIn := func(n *testcluster.Node, user, password string) error {
			conn, err := s.logInOverTLS(n.Addr("mqtt"), authority.Pool, user, password)
			if err != nil {
				return fmt.Errorf("%s: %w", user, err)
			}
			_ = conn.Close()
			return nil
		}
		passwords := map[string]string{"eve": firstPassword, "listed": firstPassword, "registered": firstPassword}
		s.also = func(n *testcluster.Node) (err error) {
			for user, password := range passwords {
				err = errors.Join(err, logIn(n, user, password))
			}
			s.logins.Add(int64(len(passwords)))
			return err
		}
		defer s.startLoad()()
		// A user has one password at a time, so only the other users log in during a change.
		change := func(user string, set func()) {
			s.betweenRounds(func() { delete(passwords, user) })
			set()
			s.betweenRounds(func() { passwords[user] = newPassword })
			for _, n := range s.Nodes {
				if logIn(n, user, firstPassword) == nil {
					t.Errorf("%s accepts the old password of %s", n.Name(), user)
				}
			}
		}

		sim.Step(t, "a registered password", func(t *testing.T) {
			change("registered", func() { admin.Must(t, "PATCH /users/registered", map[string]any{"password": newPassword}) })
		})
		sim.Step(t, "a password of the users file", func(*testing.T) {
			change("listed", func() {
				s.write("users", eve+s.passwordLine("listed", newPassword))
				s.reload()
			})
		})
		sim.Step(t, "certificate of listeners.mqtt", func(*testing.T) { s.rotateCertificate("mqtt", authority) })
		if s.logins.Load() < 80 {
			t.Errorf("the load made only %d logins", s.logins.Load())
		}
	})
}
