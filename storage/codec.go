package storage

import (
	"errors"
	"fmt"

	"github.com/madang-chat/madang/internal/wire"
)

const recordVersion = 1

// encodeRecord returns the stored form of a record: version, CBOR.
func encodeRecord(v any) []byte {
	body := wire.Marshal(v)
	return append(append(make([]byte, 0, 1+len(body)), recordVersion), body...)
}

// decodeRecord decodes the output of encodeRecord. Its error is ErrEntry or ErrFormat.
func decodeRecord(b []byte, v any) error {
	r := readRecord(b, recordVersion)
	if r.Bad {
		return r.Fault(ErrEntry)
	}
	err := wire.Unmarshal(r.Rest, v)
	if err == nil || errors.Is(err, ErrFormat) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrEntry, err)
}

// readRecord returns a reader for a value that must begin with version.
func readRecord(b []byte, version byte) wire.Reader { return wire.Record(b, version) }
