package delivery

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/storage"
)

// BenchmarkDelivery delivers new entries to the readers of a room, as a sweep does. It measures the cost of a message
// per reader, for a single message and for sixteen at once. "queued" takes the path of readers that have bytes queued
// already. At QoS 1 the window is emptied after each round, as acknowledgements would do.
func BenchmarkDelivery(b *testing.B) {
	for _, way := range []string{"live", "queued"} {
		for _, version := range []byte{mqtttest.V311, mqtttest.V5} {
			for qos := range byte(2) {
				for _, count := range []int{1, 16} {
					b.Run(fmt.Sprintf("%s/v%d/qos%d/%d", way, version, qos, count), func(b *testing.B) {
						benchmarkDelivery(b, way == "live", version, qos, count)
					})
				}
			}
		}
	}
}

// BenchmarkDeliveryToViewers gives each reader the further filters of the live layout.
func BenchmarkDeliveryToViewers(b *testing.B) {
	for _, count := range []int{1, 16} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			benchmarkDelivery(b, true, mqtttest.V5, 1, count, "msg/delete", "msg/edit", "msg/system")
		})
	}
}

func benchmarkDelivery(b *testing.B, live bool, version, qos byte, count int, further ...string) {
	const readers = 500
	r := newRig(b)
	for i := range readers {
		c, conn := r.reader(b, version, fmt.Sprint("reader", i), qos)
		for _, last := range further {
			r.subscribe(b, c, conn, "chat/rooms/r/"+last, qos)
		}
		go discard(conn)
	}
	for range count {
		r.say(b, "hello there, this is a line of chat as people write it to each other")
	}
	entries, err := r.store.View(room0).Page(1, uint64(count), count, 1<<20)
	if err != nil || len(entries) != count {
		b.Fatal(len(entries), err)
	}
	w := r.w
	b.ReportAllocs()
	b.ResetTimer()
	w.call(func() {
		room := w.rooms[room0]
		for range b.N {
			w.sweepEntries(room, entries, live)
			for _, cur := range room.cursors {
				cur.client.window.base = cur.client.window.top
				if cur.client.touched {
					w.addFlush(cur.client)
					cur.client.touched = false
				}
			}
			w.submit()
			w.touched = w.touched[:0]
		}
	})
	b.StopTimer()
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*readers*count), "ns/delivery")
}

// sweepEntries does what sweep does with new entries, without reading them from the store.
func (w *worker) sweepEntries(r *room, entries []*storage.Entry, live bool) {
	w.entries = append(w.entries[:0], entries...)
	w.shared.reset()
	head := entries[len(entries)-1].Seq
	for _, cur := range r.cursors {
		cur.next = entries[0].Seq
		if !live || !w.sendShared(cur) {
			w.advance(cur, w.entries, head, len(entries))
		}
		cur.next = head + 1
	}
	w.submit()
}
