package broker

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/fnv"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// A device has only one connection in the whole cluster. The log ensures this for stored sessions, with a short delay,
// but does not know other sessions. So a node that accepts a connection claims the device: it sends a claim to all
// nodes it can reach. It then waits until older connections there have ended, and their last messages and
// unacknowledged publishes are in the log.
//
// Claims are numbered like a Lamport clock whose lowest value is the wall clock. A node that has seen a claim
// therefore makes a higher one, whatever its clock says. Two nodes that have not seen each other's claims still make
// different numbers. Nodes that reconnect send each other all their claims.
//
// A question has any number of claims. Each is the namespace, user and client id, with their lengths in front, and the
// number; lengths and numbers are uvarints. The answer is the number of the newest connection that refuses a claim, 0
// for none. The answer to a single claim also has the time at which the node last saw the device (lastseen.go).
// The number of claims in the node's log follows.
//
// A node that does not answer may have an older connection, and propose its writes later. So each write carries the claim of
// its connection, and the log refuses those of replaced connections (command.Claimed).

const (
	claimsPerQuestion = 32 << 10               // bytes of claims per question
	claimsRetry       = 200 * time.Millisecond // before an unanswered question is repeated
)

// claimSuffix returns the last byte of a node's claims. It makes the claims of different nodes differ.
func claimSuffix(node string) byte {
	h := fnv.New32a()
	_, _ = h.Write([]byte(node)) // never fails (hash.Hash)
	return byte(h.Sum32())
}

// nextClaim returns a number above all known ones. The caller holds b.mu.
func (b *Broker) nextClaim() uint64 {
	b.claims = max(b.claims>>8+1, uint64(clock.UnixMilli()))<<8 | uint64(b.claimSuffix)
	return b.claims
}

// claim makes c the one connection of its device on all nodes that can be reached. c already owns the device on this
// node.
func (b *Broker) claim(c *client) error {
	question := appendClaim(nil, c.device(), c.claimNumber)
	answers := b.cfg.Peers.Ask(c.Context, "", question)
	device := sha256.Sum256(appendClaim(nil, c.device(), 0))
	c.claim = &command.Claim{
		Device: [16]byte(device[:]), Number: c.claimNumber, Since: b.cfg.Store.Claims(),
		IsContested: b.cfg.Members != nil && len(answers) != b.cfg.Members()-1,
	}
	b.lastSeen.answered(len(answers), b.cfg.Store.Now())
	for _, a := range answers {
		number, n := binary.Uvarint(a)
		if n <= 0 {
			continue
		}
		if seen, m := binary.Uvarint(a[n:]); m > 0 {
			recorded, _ := binary.Uvarint(a[n+m:])
			c.LastSeen, c.claim.Since = max(c.LastSeen, int64(seen)), max(c.claim.Since, recorded)
		}
		if number == 0 {
			continue
		}
		b.mu.Lock()
		b.claims = max(b.claims, number)
		b.mu.Unlock()
		c.TakenOver.Store(true)
	}
	if c.TakenOver.Load() {
		return unavailable("the device was taken over meanwhile")
	}
	return nil
}

// withClaim returns a write of a connection in the form that the log can fence. Without a claim it returns cmd.
func (b *Broker) withClaim(claim *command.Claim, cmd command.Command) command.Command {
	if claim == nil {
		return cmd
	}
	return &command.Claimed{Claim: *claim, Command: cmd}
}

// appendClaim appends the encoding of a claim.
func appendClaim(dst []byte, sid storage.SessionID, number uint64) []byte {
	for _, s := range [...]string{sid.NS, sid.User, sid.Client} {
		dst = append(binary.AppendUvarint(dst, uint64(len(s))), s...)
	}
	return binary.AppendUvarint(dst, number)
}

var errClaim = errors.New("malformed claim")

// readClaim decodes the first claim of a question.
func readClaim(b []byte) (sid storage.SessionID, number uint64, rest []byte, err error) {
	for _, s := range [...]*string{&sid.NS, &sid.User, &sid.Client} {
		n, size := binary.Uvarint(b)
		if size <= 0 || n > uint64(len(b)-size) {
			return sid, 0, nil, errClaim
		}
		*s, b = string(b[size:size+int(n)]), b[size+int(n):]
	}
	number, size := binary.Uvarint(b)
	if size <= 0 {
		return sid, 0, nil, errClaim
	}
	return sid, number, b[size:], nil
}

// answerClaims handles the claims of another node. It answers when the older connections have ended here, and does not
// block.
func (b *Broker) answerClaims(question []byte, answer func([]byte)) {
	if len(question) > 0 && question[0] == 0 {
		return // a kind of question of a newer version
	}
	var refused uint64
	var ending []*client
	var device storage.SessionID
	claims := 0
	for len(question) > 0 {
		sid, number, rest, err := readClaim(question)
		if err != nil {
			break // a newer version sent it
		}
		question = rest
		device, claims = sid, claims+1
		b.presence.ConnectedElsewhere(sid)
		b.mu.Lock()
		b.claims = max(b.claims, number)
		switch c := b.sessions[sid]; {
		case c == nil:
		case c.claimNumber >= number:
			refused = max(refused, c.claimNumber)
		default:
			ending = append(ending, c)
		}
		b.mu.Unlock()
	}
	for _, c := range ending {
		c.TakenOver.Store(true)
		c.Disconnect(frame.ReasonTakenOver)
	}
	ended := func() {
		for _, c := range ending {
			select {
			case <-c.released.done():
			case <-b.ctx.Done():
			}
		}
		a := binary.AppendUvarint(nil, refused)
		if claims == 1 {
			a = binary.AppendUvarint(a, uint64(b.lastSeen.get(device)))
			a = binary.AppendUvarint(a, b.cfg.Store.Claims())
		}
		answer(a)
	}
	if len(ending) == 0 || !b.goIfRunning(ended) {
		ended()
	}
}

// SyncPeer sends all claims and the presence of this node to another node, after the link between them was down. It
// does not block.
func (b *Broker) SyncPeer(node string) {
	ctx, cancel := context.WithCancel(b.ctx)
	b.mu.Lock()
	before := b.linkSyncs[node]
	b.linkSyncs[node] = cancel
	b.mu.Unlock()
	if before != nil {
		before()
	}
	if !b.goIfRunning(func() { b.sendClaims(ctx, node) }) || !b.goIfRunning(func() { b.sendPresence(ctx, node) }) {
		cancel()
	}
}

// sendClaims sends all claims of this node to another node. It returns when ctx ends.
func (b *Broker) sendClaims(ctx context.Context, node string) {
	var pages [][]byte
	var page []byte
	b.mu.Lock()
	for sid, c := range b.sessions {
		if page = appendClaim(page, sid, c.claimNumber); len(page) >= claimsPerQuestion {
			pages, page = append(pages, page), nil
		}
	}
	b.mu.Unlock()
	if page != nil {
		pages = append(pages, page)
	}
	for _, p := range pages { // one after the other, so that no queue overflows
		for len(b.cfg.Peers.Ask(ctx, node, p)) == 0 {
			t := time.NewTimer(claimsRetry)
			select {
			case <-t.C:
			case <-ctx.Done(): // also when the nodes reconnect again
				t.Stop()
				return
			}
		}
	}
}
