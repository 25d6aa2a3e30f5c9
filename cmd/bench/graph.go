//go:build linux

package bench

import (
	"math/rand/v2"
	"time"
)

// Graph has the users and rooms of the scenario messenger, for a load generator that speaks another protocol.
type Graph struct {
	Users []string // names
	Rooms []GraphRoom
	graph *graph
}

// GraphRoom is a room of a Graph.
type GraphRoom struct {
	Name    string
	Direct  bool
	Members []int32 // indexes in Graph.Users, in ascending order
}

// NewGraph returns random rooms for the users u0, u1 and so on. It needs more than 10 users.
func NewGraph(users int, random *rand.Rand) *Graph {
	o := &Messenger{Users: users}
	o.User = "u%i"
	g := &Graph{graph: newGraph(o, random)}
	for i := range g.graph.users {
		g.Users = append(g.Users, g.graph.users[i].name)
	}
	for _, r := range g.graph.rooms {
		g.Rooms = append(g.Rooms, GraphRoom{Name: r.name, Direct: r.direct, Members: r.members})
	}
	return g
}

// Pick returns the writer and the room of a random message, as indexes in Users and Rooms.
func (g *Graph) Pick(random *rand.Rand) (writer, room int32) { return g.graph.pick(random) }

// LatencyOf returns the percentiles of durations. It returns nil for an empty list.
func LatencyOf(durations []time.Duration) *Latency {
	h := new(histogram)
	for _, d := range durations {
		h.add(int64(d))
	}
	return h.latency()
}
