package storage

import (
	"errors"
	"fmt"

	"github.com/madang-chat/madang/storage/kv"
)

// feedRecord checks a record of the feed.
func (c *verifier) feedRecord(k, b []byte) (err error) {
	bad := fmt.Errorf("%w: key", ErrEntry)
	switch {
	case len(k) == 1:
		c.feed, err = decodeFeed(b)
		return err
	case len(k) < 2+kv.NumberBytes:
		return bad
	}
	id := kv.LastNumber(k)
	switch k[1] {
	case feedItems:
		if id < c.feed.First || id >= c.feed.Next || len(k) != 2+kv.NumberBytes {
			return fmt.Errorf("%w: item %d of a feed from %d to %d", ErrEntry, id, c.feed.First, c.feed.Next)
		}
		_, err = decodeItem(id, b)
		return err
	case feedLetters:
		var l DeadLetter
		if err := decodeRecord(b, &l); err != nil {
			return err
		}
		if len(k) < 3+kv.NumberBytes || k[len(k)-kv.NumberBytes-1] != separator {
			return bad
		}
		return c.mustExist(webhookKey(string(k[2 : len(k)-kv.NumberBytes-1])))
	}
	return bad
}

// webhookRecord checks a webhook and its number of dead letters.
func (c *verifier) webhookRecord(k, b []byte) error {
	var w Webhook
	if err := decodeRecord(b, &w); err != nil {
		return err
	}
	n := uint64(0)
	err := kv.Scan(c.db, lettersPrefix(string(k[1:])), nil, func(_, _ []byte) (bool, error) {
		n++
		return true, nil
	})
	if err == nil && n != w.Dead {
		err = fmt.Errorf("%w: %d dead letters, the webhook says %d", ErrEntry, n, w.Dead)
	}
	return errors.Join(err)
}
