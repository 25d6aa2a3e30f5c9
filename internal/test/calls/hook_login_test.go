package calls

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// deadline is the time that hooks get for a login or a message.
const deadline = 5 * time.Second

// Reason codes of CONNACK.
const (
	badPassword = 0x86
	unavailable = 0x88
)

var v5 = mqtttest.Flavour{Version: mqtttest.V5}

type loginFunc func(madang.Login) (*madang.Account, error)

func (f loginFunc) CheckLogin(_ context.Context, l madang.Login) (*madang.Account, error) {
	return f(l)
}

// loginOf accepts its users with the password "right", and leaves other users to the next check.
func loginOf(all map[string]madang.Account) loginFunc {
	return func(l madang.Login) (*madang.Account, error) {
		a, ok := all[l.User]
		switch {
		case !ok:
			return nil, nil
		case l.Password != "right":
			return nil, madang.Refuse("Ask the\nfront desk.")
		}
		return &a, nil
	}
}

func startWithLogin(t *testing.T, hooks ...any) *testcluster.Node {
	t.Helper()
	return testcluster.Start(t, testcluster.Options{Prod: true, Hooks: hooks})
}

// connect returns the reason code and the reason string of the CONNACK.
func connect(t *testing.T, n *testcluster.Node, user, password string) (code byte, reason string) {
	t.Helper()
	c, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{Flavour: v5, User: user, Password: password})
	if c == nil {
		t.Error(err)
		return 0xff, ""
	}
	c.Cut()
	return c.Connack.ReasonCode, c.Connack.Properties.ReasonString
}

func logIn(t *testing.T, n *testcluster.Node, user, password string) (status int, answer map[string]any) {
	t.Helper()
	return webtest.Caller{Addr: n.At().Web}.Ask(t, "POST /auth/login", map[string]any{"user": user, "password": password, "device": "d"})
}

func TestLoginDecidesForMQTTAndHTTP(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := startWithLogin(t,
			loginOf(map[string]madang.Account{
				"ann": {Admin: true}, "fake": {User: "svc~billing"}, "guest~x": {}, "gone": {}, "off": {},
			}),
			loginOf(map[string]madang.Account{"ann": {User: "svc~unused"}, "bob+chat@example.com": {User: "bob"}}))
		ann := webtest.Login(t, n.At().Web, "ann", "right")
		for _, user := range []string{"stored", "gone", "off"} {
			ann.Must(t, "POST /users", map[string]any{"user": user, "password": "a stored password"})
		}
		ann.Must(t, "DELETE /users/gone", map[string]any{"mode": "anonymise"})
		ann.Must(t, "PATCH /users/off", map[string]any{"disabled": true})
		for _, tt := range []struct {
			user, password string
			accepted       bool
		}{
			{"ann", "right", true},
			{"chat/ann", "right", true},
			{"bob+chat@example.com", "right", true},
			{"stored", "a stored password", true},
			{"ann", "wrong", false},
			{"other/ann", "right", false},
			{"nobody", "right", false},
			{"fake", "right", false},
			{"guest~x", "right", false},
			{"gone", "right", false},
			{"off", "right", false},
		} {
			wantCode, wantStatus := byte(badPassword), http.StatusUnauthorized
			if tt.accepted {
				wantCode, wantStatus = 0, http.StatusOK
			}
			code, reason := connect(t, n, tt.user, tt.password)
			if status, answer := logIn(t, n, tt.user, tt.password); code != wantCode || status != wantStatus {
				t.Errorf("%+v: CONNACK %#x %q, HTTP %d %v", tt, code, reason, status, answer)
			}
		}
		_, reason := connect(t, n, "ann", "wrong")
		_, answer := logIn(t, n, "ann", "wrong")
		expectText(t, reason, "Ask the front desk.")
		expectText(t, fmt.Sprint(answer), "Ask the front desk.")
	})
}

func TestTokenKeepsTheAccount(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		ends := sim.Start.Add(10 * time.Minute)
		n := startWithLogin(t, loginOf(map[string]madang.Account{
			"mail": {User: "ann", Name: "Ann Lee", Admin: true, Expires: ends}, "bob": {Name: "System"},
		}))
		_, answer := logIn(t, n, "mail", "right")
		if answer["renewal"] != nil || answer["expires_at"] != float64(ends.UnixMilli()) {
			t.Errorf("the login answers %v", answer)
		}
		ann := webtest.Caller{Addr: n.At().Web, Token: fmt.Sprint(answer["token"])}
		if me := ann.Must(t, "GET /whoami", nil); me["user"] != "ann" || me["name"] != "Ann Lee" || me["admin"] != true {
			t.Errorf("the token is %v", me)
		}
		bob := webtest.Login(t, n.At().Web, "bob", "right")
		if me := bob.Must(t, "GET /whoami", nil); me["user"] != "bob" || me["name"] != nil || me["admin"] == true {
			t.Errorf("a user with a reserved display name is %v", me)
		}
		clients := []*mqtttest.Client{
			mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "mail", Password: "right"}),
			mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "ann", Password: ann.Token}),
		}
		if err := n.Reload(); err != nil {
			t.Fatal(err)
		}
		sim.Sleep(t, time.Until(ends)-time.Second)
		if !clients[0].Alive() || !clients[1].Alive() {
			t.Error("a connection ended before the account")
		}
		for _, c := range clients {
			c.Ended()
		}
		sim.ExpectTime(t, "the connections ended", ends, 0, 2*time.Second)
		if code, _ := connect(t, n, "mail", "right"); code != badPassword {
			t.Errorf("CONNACK %#x for an expired account", code)
		}
	})
}

