package storage

import (
	"sync/atomic"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// A node that was paused or cut off may still propose the writes of a connection that its client has replaced. So the first
// write of a contested connection records its claim. Apply then refuses the connections of that device which began before.
// Two contested connections may not know of each other. The higher number then wins, as it does between their nodes.

// maxClaims is how many claims the store keeps. Each further one replaces the oldest.
const maxClaims = 1 << 17

// claimRecord is the newest recorded claim of a device.
type claimRecord struct {
	Device [16]byte `cbor:"1,keyasint"`
	Number uint64   `cbor:"2,keyasint"`
	Count  uint64   `cbor:"3,keyasint"` // of all claims, up to this one
}

// claims has all claim records in memory, since each write of a connection is checked. Apply owns byDevice.
type claims struct {
	byDevice map[[16]byte]claimRecord
	count    atomic.Uint64
}

func claimKey(count uint64) []byte { return kv.AppendNumber([]byte{prefixClaim}, count%maxClaims) }

func (c *claims) add(rec claimRecord) {
	if rec.Count > c.byDevice[rec.Device].Count {
		c.byDevice[rec.Device] = rec
	}
	c.count.Store(max(c.count.Load(), rec.Count))
}

// loadClaims reads the claims of a store that was opened.
func (s *Store) loadClaims() error {
	loaded := claims{byDevice: map[[16]byte]claimRecord{}}
	err := kv.Scan(s.db, []byte{prefixClaim}, nil, decodeEach(func(_ []byte, rec *claimRecord) bool {
		loaded.add(*rec)
		return true
	}))
	s.claims.byDevice = loaded.byDevice
	s.claims.count.Store(loaded.count.Load())
	return err
}

// Claims returns how many claims the log has recorded; see command.Claim.
func (s *Store) Claims() uint64 { return s.claims.count.Load() }

func (t *tx) claimed(c *command.Claimed) command.Result {
	switch newest, known := t.s.claims.byDevice[c.Claim.Device]; {
	case known && newest.Number == c.Claim.Number:
	case newest.Count > c.Claim.Since && !(c.Claim.IsContested && c.Claim.Number > newest.Number):
		return command.Result{Outcome: command.Fenced}
	case c.Claim.IsContested:
		t.recordClaim(&c.Claim)
	}
	return t.dispatch(c.Command)
}

func (t *tx) recordClaim(c *command.Claim) {
	all := &t.s.claims
	rec := claimRecord{Device: c.Device, Number: c.Number, Count: all.count.Load() + 1}
	var oldest claimRecord
	t.getRecord(claimKey(rec.Count), &oldest)
	if all.byDevice[oldest.Device] == oldest {
		delete(all.byDevice, oldest.Device)
	}
	t.set(claimKey(rec.Count), encodeRecord(rec))
	all.add(rec)
}
