package command

// FeedHooks lists the configured webhooks. A new webhook starts at the end of the feed. A webhook that no FeedHooks has
// named for Keep ms is removed with its dead letters. Until then nothing is lost if the configurations of the nodes
// differ.
type FeedHooks struct {
	Names []string `cbor:"1,keyasint"`
	Keep  int64    `cbor:"2,keyasint,omitempty"`
}

func (c *FeedHooks) valid() bool {
	for _, n := range c.Names {
		if !ValidName(n) || n == "" {
			return false
		}
	}
	return true
}

// SaveHookPositions records the positions of webhooks in the feed. A position never moves back.
type SaveHookPositions struct {
	Positions []HookPosition `cbor:"1,keyasint"`
}

func (c *SaveHookPositions) valid() bool { return true }

// HookPosition is the position of one webhook: all items up to Pos are done. Error is the reason why the last attempt
// failed, or "". Off means that the receiver asked to get no more events.
type HookPosition struct {
	Name  string `cbor:"1,keyasint"`
	Pos   uint64 `cbor:"2,keyasint"`
	Error string `cbor:"3,keyasint,omitempty"`
	Off   bool   `cbor:"4,keyasint,omitempty"`
}

// FeedTrim removes the items up to Upto if a limit allows it: they are older than MaxAge (ms), or not among the newest
// MaxCount. 0 disables a limit. Apply checks the limits again. A webhook that has not read the removed items finds a
// gap.
type FeedTrim struct {
	Upto     uint64 `cbor:"1,keyasint"`
	MaxAge   int64  `cbor:"2,keyasint,omitempty"`
	MaxCount uint64 `cbor:"3,keyasint,omitempty"`
}

func (c *FeedTrim) valid() bool { return true }

// FeedDead adds an item to the dead letters of a webhook. It replaces the oldest one if there are Max already.
type FeedDead struct {
	Hook  string `cbor:"1,keyasint"`
	ID    uint64 `cbor:"2,keyasint"`
	Tries int    `cbor:"3,keyasint"`
	Error string `cbor:"4,keyasint"`
	Max   uint64 `cbor:"5,keyasint"`
}

func (c *FeedDead) valid() bool { return ValidName(c.Hook) }

// FeedRetry appends dead letters to the feed again, for their webhook only. Without IDs it retries all of them.
type FeedRetry struct {
	Hook string   `cbor:"1,keyasint"`
	IDs  []uint64 `cbor:"2,keyasint,omitempty"`
}

func (c *FeedRetry) valid() bool { return ValidName(c.Hook) }
