package presence

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage"
)

// BenchmarkDirectRooms lets two devices enter and leave 1,000 rooms.
func BenchmarkDirectRooms(b *testing.B) {
	t := New("one", 1, 0)
	devices := []*Device{t.Connect(deviceID("ann", "phone"), false, 1), t.Connect(deviceID("bob", "phone"), false, 1)}
	var rooms []storage.RoomKey
	for i := range 1000 {
		rooms = append(rooms, roomKey(fmt.Sprint("r", i)))
	}
	b.ReportAllocs()
	for b.Loop() {
		for _, move := range []func(*Device, storage.RoomKey){t.Enter, t.Leave} {
			for _, k := range rooms {
				for _, d := range devices {
					move(d, k)
				}
			}
		}
	}
}
