package presence

import (
	"encoding/binary"
	"errors"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage"
)

// A page is one message from a node to another, of about maxPage bytes. Its format:
//
//	version, node, boot, number, flags, then any number of
//	1 ns user devices active                                   0 devices: the user has none on this node any more
//	2 ns room connections users online named [names]           0 connections: the room has none on this node any more
//	names:   number of names, then user and devices of each
//	devices: number of hashes, each hash in 8 bytes, number of further devices
//
// Numbers are uvarints. A string follows its length.

const (
	pageVersion  = 1
	maxPage      = 24 << 10 // one more item may exceed it; a frame of the peer link has room for that
	tagUser      = 1
	tagRoom      = 2
	flagBegin    = 1 // the first page of a snapshot
	flagEnd      = 2 // the last page of a snapshot: rooms and users that it did not contain are deleted
	maxPageNames = 4 * maxNames
)

var errMalformed = errors.New("malformed page of presence")

func appendDevices(b []byte, d deviceSet) []byte {
	b = binary.AppendUvarint(b, uint64(len(d.hashes)))
	for _, h := range d.hashes {
		b = binary.BigEndian.AppendUint64(b, h)
	}
	return binary.AppendUvarint(b, d.more)
}

func appendUser(b []byte, k User, e userPart) []byte {
	b = wire.AppendSized(wire.AppendSized(append(b, tagUser), k.NS), k.User)
	return binary.AppendUvarint(appendDevices(b, e.devices), uint64(max(e.active, 0)))
}

func appendRoom(b []byte, k storage.RoomKey, e *roomPart) []byte {
	b = wire.AppendSized(wire.AppendSized(append(b, tagRoom), k.NS), k.Room)
	for _, n := range [...]uint64{e.connections, e.users, e.online} {
		b = binary.AppendUvarint(b, n)
	}
	if !e.hasNames {
		return append(b, 0)
	}
	b = binary.AppendUvarint(append(b, 1), uint64(len(e.names)))
	for _, n := range e.names {
		b = appendDevices(wire.AppendSized(b, n.user), n.devices)
	}
	return b
}

// header is the part of a page before its items.
type header struct {
	node  string
	boot  uint64
	page  uint64
	flags byte
}

func (h *header) appendTo(b []byte) []byte {
	b = wire.AppendSized(append(b, pageVersion), h.node)
	return append(binary.AppendUvarint(binary.AppendUvarint(b, h.boot), h.page), h.flags)
}

// pageReader decodes a page. Bad is set once anything in it is malformed.
type pageReader struct{ wire.Reader }

func (r *pageReader) byte() byte {
	if b := r.Fixed(1); len(b) == 1 {
		return b[0]
	}
	return 0
}

func (r *pageReader) text() string { return string(r.Sized()) }

func (r *pageReader) devices() (d deviceSet) {
	n := r.Uvarint()
	if n > maxHashes {
		r.Rest, r.Bad = nil, true
		return d
	}
	for range n {
		if b := r.Fixed(8); len(b) == 8 {
			d.hashes = append(d.hashes, binary.BigEndian.Uint64(b))
		}
	}
	d.more = min(r.Uvarint(), 1<<32)
	return d
}

func (r *pageReader) header() (h header, err error) {
	if r.byte() != pageVersion {
		return h, errMalformed // from a node with a newer version of pages
	}
	h = header{node: r.text(), boot: r.Uvarint(), page: r.Uvarint(), flags: r.byte()}
	if r.Bad {
		return h, errMalformed
	}
	return h, nil
}

// pageItem is one item of a page: a user or a room.
type pageItem struct {
	user     User
	userPart userPart
	room     storage.RoomKey // not empty: the item is about this room
	roomPart roomPart
}

// next decodes the next item; ok is false at the end.
func (r *pageReader) next() (it pageItem, ok bool, err error) {
	if len(r.Rest) == 0 && !r.Bad {
		return it, false, nil
	}
	switch r.byte() {
	case tagUser:
		it.user = User{NS: r.text(), User: r.text()}
		it.userPart = userPart{devices: r.devices(), active: int64(min(r.Uvarint(), 1<<62))}
	case tagRoom:
		it.room = storage.RoomKey{NS: r.text(), Room: r.text()}
		it.roomPart = roomPart{connections: r.Uvarint(), users: r.Uvarint(), online: r.Uvarint(), hasNames: r.byte() == 1}
		if it.roomPart.hasNames {
			n := r.Uvarint()
			if n > maxPageNames {
				return it, false, errMalformed
			}
			for range n {
				it.roomPart.names = append(it.roomPart.names, namedUser{r.text(), r.devices()})
			}
		}
		if it.room.Room == "" {
			r.Bad = true
		}
	default:
		r.Bad = true
	}
	if r.Bad {
		return it, false, errMalformed
	}
	return it, true, nil
}
