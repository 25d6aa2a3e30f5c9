package delivery

import (
	"testing"
	"testing/synctest"

	"github.com/madang-chat/madang/broker/frame"
)

// TestWaitCoversTheAnswerInProgress stops the worker after it has taken the last answer. If Wait returned then, a node that
// stops would close the connection before the PUBACK, and the client would send a stored message again.
func TestWaitCoversTheAnswerInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q Answers
		q.Push(&Answer{Kind: frame.TypePuback, PacketID: 1, Ready: true}, 1, 0)
		returned := make(chan struct{}, 1)
		go func() {
			q.Wait(t.Context())
			returned <- struct{}{}
		}()
		for i, isTaken := range []bool{true, false} {
			if a := q.next(); (a != nil) != isTaken {
				t.Fatalf("call %d of next returned %+v", i+1, a)
			}
			synctest.Wait()
			if hasReturned := len(returned) > 0; hasReturned == isTaken {
				t.Errorf("after call %d of next, Wait has returned: %v", i+1, hasReturned)
			}
		}
	})
}
