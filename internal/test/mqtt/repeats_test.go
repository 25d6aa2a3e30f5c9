package mqtt

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// expectRefusal connects with wrong credentials, and checks the code of the refusal and how long it took.
func expectRefusal(t *testing.T, n *testcluster.Node, o mqtttest.Options, after time.Duration) {
	t.Helper()
	want := byte(4)
	if o.Version == mqtttest.V5 {
		want = 0x86
	}
	began := time.Now()
	if c, err := mqtttest.TryDial(t, n.At(), o); c == nil || c.Connack.ReasonCode != want {
		t.Errorf("%s: %v, want the code %#x", o.User, err, want)
	}
	sim.ExpectTime(t, o.User+" is refused", began, after, after)
}

// TestRepeatedRefusalsAreSlow checks that a phone which repeats an expired token gets one refusal a second. Other
// logins from its address are answered at once, also with a single turn for CONNECTs.
func TestRepeatedRefusalsAreSlow(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.Flavours {
		sim.Run(t, as.String(), func(t *testing.T) {
			sim.Only(t)
			n := testcluster.Start(t, testcluster.Options{Set: []string{
				issuerKey(t), "limits.connect_rate=10", "limits.connecting=1",
			}})
			login := func(user string, lasts time.Duration) mqtttest.Options {
				token := issued(t, jwt.MapClaims{"sub": user, "exp": clock.Now().Add(lasts).Unix()})
				return mqtttest.Options{Flavour: as, User: user, Password: token, ClientID: "phone"}
			}
			expired := login("ann", -time.Hour)
			for range 3 {
				expectRefusal(t, n, expired, 0)
			}
			var phone sync.WaitGroup
			phone.Go(func() {
				for range 60 {
					expectRefusal(t, n, expired, time.Second)
				}
			})
			sim.Sleep(t, 30*time.Second+time.Second/2)
			began := time.Now()
			mqtttest.Dial(t, n.At(), login("bob", time.Hour))
			mqtttest.Dial(t, n.At(), login("ann", time.Hour))
			sim.ExpectTime(t, "valid tokens are accepted", began, 0, 0)
			expectRefusal(t, n, login("ann", -2*time.Hour), 0)
			phone.Wait()

			sim.Sleep(t, 10*time.Second)
			expectRefusal(t, n, expired, 0)
		})
	}
}

// TestRepeatedRefusalsHideUsers checks that a wrong password is refused in the same times, whether its user exists.
func TestRepeatedRefusalsHideUsers(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "users")
		hash, err := auth.HashPassword([]byte("x"))
		if err := errors.Join(err, os.WriteFile(file, []byte("ann:"+hash+"\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
		n := testcluster.Start(t, testcluster.Options{Prod: true, Set: []string{"auth.users_file=" + file}})
		for _, user := range []string{"ann", "nobody"} {
			for _, after := range []time.Duration{0, 0, 0, time.Second, time.Second} {
				expectRefusal(t, n, mqtttest.Options{User: user, Password: "an old password"}, after)
			}
		}
	})
}
