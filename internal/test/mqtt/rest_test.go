package mqtt

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// The budget of a worker earns a lap over this number of readers in 16 ms.
const (
	restingReaders = 900
	lapPrice       = 16200 * time.Microsecond
)

// startLargeRoom returns a node with one worker, and the writer of its room r. The test must not be parallel.
func startLargeRoom(t *testing.T) (*testcluster.Node, *mqtttest.Client) {
	t.Helper()
	sim.Only(t)
	processors := runtime.GOMAXPROCS(min(runtime.GOMAXPROCS(0), 2))
	set := []string{"limits.connections_per_address=0", "limits.connect_rate=0", "limits.messages_per_second=0"}
	n := testcluster.Start(t, testcluster.Options{Memory: true, Set: set})
	runtime.GOMAXPROCS(processors)
	writer := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice"})
	writer.Say("r", "welcome")
	for range restingReaders {
		mqtttest.Dial(t, n.At(), mqtttest.Options{}).SubscribeAs(nil, mqtttest.Filter{Filter: "chat/rooms/r/msg/delete"})
	}
	return n, writer
}

// spendBudget writes to room r at twice the rate that the budget permits. It returns the number of messages.
func spendBudget(t *testing.T, writer *mqtttest.Client, d time.Duration) (n int) {
	for began := time.Now(); time.Since(began) < d; n++ {
		sim.Sleep(t, lapPrice/2)
		writer.Say("r", "text")
	}
	return n
}

func TestLargeRoomRestsOnlyAboveItsBudget(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		n, writer := startLargeRoom(t)
		writer.Say("small", "welcome")
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob"})
		reader.Subscribe(chat.MsgFilter("r"), chat.MsgFilter("small"))
		expect := func(what, room string, earliest, latest time.Duration) {
			t.Helper()
			began := time.Now()
			writer.Say(room, what)
			reader.Next()
			sim.ExpectTime(t, what+" arrives", began, earliest, latest)
		}
		const commit = 3 * time.Millisecond
		expect("a lone message", "r", 0, commit)
		expect("the next one, since the starts have used the budget", "r", 2*lapPrice-commit, 2*lapPrice+commit)
		sim.Sleep(t, time.Second)
		for range 20 {
			expect("a message of a burst", "r", 0, commit)
		}
		chat.Collect(t, reader, "r", 24, spendBudget(t, writer, 2*time.Second))
		expect("a message above the budget", "r", lapPrice-commit, lapPrice+commit)
		expect("a message of a small room", "small", 0, commit)
		expect("its next message", "small", 0, commit)
		sim.Sleep(t, lapPrice+commit)
		expect("a message after the rest", "r", 0, commit)
	})
}

func TestSmallWindowGetsAllMessagesOfARestingRoom(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		n, writer := startLargeRoom(t)
		o := mqtttest.Options{User: "bob", Flavour: mqtttest.Flavour{Version: mqtttest.V5}, ReceiveMaximum: 20}
		reader := mqtttest.Dial(t, n.At(), o)
		reader.Subscribe(chat.MsgFilter("r"))
		for i := range 100 {
			writer.Say("r", fmt.Sprint(i))
		}
		chat.Collect(t, reader, "r", 2, 100)
	})
}

func TestCrashDuringARestLosesNothing(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		n, writer := startLargeRoom(t)
		o := mqtttest.Options{User: "bob", ClientID: "b", Keep: true}
		reader := mqtttest.Dial(t, n.At(), o)
		reader.Subscribe(chat.MsgFilter("r"))
		last := 1 + spendBudget(t, writer, 12*time.Second) // The node stores positions twice, each time during a rest.
		chat.Collect(t, reader, "r", 2, last-1)
		writer.Say("r", "resting")
		if reader.Waiting() > 0 {
			t.Fatal("the room does not rest")
		}
		n.Crash()
		reader = mqtttest.Dial(t, n.At(), o)
		for seq := uint64(0); seq != uint64(last+1); {
			seq = chat.Parse(t, reader.Next()).Seq
		}
	})
}
