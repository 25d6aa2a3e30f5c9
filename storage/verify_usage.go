package storage

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// use adds a record to the usage that the verifier counts for a namespace.
func (c *verifier) use(ns string, u Usage) {
	if u == (Usage{}) {
		return
	}
	if c.v.Usage == nil {
		c.v.Usage = map[string]Usage{}
	}
	c.v.Usage[ns] = c.v.Usage[ns].plus(u, 1)
}

// endUsage compares the stored counters with the records, unless the store has yet to count some.
func (c *verifier) endUsage() error {
	stored, err := kv.Get(c.db, []byte(keyLevel))
	if err != nil {
		return err
	}
	level, err := decodeLevel(stored)
	if err != nil || level < since.Usage || c.mustExist([]byte(keyUncounted)) == nil {
		return err
	}
	counters := map[string]Usage{}
	for ns := range c.v.Usage {
		counters[ns] = Usage{}
	}
	err = kv.Scan(c.db, []byte{prefixUsage}, nil, func(k, v []byte) (bool, error) {
		counters[string(bytes.TrimSuffix(k[1:], []byte{separator}))], _ = decodeUsage(v) // The row's check reports it.
		return true, nil
	})
	for _, ns := range slices.Sorted(maps.Keys(counters)) {
		if counters[ns] != c.v.Usage[ns] {
			c.fault(fmt.Errorf("%w: namespace %q counts %+v, but stores %+v", ErrEntry, ns, counters[ns], c.v.Usage[ns]))
		}
	}
	return err
}
