package storage

import (
	"encoding/binary"
	"encoding/json"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// From level 3 on, every message with the member "thread" is in two indexes: by that thread, and by its own seq. It is
// an answer if the thread names an earlier message that is stored, and that is not in these indexes itself. A thread with
// answers has a record that counts them, and a key in the room's list of threads.

// Kinds of keys with prefixThread. They follow that prefix.
const (
	threadKindIndex  = 'a'
	threadKindBySeq  = 's'
	threadKindCounts = 't'
	threadKindList   = 'n'
)

// indexedMessage is a message in the index of a thread. Deleted and replaced messages leave that index.
type indexedMessage struct {
	User   string `cbor:"1,keyasint"`
	Expiry int64  `cbor:"2,keyasint,omitempty"`
}

// messageThread is the thread that a message names. The record outlives a deletion, since the stub names no thread.
type messageThread struct {
	Thread    uint64 `cbor:"1,keyasint"`
	IsOutside bool   `cbor:"2,keyasint,omitempty"` // it is an answer that the timeline leaves out
}

// threadCounts is the record of a thread with answers.
type threadCounts struct {
	Answers  uint64 `cbor:"1,keyasint"`
	Last     uint64 `cbor:"2,keyasint"`           // seq of the newest answer
	Expiring uint64 `cbor:"3,keyasint,omitempty"` // answers with a ttl
}

// threadKey returns a key of a kind, or the beginning of one.
func threadKey(kind byte, k RoomKey, numbers ...uint64) []byte {
	b := key(prefixThread, string(kind)+k.NS, k.Room)
	for _, n := range numbers {
		b = kv.AppendNumber(b, n)
	}
	return b
}

// threadIndexKey inverts the seq, so that the newest message comes first.
func threadIndexKey(k RoomKey, thread, seq uint64) []byte {
	return threadKey(threadKindIndex, k, thread, ^seq)
}

// threadListKey inverts the seq of the newest answer, so that its thread comes first.
func threadListKey(k RoomKey, last, thread uint64) []byte {
	return threadKey(threadKindList, k, ^last, thread)
}

// thread returns the thread that an entry names; 0 = none.
func (e *Entry) thread() uint64 {
	value := text.Member(e.JSON, "thread")
	if value == nil {
		return 0 // the error of ParseUint would allocate
	}
	seq, err := strconv.ParseUint(string(value), 10, 64)
	if err != nil {
		return 0
	}
	return seq
}

// isInRoom reports whether the writer of an answer wants it in the timeline too.
func (e *Entry) isInRoom() bool {
	var meta map[string]json.RawMessage
	value := text.Member(e.JSON, "meta")
	return value != nil && json.Unmarshal(value, &meta) == nil && string(meta["in_room"]) == "true"
}

// addToThread indexes a new message that names a thread, and counts it if it is an answer.
func (t *tx) addToThread(d *draft, e *Entry) {
	if !t.has(since.Threads) {
		return
	}
	thread := e.thread()
	if thread == 0 || !d.key.IsRoom() {
		return
	}
	if !d.settings.HasThreads {
		d.changeSettings().HasThreads = true
	}
	var was threadCounts
	isAnswer := t.getRecord(threadKey(threadKindCounts, d.key, thread), &was) ||
		(thread < e.Seq && t.mayBeginThread(d, thread))
	t.set(threadKey(threadKindBySeq, d.key, e.Seq), encodeRecord(messageThread{Thread: thread, IsOutside: isAnswer && !e.isInRoom()}))
	if e.Erased > 0 { // an imported stub
		return
	}
	t.set(threadIndexKey(d.key, thread, e.Seq), encodeRecord(indexedMessage{User: e.User, Expiry: e.Expiry}))
	if isAnswer {
		t.storeThread(d.key, thread, was, threadCounts{Answers: was.Answers + 1, Last: e.Seq, Expiring: was.Expiring + countIf(e.Expiry != 0)})
	}
}

// mayBeginThread reports whether an entry can have answers. A stub can, so that a deletion does not end its thread.
func (t *tx) mayBeginThread(d *draft, seq uint64) bool {
	first, _ := t.referencedMessage(d, seq)
	return first != nil && t.get(threadKey(threadKindBySeq, d.key, seq)) == nil
}

// storeThread replaces the counts of a thread and its key in the list. A thread without answers has neither.
func (t *tx) storeThread(k RoomKey, thread uint64, was, now threadCounts) {
	if was.Answers > 0 {
		t.del(threadListKey(k, was.Last, thread))
	}
	if now.Answers == 0 {
		t.del(threadKey(threadKindCounts, k, thread))
		return
	}
	t.set(threadKey(threadKindCounts, k, thread), encodeRecord(now))
	t.set(threadListKey(k, now.Last, thread), []byte{recordVersion})
}

// indexingThread returns the thread whose index has a message, or 0.
func (t *tx) indexingThread(d *draft, seq uint64) uint64 {
	var of messageThread
	if !d.settings.HasThreads || !t.getRecord(threadKey(threadKindBySeq, d.key, seq), &of) ||
		t.get(threadIndexKey(d.key, of.Thread, seq)) == nil {
		return 0
	}
	return of.Thread
}

// removeFromThread takes a deleted, expired or replaced message from its thread. Repeating it changes nothing.
func (t *tx) removeFromThread(d *draft, e *Entry) {
	thread := t.indexingThread(d, e.Seq)
	if thread == 0 {
		return
	}
	t.del(threadIndexKey(d.key, thread, e.Seq))
	var was threadCounts
	if e.Seq <= thread || !t.getRecord(threadKey(threadKindCounts, d.key, thread), &was) {
		return // it is no answer, or retention has removed the first message
	}
	now := threadCounts{Answers: was.Answers - 1, Last: was.Last, Expiring: was.Expiring - countIf(e.Expiry != 0)}
	if e.Seq == was.Last {
		for _, newest := range t.firstNames(threadKey(threadKindIndex, d.key, thread), 1) {
			now.Last = ^binary.BigEndian.Uint64([]byte(newest))
		}
	}
	t.storeThread(d.key, thread, was, now)
}

// removeNameFromThread removes the writer of a message from the index of its thread.
func (t *tx) removeNameFromThread(d *draft, e *Entry) {
	if thread := t.indexingThread(d, e.Seq); thread != 0 {
		t.set(threadIndexKey(d.key, thread, e.Seq), encodeRecord(indexedMessage{User: DeletedUser, Expiry: e.Expiry}))
	}
}

// trimThreads deletes the records of the entries up to a seq. Later answers to these entries stay in their index.
func (t *tx) trimThreads(d *draft, upto uint64) {
	if !d.settings.HasThreads {
		return
	}
	each := func(kind byte, f func(k []byte, seq uint64)) {
		t.eachKey(threadKey(kind, d.key, d.head.First), threadKey(kind, d.key, upto+1), func(k, _ []byte) { f(k, kv.LastNumber(k)) })
	}
	each(threadKindBySeq, func(k []byte, seq uint64) {
		if thread := t.indexingThread(d, seq); thread != 0 {
			t.del(threadIndexKey(d.key, thread, seq))
		}
		t.del(k)
	})
	each(threadKindCounts, func(k []byte, thread uint64) {
		var was threadCounts
		t.getRecord(k, &was)
		t.storeThread(d.key, thread, was, threadCounts{})
	})
}

// deletesThreads returns the duty that deletes the keys of a kind with their room.
func deletesThreads(kind byte) duty {
	return duty{run: func(t *tx, x *deleteTarget) {
		if x.room.settings.HasThreads {
			from := threadKey(kind, x.room.key)
			t.delRange(from, kv.End(from))
		}
	}}
}

// threadRecords are the rows of threads in the table of records.
func threadRecords() []recordKind {
	answersStay := duty{by: "removeFromThread", reason: "the answers to a message stay its thread"}
	return []recordKind{
		{ // j 'a' ns 00 room 00 thread ^seq: writer and expiry of a message that names the thread
			prefix: string(prefixThread) + string(threadKindIndex), owner: ofRoom, cbor: []any{indexedMessage{}},
			check: (*verifier).indexedMessage, isNumbered: true,
			deleteRoom: deletesThreads(threadKindIndex), exportRoom: isDerived,
			deleteUser: duty{by: "removeNameFromThread"}, exportUser: isDerived,
			endMessage: duty{run: func(t *tx, x *deleteTarget) { t.removeFromThread(x.room, x.message) }, reason: answersStay.reason},
		},
		{ // j 's' ns 00 room 00 seq: the thread that the message names
			prefix: string(prefixThread) + string(threadKindBySeq), owner: ofRoom, cbor: []any{messageThread{}},
			check: (*verifier).messageThread, isNumbered: true,
			deleteRoom: deletesThreads(threadKindBySeq), exportRoom: isDerived,
			endMessage: duty{reason: "the stub of an answer stays outside the timeline"},
		},
		{ // j 't' ns 00 room 00 thread: number of answers, and the newest one
			prefix: string(prefixThread) + string(threadKindCounts), owner: ofRoom, cbor: []any{threadCounts{}},
			check: (*verifier).threadCounts, isNumbered: true,
			deleteRoom: deletesThreads(threadKindCounts), exportRoom: isDerived, endMessage: answersStay,
		},
		{ // j 'n' ns 00 room 00 ^seq thread: a thread by its newest answer
			prefix: string(prefixThread) + string(threadKindList), owner: ofRoom, check: (*verifier).listedThread, isNumbered: true,
			deleteRoom: deletesThreads(threadKindList), exportRoom: isDerived, endMessage: answersStay,
		},
		{ // l ns 00 user 00 room: read marks of a member in threads (thread_marks.go)
			prefix: string(prefixThreadMarks), owner: ofUser, cbor: []any{ThreadMarks{}}, check: (*verifier).threadMarks,
			deleteUser: duty{by: "deleteThreadMarks"}, exportUser: duty{line: "thread_mark"},
			deleteRoom: duty{by: "deleteThreadMarks"}, exportRoom: duty{line: "thread_mark"},
		},
	}
}
