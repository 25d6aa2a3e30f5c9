package auth

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// heldLog has the commands that were proposed, and answers them only on request.
type heldLog chan heldCommand

type heldCommand struct {
	users int
	done  func(command.Result, error)
}

func (l heldLog) Propose(c command.Command, done func(command.Result, error)) {
	l <- heldCommand{len(c.(*command.SeeUsers).Users), done}
}

func (heldLog) Space() <-chan struct{} { return nil }

type noAccounts struct{ Accounts }

func (noAccounts) User(string, string) (*storage.User, error) { return nil, nil }

// TestFirstLoginsShareCommands also checks who waits for a log that does not answer.
func TestFirstLoginsShareCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := make(heldLog, 1)
		c := newChain(t, Config{Trust: true, Accounts: noAccounts{}, Log: log})
		took := func(login func() error) time.Duration {
			t.Helper()
			start := time.Now()
			if err := login(); err != nil {
				t.Fatal(err)
			}
			return time.Since(start)
		}
		connect := func(user string) time.Duration {
			return took(func() error {
				_, err := c.Authenticate(t.Context(), Credentials{HasUsername: true, Username: user, HasPassword: true, Password: []byte("x")})
				return err
			})
		}
		request := func(user string) time.Duration {
			return took(func() error { _, _, _, err := c.Login(t.Context(), user, "x", home); return err })
		}
		if first, second := request("ann"), request("bob"); first != seenPatience || second != 0 {
			t.Errorf("without answers, logins waited %v and %v", first, second)
		}
		for i := range 2 * 299 {
			if waited := connect(fmt.Sprint("user", i/2)); waited != 0 {
				t.Fatalf("a CONNECT without claims waited %v", waited)
			}
		}
		for _, want := range []int{1, 128, 128, 44} {
			got := <-log
			if got.users != want {
				t.Errorf("a command has %d users, want %d", got.users, want)
			}
			got.done(command.Result{}, nil)
		}
	})
}
