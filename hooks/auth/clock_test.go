package auth

import (
	"context"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// The broker's own tokens expire by the clock of the node that checks them. They are accepted before their issue time,
// because that node's clock may be behind or was set back.
func TestClockSetBackAfterLogin(t *testing.T) {
	c := newChain(t, Config{UsersFile: cheapUsers(t, nil), Guest: GuestRead})
	token, _, _, err := c.GuestToken(t.Context(), "x", 2*time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		step time.Duration
		code string
	}{{time.Hour, ""}, {-time.Hour, ""}, {24 * time.Hour, CodeTokenExpired}, {-24 * time.Hour, ""}, {0, ""}} {
		restore := clock.Step(tt.step)
		_, err := c.VerifyToken(context.Background(), token)
		restore()
		if tt.code != "" {
			wantRefusal(t, err, tt.code, "expired")
		} else if err != nil {
			t.Errorf("%v: %v", tt.step, err)
		}
	}
}
