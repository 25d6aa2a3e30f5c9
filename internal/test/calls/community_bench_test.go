package calls

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// BenchmarkCommunity builds a community of 20,000 members and 20 channels with 41 calls, on three nodes with the
// default limits. Meanwhile other users write and invite in other rooms. Run it with -benchtime 1x.
func BenchmarkCommunity(b *testing.B) {
	for _, order := range []string{"members first", "channels first"} {
		b.Run(order, func(b *testing.B) {
			for b.Loop() {
				buildCommunity(b, order == "members first")
			}
		})
	}
}

func buildCommunity(b *testing.B, areMembersFirst bool) {
	const members, channels = 20_000, 20
	limits := []string{"limits.messages_per_second=50", "limits.key_messages_per_second=1000"} // as without --dev
	nodes := testcluster.StartCluster(b, 3, 0, testcluster.Options{Set: limits}).Followers()
	var mu sync.Mutex
	times := map[string][]time.Duration{}
	timerOf := func(n *testcluster.Node, user string) func(name, line, body string) {
		token := chat.Login(b, n, user)
		return func(name, line, body string) {
			began := time.Now()
			chat.MustRequest(b, n, token, line, body)
			mu.Lock()
			defer mu.Unlock()
			times[name] = append(times[name], time.Since(began))
		}
	}
	backend, ann, bob := timerOf(nodes[0], "admin"), timerOf(nodes[1], "ann"), timerOf(nodes[1], "bob")
	bob("", "POST /rooms", `{"room":"club"}`)
	ctx, stop := context.WithCancel(b.Context())
	var others sync.WaitGroup
	every := func(pause time.Duration, f func(i int)) {
		others.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				f(i)
				<-time.After(pause)
			}
		})
	}
	every(25*time.Millisecond, func(int) { ann("other-message", "POST /rooms/other/messages", hello) })
	every(200*time.Millisecond, func(i int) {
		bob("other-invitation", "POST /rooms/club/invite", fmt.Sprintf(`{"user":"friend%d"}`, i))
	})

	steps := []func(){
		func() {
			for first := 0; first < members; first += 1000 {
				backend("1000-members", "POST /rooms/guild/invite", withUsers(users(first, 1000)...))
			}
		},
		func() {
			for i := range channels {
				backend("channel", fmt.Sprint("PUT /rooms/guild-", i), `{"parent":"guild"}`)
			}
		},
	}
	if !areMembersFirst {
		slices.Reverse(steps)
	}
	backend("", "PUT /rooms/guild", `{"quiet":true}`)
	steps[0]()
	steps[1]()
	for i := range 50 {
		<-time.After(20 * time.Millisecond)
		backend("join", "POST /rooms/guild/invite", fmt.Sprintf(`{"user":"late%d"}`, i))
		<-time.After(20 * time.Millisecond)
		backend("ban", "POST /rooms/guild/ban", fmt.Sprintf(`{"user":"u%d"}`, i*397))
	}
	backend("channel", "PUT /rooms/guild-new", `{"parent":"guild"}`)
	stop()
	others.Wait()
	if last, _ := nodes[0].Store().Room(chat.RoomKey("guild-new")); last.Members != members {
		b.Fatalf("the new channel has %d members", last.Members)
	}
	delete(times, "")
	for name, all := range times {
		slices.Sort(all)
		b.ReportMetric(all[len(all)/2].Seconds()*1000, name+"-p50-ms")
		b.ReportMetric(all[len(all)*99/100].Seconds()*1000, name+"-p99-ms")
	}
}
