// Package wire encodes and decodes the binary formats that the log and the store share: numbers, length-prefixed
// values, and CBOR.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/fxamacker/cbor/v2"
)

// ErrNewer means that the data are intact but have a format that this build does not know.
var ErrNewer = errors.New("written by a newer madang; run that version")

// Limits for decoding stored or logged CBOR. The types of this program have at most 4 levels.
const (
	cborMaxNested   = 8
	cborMaxElements = 1 << 20
)

// The decoder accepts strings that are not valid UTF-8 and returns them unchanged. If it refused them, a command that
// is already in the log would stop every node that reads it.
var (
	decoding = mustMode(cbor.DecOptions{
		MaxNestedLevels: cborMaxNested, MaxArrayElements: cborMaxElements, MaxMapPairs: 64,
		ExtraReturnErrors: cbor.ExtraDecErrorUnknownField, IndefLength: cbor.IndefLengthForbidden, TagsMd: cbor.TagsForbidden, UTF8: cbor.UTF8DecodeInvalid,
	}.DecMode())
	encoding = mustMode(cbor.EncOptions{}.EncMode())
)

func mustMode[M any](m M, err error) M {
	if err != nil {
		panic(fmt.Sprintf("wire: cbor options: %v", err)) // the options are constants in this file
	}
	return m
}

// Marshal returns v as CBOR. It panics if the type of v cannot be encoded, which never happens for commands and
// records.
func Marshal(v any) []byte {
	b, err := encoding.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("wire: encode %T: %v", v, err))
	}
	return b
}

// Unmarshal decodes the output of Marshal. For a field that v does not have, it returns ErrNewer.
func Unmarshal(b []byte, v any) error {
	err := decoding.Unmarshal(b, v)
	if _, unknown := errors.AsType[*cbor.UnknownFieldError](err); unknown {
		return fmt.Errorf("%w (%w)", ErrNewer, err)
	}
	return err
}

// Reader decodes a value and records whether it is invalid.
type Reader struct {
	Rest  []byte // unread bytes
	Bad   bool
	Newer bool // the value is invalid because a newer build wrote it
}

// Record returns a Reader for a value that starts with its version.
func Record(b []byte, version byte) Reader {
	if len(b) == 0 || b[0] != version {
		return Reader{Bad: true, Newer: len(b) > 0 && b[0] > version}
	}
	return Reader{Rest: b[1:]}
}

// Fault returns the error for an invalid value: ErrNewer if a newer build wrote it, else damaged.
func (r *Reader) Fault(damaged error) error {
	if r.Newer {
		return ErrNewer
	}
	return damaged
}

// Uvarint reads an unsigned number.
func (r *Reader) Uvarint() uint64 {
	v, n := binary.Uvarint(r.Rest)
	if n <= 0 {
		r.Bad, r.Rest = true, nil
		return 0
	}
	r.Rest = r.Rest[n:]
	return v
}

// Varint reads a signed number.
func (r *Reader) Varint() int64 {
	v, n := binary.Varint(r.Rest)
	if n <= 0 {
		r.Bad, r.Rest = true, nil
		return 0
	}
	r.Rest = r.Rest[n:]
	return v
}

// Fixed reads n bytes. The result refers to the memory of the value.
func (r *Reader) Fixed(n uint64) []byte {
	if n > uint64(len(r.Rest)) {
		r.Bad, r.Rest = true, nil
		return nil
	}
	out := r.Rest[:n]
	r.Rest = r.Rest[n:]
	return out
}

// Sized reads a length-prefixed byte slice. The result refers to the memory of the value.
func (r *Reader) Sized() []byte { return r.Fixed(r.Uvarint()) }

// End reports whether the whole value was read and is valid.
func (r *Reader) End() bool { return !r.Bad && len(r.Rest) == 0 }

// AppendSized appends s with its length as a prefix.
func AppendSized[T ~string | ~[]byte](b []byte, s T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}
