package storage

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// The feed is the list of events for webhooks, in the order of the log. It has one small item for each entry of a room,
// and one for each change of a room that appends no entry. Items are written only while the log knows a webhook
// (FeedHooks), so clusters without webhooks pay nothing. The configuration of a node does not matter, because all nodes
// must write the same items.
//
//	x 'f' id:  1 2 3 [4 5 6 7 8 9] 10 ...      ids are dense within an era and never used again
//	                  ^first        ^next
//
// Items that all webhooks have processed are removed. Items that a slow webhook still needs are kept until FeedTrim.

// MaxWebhooks is the maximum number of webhooks of a cluster.
const MaxWebhooks = 64

// PushHook is the name under which push reads the feed. No webhook can have it.
const PushHook = "~push"

// Changes of a room that append no entry.
const (
	FeedCreated = "created"
	FeedUpdated = "updated"
	FeedDeleted = "deleted"
)

// FeedReported is the Event of a report of a message.
const FeedReported = "reported"

// FeedItem is one event. It refers to an entry (Seq and Type), or describes a change of the room (Event and Data).
type FeedItem struct {
	ID    uint64  `cbor:"-"`
	Room  RoomKey `cbor:"1,keyasint"`
	At    int64   `cbor:"2,keyasint"` // log time, ms
	Seq   uint64  `cbor:"3,keyasint,omitempty"`
	Type  string  `cbor:"4,keyasint,omitempty"` // of the entry
	Event string  `cbor:"5,keyasint,omitempty"`
	Data  []byte  `cbor:"6,keyasint,omitempty"` // JSON
	Only  string  `cbor:"7,keyasint,omitempty"` // the only webhook that gets the item; "" = all
	Was   uint64  `cbor:"8,keyasint,omitempty"` // number in the id of the event, if it differs from ID
	Ends  uint64  `cbor:"9,keyasint,omitempty"` // seq of the stream that the entry ends; from level 4 on
}

// First returns the id that the event had at first. Retries do not change it.
func (it *FeedItem) First() uint64 {
	if it.Was != 0 {
		return it.Was
	}
	return it.ID
}

// Webhook is the state of a webhook.
type Webhook struct {
	Name    string `cbor:"-"`
	Pos     uint64 `cbor:"1,keyasint"`
	Seen    int64  `cbor:"2,keyasint"` // log time (ms) when a configuration last listed it
	Error   string `cbor:"3,keyasint,omitempty"`
	Off     bool   `cbor:"4,keyasint,omitempty"`
	Dead    uint64 `cbor:"5,keyasint,omitempty"` // number of stored dead letters
	Dropped uint64 `cbor:"6,keyasint,omitempty"` // number of dead letters replaced by newer ones
}

// DeadLetter is an event that a webhook failed to deliver.
type DeadLetter struct {
	Item  FeedItem `cbor:"1,keyasint"`
	ID    uint64   `cbor:"2,keyasint"`
	At    int64    `cbor:"3,keyasint"` // log time (ms) when delivery was given up
	Tries int      `cbor:"4,keyasint"`
	Error string   `cbor:"5,keyasint"`
}

// feed has the oldest and the next id of the feed. On is true while there is a webhook.
type feed struct {
	First, Next uint64
	On          bool
}

const (
	feedVersion = 1
	feedItems   = 'f'
	feedLetters = 'd'
)

// feedMetaKey returns the key of the feed's own record. It sorts before all items.
func feedMetaKey() []byte { return []byte{prefixFeed} }

func feedItemKey(id uint64) []byte { return kv.AppendNumber([]byte{prefixFeed, feedItems}, id) }

func webhookKey(name string) []byte { return appendName([]byte{prefixWebhook}, name) }

func lettersPrefix(hook string) []byte {
	return append(append([]byte{prefixFeed, feedLetters}, hook...), separator)
}

func letterKey(hook string, id uint64) []byte { return kv.AppendNumber(lettersPrefix(hook), id) }

