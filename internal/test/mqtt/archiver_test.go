package mqtt

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const allMessages = "$all/chat/rooms/+/msg/text"

// archiver is a backend with a stored session on all rooms. It fails the test at a hole in a room.
type archiver struct {
	*mqtttest.Client
	t      *testing.T
	newest map[string]uint64 // by room: n of the newest message
	count  int
}

// connect opens the session on a node. Like Paho's examples, it subscribes on each connection.
func (a *archiver) connect(n *testcluster.Node) {
	a.t.Helper()
	o := options{Flavour: v5, User: "admin", ClientID: "archiver", Keep: true, Manual: true, ReceiveMaximum: 20}
	a.Client = mqtttest.DialSoon(a.t, n.At(), o)
	a.Subscribe(allMessages)
}

// readUpTo acknowledges messages until it has that many different ones.
func (a *archiver) readUpTo(count int) {
	a.t.Helper()
	for a.count < count {
		pk := a.Next()
		switch e := chat.Parse(a.t, pk); {
		case e.N > a.newest[e.Room]+1:
			a.t.Fatalf("message %d of %s follows %d", e.N, e.Room, a.newest[e.Room])
		case e.N > a.newest[e.Room]:
			a.newest[e.Room] = e.N
			a.count++
		}
		if err := a.Ack(pk.PacketID); err != nil {
			a.t.Fatal(err)
		}
	}
}

// fillRooms sends three messages to each of the rooms from first to last.
func fillRooms(t *testing.T, n *testcluster.Node, first, last int) {
	t.Helper()
	c := mqtttest.DialSoon(t, n.At(), options{User: "ann"})
	defer c.Disconnect()
	for room := first; room <= last; room++ {
		chat.Fill(t, c, fmt.Sprint("r", room), 1, 3)
	}
}

var unlimitedWriters = []string{"limits.messages_per_second=0", "limits.rooms_per_day=0"}

// Rooms are created before the subscription, while the archiver reads, while it is behind and while it is away.
func TestArchiverMissesNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: unlimitedWriters})
		c.Meet()
		leader, one, two := c.Leader(), c.Followers()[0], c.Followers()[1]
		fillRooms(t, leader, 1, 10)
		a := &archiver{t: t, newest: map[string]uint64{}}
		for room := 1; room <= 10; room++ {
			a.newest[fmt.Sprint("r", room)] = 3
		}
		sim.Settle()
		a.connect(one)
		fillRooms(t, leader, 1, 50)
		a.readUpTo(40)
		a.Disconnect()

		fillRooms(t, two, 41, 100)
		a.connect(leader)
		a.readUpTo(100)
		fillRooms(t, two, 91, 110)
		sim.Sleep(t, 12*time.Second) // The node stores the lags, and a position after all of these messages.
		a.readUpTo(150)
		c.Kill(leader)

		fillRooms(t, one, 101, 120)
		a.connect(two)
		a.Cut() // The session may still be resuming.
		a.connect(one)
		a.readUpTo(3 * (50 + 60 + 20 + 20))
	})
}

func TestStalledArchiverDelaysNobody(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: unlimitedWriters})
		a := &archiver{t: t, newest: map[string]uint64{}}
		a.connect(n)
		fillRooms(t, n, 1, 100)
		bob := dial(t, n, options{User: "bob"})
		bob.Subscribe(chat.MsgFilter("r1"))
		began := time.Now()
		bob.Say("r1", "still quick")
		bob.Next()
		sim.ExpectTime(t, "a message beside the archiver", began, 0, 10*time.Millisecond)
		a.readUpTo(301)
	})
}

func TestArchiverLosesItsBacklogWithItsRole(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		role := "auth.auditors=eve"
		n := testcluster.Start(t, testcluster.Options{SetOf: func(string) []string { return strings.Fields(role) }})
		o := options{User: "eve", ClientID: "archiver", Keep: true}
		eve := dial(t, n, o)
		eve.Subscribe(allMessages)
		eve.Disconnect()
		fillRooms(t, n, 1, 2)
		role = ""
		n.Restart()
		chat.ExpectNothing(t, dial(t, n, o).Client)
	})
}
