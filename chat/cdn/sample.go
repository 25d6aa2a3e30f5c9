package cdn

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/storage"
)

// The messages of a fast room do not fit in a response. They are added in the order of these classes.
const (
	ofStaff  = iota // also the backend's
	ofEdits         // the newest few, so that edits cannot crowd out new messages
	ofPeriod        // new enough for a viewer to miss them; in a random order, so that the sample covers the period
	ofOlder
	ofLarge // a viewer's message that would take the space of many
)

const (
	samplePeriod   = 5 * time.Second // a poll, the age of a cached response, and a margin
	preferredEdits = 2000            // bytes
	largeMessage   = 1500            // bytes
	bestRatio      = 10              // No real text compresses better, so more bytes need not be tried.
)

type candidate struct {
	*storage.Entry
	class int
	order uint64 // within the class
	form  json.RawMessage
}

// rank returns the messages of the window, the most important first.
func (w *window) rank() []candidate {
	ranked, editBytes := make([]candidate, len(w.messages)), 0
	for i, e := range w.messages {
		c := candidate{Entry: e, class: ofOlder, order: ^e.Seq}
		switch {
		case e.IsOfStaff(), e.Type == storage.TypeSystem:
			c.class = ofStaff
		case w.sizeOf(e) > largeMessage:
			c.class = ofLarge
		case w.isEdited(e) && editBytes+w.sizeOf(e) <= preferredEdits:
			c.class = ofEdits
			editBytes += w.sizeOf(e)
		case !w.isFirst && e.TS >= w.now-samplePeriod.Milliseconds():
			c.class, c.order = ofPeriod, e.Seq*0x9e3779b97f4a7c15 // Fibonacci hashing gives all nodes the same sample.
		}
		ranked[i] = c
	}
	slices.SortFunc(ranked, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(a.order, b.order))
	})
	return ranked
}

// fill adds as many messages to a response as fit in limit compressed bytes, and returns those bytes.
func (w *window) fill(recent *Recent, limit int) (compressed []byte, err error) {
	ranked := w.rank()
	var chosen []candidate
	size := 0
	for _, c := range ranked {
		if size > bestRatio*limit {
			break
		}
		if c.form, err = w.formOf(c.Entry, w.isEdited(c.Entry)); err != nil {
			return nil, err
		}
		size += len(c.form)
		// A message that can never fit must not keep out those behind it.
		if len(c.form) < limit/2 || (len(c.form) < bestRatio*limit && len(compress(c.form)) < limit*3/4) {
			chosen = append(chosen, c)
		} else {
			size -= len(c.form) - min(len(c.form), limit/2)
		}
	}
	for {
		w.setMessages(recent, chosen)
		plain, err := rpc.Encode(recent)
		if err != nil {
			return nil, err
		}
		compressed = compress(plain)
		if len(compressed) <= limit || len(chosen) == 0 {
			return compressed, nil
		}
		chosen = chosen[:len(chosen)*limit*19/20/len(compressed)]
	}
}

// setMessages sets the fields of a response that depend on the chosen messages.
func (w *window) setMessages(recent *Recent, chosen []candidate) {
	chosen = slices.SortedFunc(slices.Values(chosen), func(a, b candidate) int { return bySeq(a.Entry, b.Entry) })
	recent.Messages, recent.After, recent.Skipped = make([]json.RawMessage, len(chosen)), w.after, 0
	isChosen := make(map[uint64]bool, len(chosen))
	for i, c := range chosen {
		recent.Messages[i], isChosen[c.Seq] = c.form, true
	}
	recent.Deleted = slices.Clone(w.deleted)
	for _, e := range w.messages {
		if isChosen[e.Seq] {
			continue
		}
		recent.Skipped = max(recent.Skipped, e.Seq)
		if w.isEdited(e) && !w.isFirst { // Otherwise screens would keep its old text.
			recent.Deleted = append(recent.Deleted, e.Seq)
		}
	}
	slices.Sort(recent.Deleted)
}

func bySeq(a, b *storage.Entry) int { return cmp.Compare(a.Seq, b.Seq) }

var gzipWriters = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

func compress(plain []byte) []byte {
	z, _ := gzipWriters.Get().(*gzip.Writer)
	defer gzipWriters.Put(z)
	var out bytes.Buffer
	z.Reset(&out)
	_, _ = z.Write(plain) // a buffer accepts everything
	_ = z.Close()
	return out.Bytes()
}