func (f feed) encode() []byte {
	b := append(make([]byte, 0, 24), feedVersion)
	on := uint64(0)
	if f.On {
		on = 1
	}
	for _, v := range [...]uint64{f.First, f.Next, on} {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

// decodeFeed decodes the feed's own record. A store without one has an empty feed.
func decodeFeed(b []byte) (feed, error) {
	if b == nil {
		return feed{First: 1, Next: 1}, nil
	}
	r := readRecord(b, feedVersion)
	f := feed{First: r.Uvarint(), Next: r.Uvarint(), On: r.Uvarint() == 1}
	if !r.End() || f.First == 0 || f.First > f.Next {
		return feed{}, fmt.Errorf("%w: ends of the feed", r.Fault(ErrEntry))
	}
	return f, nil
}

func (t *tx) setFeed(f feed) {
	t.feed = f
	t.setUncached(feedMetaKey(), f.encode())
}

// appendFeed appends an item to the feed.
func (t *tx) appendFeed(it FeedItem) {
	f := t.feed
	if t.meta.Floor > 0 && it.Seq == 0 && it.Was == 0 { // a receiver may know f.Next from an earlier era
		it.Was = t.meta.Floor + f.Next
	}
	t.set(feedItemKey(f.Next), encodeRecord(it))
	f.Next++
	t.setFeed(f)
}

// appendFeedEntry adds an entry to the feed. Inboxes and broadcasts are not rooms, and webhooks get no events of them.
func (t *tx) appendFeedEntry(d *draft, e *Entry) {
	if t.feed.On && isRoomLog(d) {
		t.appendFeed(FeedItem{Room: d.key, At: e.TS, Seq: e.Seq, Type: e.Type, Ends: e.EndedStream()})
	}
}

// appendFeedRequest adds the inbox entry of an invitation or a contact request to the feed, for push alone.
func (t *tx) appendFeedRequest(ns, user string, e *Entry) {
	if t.has(since.RequestPushes) && t.feed.On && t.webhook(PushHook) != nil {
		t.appendFeed(FeedItem{Room: command.InboxLog(ns, user), At: e.TS, Seq: e.Seq, Type: e.Type, Only: PushHook})
	}
}

// isRoomLog reports whether a log belongs to a room of users.
func isRoomLog(d *draft) bool {
	return d.settings != nil && d.settings.Kind != command.Inbox && d.settings.Kind != command.Broadcast
}

// appendFeedChange adds a change of a room without an entry to the feed. The item has the room's settings after the
// change.
func (t *tx) appendFeedChange(d *draft, event, by string) {
	if !t.feed.On || !isRoomLog(d) {
		return
	}
	st := d.settings
	b := append([]byte(`{"room":"`), d.key.Room...)
	b = strconv.AppendInt(append(b, `","ts":`...), t.now, 10)
	if by != "" {
		b = append(append(append(b, `,"by":"`...), by...), '"')
	}
	if event != FeedDeleted {
		b = append(append(append(b, `,"kind":"`...), st.Kind.String()...), `","name":`...)
		b = command.AppendString(b, st.Name)
		guest := t.guestMay(st)
		b = append(append(append(b, `,"guest":"`...), guest.String()...), '"')
		b = appendAttributes(b, st.Attributes)
	}
	t.appendFeed(FeedItem{Room: d.key, At: t.now, Event: event, Data: append(b, '}')})
}

// appendAttributes appends the member "attributes" unless it would be empty.
func appendAttributes(b []byte, all []command.Attribute) []byte {
	for i, a := range all {
		if i == 0 {
			b = append(b, `,"attributes":{`...)
		} else {
			b = append(b, ',')
		}
		b = append(append(command.AppendString(b, a.Name), ':'), a.Value...)
	}
	if len(all) > 0 {
		b = append(b, '}')
	}
	return b
}

// webhook returns a webhook with the changes of this batch, nil if it does not exist.
func (t *tx) webhook(name string) *Webhook {
	w := findRecord[Webhook](t, webhookKey(name))
	if w != nil {
		w.Name = name
	}
	return w
}

func (t *tx) setWebhook(w *Webhook) { t.set(webhookKey(w.Name), encodeRecord(w)) }

// webhooks returns all webhooks by name, with the changes of this batch.
func (t *tx) webhooks() map[string]*Webhook {
	all := map[string]*Webhook{}
	p := []byte{prefixWebhook}
	t.eachKey(p, kv.End(p), func(k, _ []byte) { all[string(k[1:])] = nil })
	for name := range all {
		all[name] = t.webhook(name)
		if all[name] == nil { // it is damaged, and the batch has failed
			delete(all, name)
		}
	}
	return all
}

func (t *tx) feedHooks(c *command.FeedHooks) command.Result {
	all := t.webhooks()
	for _, name := range c.Names {
		w := all[name]
		if w == nil && len(all) >= MaxWebhooks {
			return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a cluster has at most %d webhooks", MaxWebhooks)}
		}
		if w == nil {
			w = &Webhook{Name: name, Pos: t.feed.Next - 1}
			all[name] = w
		}
		w.Seen = t.now
		t.setWebhook(w)
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if w := all[name]; !slices.Contains(c.Names, name) && w.Seen+c.Keep <= t.now {
			t.del(webhookKey(name))
			p := lettersPrefix(name)
			t.delRange(p, kv.End(p))
			delete(all, name)
		}
	}
	f := t.feed
	f.On = len(all) > 0
	t.setFeed(f)
	if !f.On {
		t.dropItems(f.Next)
	} else {
		t.dropDone(all)
	}
	return command.Result{Seq: f.Next}
}

// dropItems removes all items before an id.
func (t *tx) dropItems(before uint64) {
	f := t.feed
	if before <= f.First {
		return
	}
	t.delRange(feedItemKey(f.First), feedItemKey(before))
	f.First = before
	t.setFeed(f)
}

// dropDone removes the items that every webhook has processed.
func (t *tx) dropDone(all map[string]*Webhook) {
	done := t.feed.Next - 1
	for _, w := range all {
		done = min(done, w.Pos)
	}
	t.dropItems(done + 1)
}

func (t *tx) saveHookPositions(c *command.SaveHookPositions) command.Result {
	all := t.webhooks()
	for i := range c.Positions {
		p := &c.Positions[i]
		w := all[p.Name]
		if w == nil || p.Pos >= t.feed.Next {
			continue
		}
		w.Pos = max(w.Pos, p.Pos)
		w.Error, w.Off = p.Error, p.Off
		t.setWebhook(w)
	}
	if len(all) > 0 {
		t.dropDone(all)
	}
	return command.Result{Seq: t.feed.First}
}

func (t *tx) feedItem(id uint64) *FeedItem {
	b := t.get(feedItemKey(id))
	if b == nil {
		return nil
	}
	it, err := decodeItem(id, b)
	if err != nil {
		t.fail(err)
		return nil
	}
	return &it
}

func decodeItem(id uint64, b []byte) (FeedItem, error) {
	it := FeedItem{ID: id}
	if err := decodeRecord(b, &it); err != nil {
		return it, fmt.Errorf("item %d of the feed: %w", id, err)
	}
	return it, nil
}

func (t *tx) feedTrim(c *command.FeedTrim) command.Result {
	f := t.feed
	if c.Upto < f.First || c.Upto >= f.Next {
		return command.Result{Outcome: command.Conflict, Detail: "there is nothing to remove"}
	}
	tooMany := c.MaxCount > 0 && f.Next-1-c.Upto >= c.MaxCount
	it := t.feedItem(c.Upto)
	tooOld := it != nil && c.MaxAge > 0 && it.At < t.now-c.MaxAge
	if !tooMany && !tooOld {
		return command.Result{Outcome: command.Conflict, Detail: "no limit allows removing this item"}
	}
	t.dropItems(c.Upto + 1)
	return command.Result{Seq: c.Upto}
}

func (t *tx) feedDead(c *command.FeedDead) command.Result {
	w := t.webhook(c.Hook)
	it := t.feedItem(c.ID)
	k := letterKey(c.Hook, c.ID)
	switch {
	case w == nil:
		return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("webhook %q does not exist", c.Hook)}
	case it == nil:
		return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("item %d of the feed does not exist any more", c.ID)}
	case t.get(k) != nil:
		return command.Result{Present: true}
	}
	if c.Max > 0 && w.Dead >= c.Max {
		t.del(letterKey(c.Hook, slices.Min(t.letters(c.Hook))))
		w.Dead--
		w.Dropped++
	}
	t.set(k, encodeRecord(DeadLetter{Item: *it, ID: c.ID, At: t.now, Tries: c.Tries, Error: c.Error}))
	w.Dead++
	t.setWebhook(w)
	return command.Result{}
}

