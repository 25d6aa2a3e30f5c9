package command

import (
	"errors"
	"testing"

	"github.com/madang-chat/madang/internal/wire"
)

func TestNewerFormsAreNotCalledDamaged(t *testing.T) {
	for name, tc := range map[string]struct {
		data  []byte
		newer bool
	}{
		"version":      {[]byte{2, 5, 0xa0}, true},
		"kind":         {[]byte{1, 254, 0xa0}, true},
		"field":        {[]byte{1, 7, 0xa1, 0x18, 99, 1}, true}, // FollowUp with a key 99
		"append flags": {append([]byte{1, 1, appendMore}, make([]byte, 7+5)...), false},
		"cut":          {[]byte{1, 7, 0xa1}, false},
		"empty":        {nil, false},
		"zeros":        {make([]byte, 9), false},
	} {
		_, err := Decode(tc.data)
		if errors.Is(err, wire.ErrNewer) != tc.newer || errors.Is(err, ErrDamaged) == tc.newer {
			t.Errorf("%s: %v", name, err)
		}
	}
	more := append([]byte{1, 1, appendMore}, make([]byte, 7+5)...)
	if _, err := Decode(append(more, 4)); !errors.Is(err, wire.ErrNewer) {
		t.Errorf("unknown flags of an Append: %v", err)
	}
	if _, err := DecodeResult([]byte{2, 0, 0, 0, 0, 0, 0}); !errors.Is(err, wire.ErrNewer) {
		t.Errorf("result: %v", err)
	}
}
