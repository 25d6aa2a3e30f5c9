package support

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/storage"
)

// growingDesk has one more ticket at each scan.
type growingDesk struct {
	DeskState
	scans int
}

func (d *growingDesk) States(_ storage.RoomKey, _ string, _ bool, f func(storage.StateValue) bool) error {
	d.scans++
	for range d.scans {
		f(storage.StateValue{Key: ticketPrefix + "a", JSON: []byte(`{"data":{}}`)})
	}
	return nil
}

func TestStrangersCauseFewScansOfTickets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var summaries ticketSummaries
		desk := new(growingDesk)
		expect := func(ns string, want int) {
			t.Helper()
			if got, err := summaries.get(desk, ns); err != nil || got.open != want {
				t.Fatalf("%s has %d tickets, want %d: %v", ns, got.open, want, err)
			}
		}
		for i := range 1000 {
			expect("shop", min(i+1, summariesPerSecond))
		}
		expect("bank", summariesPerSecond+1)
		time.Sleep(time.Second / summariesPerSecond)
		expect("shop", summariesPerSecond+2)
	})
}