// letters returns the ids of a webhook's dead letters, not sorted.
func (t *tx) letters(hook string) (ids []uint64) {
	p := lettersPrefix(hook)
	t.eachKey(p, kv.End(p), func(k, _ []byte) {
		ids = append(ids, kv.LastNumber(k))
	})
	return ids
}

func (t *tx) feedRetry(c *command.FeedRetry) command.Result {
	w := t.webhook(c.Hook)
	if w == nil {
		return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("webhook %q does not exist", c.Hook)}
	}
	ids := slices.Clone(c.IDs)
	if len(ids) == 0 {
		ids = t.letters(c.Hook)
	}
	slices.Sort(ids)
	n := uint64(0)
	for _, id := range slices.Compact(ids) {
		k := letterKey(c.Hook, id)
		var l DeadLetter
		if !t.getRecord(k, &l) {
			continue
		}
		l.Item.ID = l.ID
		it := l.Item
		it.Only, it.Was = c.Hook, l.Item.First()
		t.del(k)
		t.appendFeed(it)
		n++
	}
	w.Dead -= n
	t.setWebhook(w)
	return command.Result{}.WithCount(n)
}

// Feed returns the ids of the oldest stored item and of the next new item; they are equal if the feed is empty. on
// reports whether items are written.
func (s *Store) Feed() (first, next uint64, on bool) {
	s.metaMu.RLock()
	defer s.metaMu.RUnlock()
	return s.feed.First, s.feed.Next, s.feed.On
}