func TestHookGetsTheLogin(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const foreignToken = "eyJhbGciOiJIUzI1NiJ9.e30.c2ln"
		seen := make(chan madang.Login, 2)
		n := startWithLogin(t, loginFunc(func(l madang.Login) (*madang.Account, error) {
			seen <- l
			return &madang.Account{}, nil
		}))
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", Password: foreignToken, ClientID: "d"})
		logIn(t, n, "ann", foreignToken)
		for range 2 {
			if l := <-seen; l.User != "ann" || l.Password != foreignToken || l.ClientID != "d" || !l.Addr.IsLoopback() {
				t.Errorf("the hook got %+v", l)
			}
		}
	})
}

func TestGuessingIsLimited(t *testing.T) {
	t.Parallel()
	for name, refusal := range map[string]error{"refused": madang.Refuse(""), "passed on": nil} {
		for _, user := range []string{"ann", "not a name"} {
			sim.Run(t, name+"/"+user, func(t *testing.T) {
				sim.Only(t)
				var calls atomic.Int32
				n := startWithLogin(t, loginFunc(func(l madang.Login) (*madang.Account, error) {
					if calls.Add(1); l.Password == "right" {
						return &madang.Account{User: "ann"}, nil
					}
					return nil, refusal
				}))
				for range 8 { // a device with an old password counts once
					connect(t, n, user, "old")
				}
				for _, guess := range []string{"a", "b", "c", "d"} {
					connect(t, n, user, guess)
				}
				if status, _ := logIn(t, n, user, "right"); status != http.StatusTooManyRequests || calls.Load() != 12 {
					t.Errorf("the sixth password: HTTP %d after %d calls", status, calls.Load())
				}
				sim.Sleep(t, time.Second)
				if status, _ := logIn(t, n, user, "right"); status != http.StatusOK {
					t.Errorf("after the pause: HTTP %d", status)
				}
			})
		}
	}
}

func TestFailingLoginHookDelaysNobodyElse(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startWithLogin(t, loginFunc(func(l madang.Login) (*madang.Account, error) {
			switch l.Password {
			case "panic":
				panic("fault")
			case "error":
				return &madang.Account{}, errors.New("no database")
			case "hang":
				sim.Stall(time.Minute)
			}
			return &madang.Account{}, nil
		}))
		for _, password := range slices.Repeat([]string{"panic", "error"}, 3) {
			code, _ := connect(t, n, "ann", password)
			if status, _ := logIn(t, n, "ann", password); code != unavailable || status != http.StatusServiceUnavailable {
				t.Errorf("%s: CONNACK %#x, HTTP %d", password, code, status)
			}
		}
		sim.Sleep(t, time.Second) // for limits.connect_rate
		began := time.Now()
		var hanging sync.WaitGroup
		for range 64 { // limits.connecting
			hanging.Go(func() {
				if code, _ := connect(t, n, "ann", "hang"); code != unavailable {
					t.Errorf("CONNACK %#x from a hook that hangs", code)
				}
				sim.ExpectTime(t, "the refusal", began, deadline, deadline+sim.SettleTime)
			})
		}
		sim.Settle()
		if code, _ := connect(t, n, "bob", "right"); code != 0 {
			t.Errorf("CONNACK %#x for another client", code)
		}
		sim.ExpectTime(t, "another login", began, sim.SettleTime, 2*sim.SettleTime)
		hanging.Wait()
	})
}

func TestAccountStaysInTheNamespaceOfItsLogin(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := startWithLogin(t, loginOf(map[string]madang.Account{
			"acme/a@example.com": {User: "ann"}, "acme/moved": {User: "other/bob"}, "c@example.com": {User: "cat"},
		}))
		for login, want := range map[string][2]string{
			"acme/a@example.com": {"acme", "ann"}, "acme/moved": {"other", "bob"}, "c@example.com": {"chat", "cat"},
		} {
			got := webtest.Login(t, n.At().Web, login, "right").Must(t, "GET /whoami", nil)
			if got["namespace"] != want[0] || got["user"] != want[1] {
				t.Errorf("%s is %v, want %v", login, got, want)
			}
		}
	})
}
