package broker

import (
	"sync/atomic"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/memory"
)

const (
	shortOfMemory = "the node is short of memory"

	// These limit the delayed refusals. Each holds a connection, so thousands would keep a tight memory low.
	delayedWhenNormal = 5_000
	delayedWhenTight  = 128
	// packetWhenCritical limits the received bytes of one packet.
	packetWhenCritical = 128 << 10
	// callsWhenCritical replaces callsAtOnce. A call holds its answer while the window of the client is full.
	callsWhenCritical = 2
)

// memoryState has the broker's part of the memory budget.
type memoryState struct {
	pressure atomic.Int32
	refused  atomic.Uint64
}

// SetPressure sets how short the node's memory is.
func (b *Broker) SetPressure(p memory.Pressure) { b.memory.pressure.Store(int32(p)) }

// Pressure returns the value of SetPressure.
func (b *Broker) Pressure() memory.Pressure { return memory.Pressure(b.memory.pressure.Load()) }

// EmptyCaches frees the memory that delivery keeps for reuse.
func (b *Broker) EmptyCaches() { b.pool.EmptyCaches() }

// SetFrameBytes limits the encoded frames of all delivery workers together; 0 leaves only the limit of each worker.
func (b *Broker) SetFrameBytes(bytes int64) { b.pool.SetFrameBytes(bytes) }

// FrameBytes returns the size of the encoded frames that EmptyCaches frees.
func (b *Broker) FrameBytes() int64 { return b.pool.FrameBytes() }

// RefusedForMemory returns how many CONNECTs the broker has refused because memory was low.
func (b *Broker) RefusedForMemory() uint64 { return b.memory.refused.Load() }

// delayRefusal waits before a refusal is sent, if the node has memory for the connection.
func (b *Broker) delayRefusal() {
	switch p := b.Pressure(); {
	case p == memory.Normal:
		b.connects.DelayRefusal(b.ctx, delayedWhenNormal)
	case p < memory.Critical:
		b.connects.DelayRefusal(b.ctx, delayedWhenTight)
	}
}

// checkPacketMemory ends a connection that sends a large packet while memory is critical. A pause would not free the
// bytes that have arrived.
func (c *client) checkPacketMemory(received int) {
	if received > packetWhenCritical && c.b.Pressure() == memory.Critical {
		c.DisconnectWith(frame.ReasonServerBusy, "", shortOfMemory+" for a large packet; try again later")
	}
}

// maxCalls returns how many calls of one connection may run at once.
func (b *Broker) maxCalls() int32 {
	if b.Pressure() == memory.Critical {
		return callsWhenCritical
	}
	return callsAtOnce
}
