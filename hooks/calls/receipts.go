package calls

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
)

// receiptsMembers is the largest number of members of a room with receipts.
const receiptsMembers = 100

// HasReceipts reports whether the members of a room see how far the others have read.
func HasReceipts(r *storage.Room) bool { return r.Members <= receiptsMembers }

// ReadsReceipts reports whether id sees how far the members of a room have read. That is for members of small rooms. A
// block between the two users of a direct room hides it from both.
func (c *Calls) ReadsReceipts(id auth.Identity, r *storage.Room) (bool, error) {
	if id.Guest || !HasReceipts(r) {
		return false, nil
	}
	m, err := c.cfg.Store.Member(r.Key, id.User)
	if m.Role == "" || err != nil {
		return false, err
	}
	blocked, err := c.IsBlockedRoom(id, r.Key)
	return !blocked && err == nil, err
}
