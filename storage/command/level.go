package command

// RaiseLevel raises the level of the cluster. A node whose build does not know the new level stops, so the command may
// only be proposed when all members know it. If the cluster has the level already, nothing changes.
type RaiseLevel struct {
	Level int `cbor:"1,keyasint"`
}

func (c *RaiseLevel) valid() bool { return true }

// Raise returns the encoded command that raises the level.
func Raise(level int) []byte { return Encode(&RaiseLevel{Level: level}) }

// Migrate brings the next page of older records up to since.Migration. After the last page it changes nothing.
type Migrate struct{}

func (c *Migrate) valid() bool { return true }

// CorrectTime sets log time to the time of its entry, which the leader has moved back. It also corrects the first page
// of records. Without By it corrects the next page. The result has Present while pages remain.
type CorrectTime struct {
	By int64 `cbor:"1,keyasint,omitempty"` // Log time was ahead by this many ms.
}

func (c *CorrectTime) valid() bool { return true }

// Compare makes every node compute a checksum of its data at this position of the log. It covers Bytes bytes, starting
// at the key From. The nodes then compare their results.
type Compare struct {
	From  []byte `cbor:"1,keyasint,omitempty"`
	Bytes int64  `cbor:"2,keyasint"`
}

func (c *Compare) valid() bool { return true }

// DecideGuests gives a guest access to the next page of public rooms that have none from before level 8. After the
// last page it changes nothing.
type DecideGuests struct {
	Guest GuestAccess `cbor:"1,keyasint"`
}

func (c *DecideGuests) valid() bool { return c.Guest == GuestNone || c.Guest == GuestRead }
