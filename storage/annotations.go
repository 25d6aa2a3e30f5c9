package storage

import (
	"bytes"
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// The annotations of a message are part of its fold, so they end with the message. An edit drops them.

// MaxAnnotations limits the bytes of a message's annotations.
const MaxAnnotations = 4 << 10

// Version returns the version of a message's text: the seq of its newest edit, or else its own.
func (f *Fold) Version() uint64 {
	if len(f.Edits) == 0 {
		return f.Seq
	}
	return f.Edits[len(f.Edits)-1]
}

func (t *tx) annotate(c *command.Annotate) command.Result {
	d := t.room(c.Room)
	switch {
	case !c.By.Admin:
		return command.Result{Outcome: command.Forbidden, Detail: "only admins and service keys can annotate a message"}
	case !d.exists():
		return noRoom(c.Room)
	}
	message, r := t.unexpiredMessage(d, c.Seq)
	if message == nil {
		return r
	}
	f := t.fold(d.key, c.Seq)
	done := command.Result{Seq: f.Version()}.WithIndex(t.index)
	switch {
	case message.Erased > 0:
		return refused("message %d is deleted", c.Seq)
	case t.get(streamKey(d.key, c.Seq)) != nil: // Its end is an edit, which would drop them even on hold.
		return refused("message %d is a stream that is still open; annotate it after its end", c.Seq)
	case c.IfVer != 0 && c.IfVer != f.Version():
		detail := fmt.Sprintf("the text has version %d, which is not if_ver; read the message again", f.Version())
		return command.Result{Outcome: command.Outdated, Detail: detail}
	case bytes.Equal(c.Data, f.Annotations):
		done.Present = true
		return done
	case f.Annotations != nil && d.isOnHold():
		return d.checkHold("annotations cannot be replaced")
	}
	f.Annotations = c.Data
	t.storeFold(d.key, &f)
	t.changed.addReacted(Reacted{Room: d.key, Seq: c.Seq, IsAnnotated: true})
	return done
}

// importAnnotation leaves out the annotations of a message that the import has not stored, or has erased.
func (t *tx) importAnnotation(d *draft, a *command.ImportAnnotation) {
	if message, _ := t.referencedMessage(d, a.Seq); message != nil && message.Erased == 0 {
		f := t.fold(d.key, a.Seq)
		f.Annotations = a.Data
		t.storeFold(d.key, &f)
	}
}

// Annotated returns at most limit folds with annotations, of the messages after a seq.
func (s *Store) Annotated(k RoomKey, after uint64, limit int) (folds []Fold, err error) {
	err = s.scan(key(prefixFold, k.NS, k.Room), foldKey(k, after+1), decodeEach(func(key []byte, f *Fold) bool {
		if f.Annotations != nil {
			folds = append(folds, Fold{Seq: kv.LastNumber(key), Edits: f.Edits, Annotations: f.Annotations})
		}
		return len(folds) < limit
	}))
	return folds, err
}
