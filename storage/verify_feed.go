package storage

import (
	"errors"
	"fmt"

	"github.com/madang-chat/madang/storage/kv"
)

// feedHead reads the ids of the feed. It also gets the keys of the feed that are neither items nor dead letters.
func (c *verifier) feedHead(k, b []byte) (err error) {
	if len(k) != 1 {
		return fmt.Errorf("%w: key", ErrEntry)
	}
	c.feed, err = decodeFeed(b)
	return err
}

func (c *verifier) feedItem(k, b []byte) error {
	if len(k) != 2+kv.NumberBytes {
		return fmt.Errorf("%w: key", ErrEntry)
	}
	id := kv.LastNumber(k)
	if id < c.feed.First || id >= c.feed.Next {
		return fmt.Errorf("%w: item %d of a feed from %d to %d", ErrEntry, id, c.feed.First, c.feed.Next)
	}
	_, err := decodeItem(id, b)
	return err
}

func (c *verifier) deadLetter(k, b []byte) error {
	end := len(k) - kv.NumberBytes - 1 // of the webhook's name
	if end < 2 || k[end] != separator {
		return fmt.Errorf("%w: key", ErrEntry)
	}
	if err := decodeRecord(b, new(DeadLetter)); err != nil {
		return err
	}
	return c.mustExist(webhookKey(string(k[2:end])))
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
