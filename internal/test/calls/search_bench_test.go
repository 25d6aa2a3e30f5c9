package calls

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// BenchmarkSearchInManyRooms gets the first page of a search over 1,000 rooms. Every seventh message has the frequent
// word, and one room has the rare one.
func BenchmarkSearchInManyRooms(b *testing.B) {
	const rooms, perCall = 1000, 100
	for _, perRoom := range []int{30, 300} {
		n := testcluster.Start(b, testcluster.Options{Set: []string{"limits.rooms_per_day=0", "limits.rooms_per_user=0"}})
		token := chat.Login(b, n, "admin")
		var writers sync.WaitGroup
		for first := 0; first < rooms; first += perCall {
			writers.Go(func() {
				for round := range perRoom {
					var all []string
					for room := first; room < first+perCall; room++ {
						text := fmt.Sprintf("order %d is at depot%d", room*round, (room+round)%7)
						if room == 0 && round == 0 {
							text = "a zebrafish"
						}
						all = append(all, fmt.Sprintf(`{"topic":"chat/rooms/r%d/send","payload":%q}`, room, text))
					}
					chat.MustRequest(b, n, token, "POST /publish/bulk", "["+strings.Join(all, ",")+"]")
				}
			})
		}
		writers.Wait()
		for _, word := range []string{"depot3", "zebrafish"} {
			b.Run(fmt.Sprintf("%s in %d messages", word, rooms*perRoom), func(b *testing.B) {
				var page string
				for b.Loop() {
					page = chat.MustRequest(b, n, token, "GET /search?q="+word, "")
				}
				b.ReportMetric(float64(strings.Count(page, word)), "hits")
			})
		}
		n.Stop()
	}
}
