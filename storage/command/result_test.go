package command

import "testing"

// Nodes of the releases store and send the limit at the end of the text.
func TestLimitIsEncodedInTheText(t *testing.T) {
	for encoded, want := range map[string]Result{
		"\x01\x09\x00\x00\x00\x00\x00too many (limits.contacts)":   {Outcome: Limit, Detail: "too many", Limit: "limits.contacts"},
		"\x01\x09\x00\x00\x00\x00\x00a (b.c) d (rooms.members)":    {Outcome: Limit, Detail: "a (b.c) d", Limit: "rooms.members"},
		"\x01\x09\x00\x00\x00\x00\x00too many (at most 5)":         {Outcome: Limit, Detail: "too many (at most 5)"},
		"\x01\x08\x00\x00\x00\x00\x00no such key (limits.message)": {Outcome: Conflict, Detail: "no such key (limits.message)"},
	} {
		if got := want.Encode(); string(got) != encoded {
			t.Errorf("%+v is encoded as %q, want %q", want, got, encoded)
		}
		if got, err := DecodeResult([]byte(encoded)); got != want || err != nil {
			t.Errorf("%q is decoded as %+v, %v; want %+v", encoded, got, err, want)
		}
	}
}