// FeedItems returns at most limit items in order, starting with the id from. It leaves out the items of a batch that
// Apply has not finished, since their entries cannot be read yet.
func (s *Store) FeedItems(from uint64, limit int) (out []FeedItem, err error) {
	_, next, _ := s.Feed()
	err = s.scan([]byte{prefixFeed, feedItems}, feedItemKey(from), func(k, v []byte) (bool, error) {
		id := kv.LastNumber(k)
		if id >= next {
			return false, nil
		}
		it, err := decodeItem(id, v)
		out = append(out, it)
		return len(out) < limit, err
	})
	return out, err
}

// Webhooks returns all webhooks that the log knows, by name.
func (s *Store) Webhooks() (out []Webhook, err error) {
	err = s.scan([]byte{prefixWebhook}, nil, decodeEach(func(k []byte, w *Webhook) bool {
		w.Name = string(k[1:])
		out = append(out, *w)
		return true
	}))
	return out, err
}

// DeadLetters returns at most limit dead letters of a webhook, oldest first, starting after an id.
func (s *Store) DeadLetters(hook string, after uint64, limit int) (out []DeadLetter, err error) {
	err = s.scan(lettersPrefix(hook), letterKey(hook, after+1), decodeEach(func(_ []byte, l *DeadLetter) bool {
		l.Item.ID = l.ID
		out = append(out, *l)
		return len(out) < limit
	}))
	return out, err
}
