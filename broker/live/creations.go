package live

import (
	"strconv"
	"strings"
	"sync"

	"github.com/madang-chat/madang/storage"
)

// Creations adds the creation of a namespace to the slots of its messages. A node that lags may still have clients of
// a deleted namespace, and must not exchange values with those of its next owner. It is safe for concurrent use.
type Creations struct {
	suffixes sync.Map // by namespace; none for the creation 0, which is the only one below level 5
}

// Set records the creation to which the clients of this node belong.
func (c *Creations) Set(ns string, creation storage.Creation) {
	if creation != 0 {
		c.suffixes.Store(ns, "\x00"+strconv.FormatUint(uint64(creation), 36))
	}
}

func (c *Creations) suffix(ns string) string {
	value, _ := c.suffixes.Load(ns)
	suffix, _ := value.(string)
	return suffix
}

// Add returns a slot as it is sent to other nodes.
func (c *Creations) Add(ns, slot string) string { return slot + c.suffix(ns) }

// Cut undoes Add. It returns false for a slot of another creation.
func (c *Creations) Cut(ns, sent string) (slot string, ok bool) {
	slot, ok = strings.CutSuffix(sent, c.suffix(ns))
	return slot, ok && strings.Count(slot, "\x00") == 1
}
