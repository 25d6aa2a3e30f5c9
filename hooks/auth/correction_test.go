package auth

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

// A correction has moved a logout back by an hour. Then the clock reaches the original time of the logout.
func TestCorrectedEndingAppliesAtItsOriginalTime(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		u := &storage.User{EndedAll: 1, NotBefore: time.Now().UnixMilli(), EndedAhead: time.Now().Add(time.Hour).UnixMilli()}
		sim.Sleep(t, time.Minute)
		token := Identity{Method: MethodJWT, Issued: time.Now()}
		if r := checkEnded(token, u); r != nil {
			t.Errorf("a fresh token is refused: %v", r)
		}
		sim.Sleep(t, time.Hour)
		if r := checkEnded(token, u); r == nil {
			t.Error("a token from before the original time is accepted")
		}
		if r := checkEnded(Identity{Method: MethodJWT, Issued: time.Now()}, u); r != nil {
			t.Errorf("a token from after the original time is refused: %v", r)
		}
	})
}
