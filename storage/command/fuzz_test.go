package command

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// stable checks that a decoded value stays the same after encoding and decoding it again.
func stable[T any](t *testing.T, v T, again func(T) (T, error)) {
	t.Helper()
	got, err := again(v)
	if err != nil {
		t.Fatalf("own form of %+v refused: %v", v, err)
	}
	if d := cmp.Diff(v, got, cmpopts.EquateEmpty(), cmpopts.EquateComparable(Result{})); d != "" {
		t.Fatalf("changed (-first +second):\n%s", d)
	}
}

func FuzzCommand(f *testing.F) {
	room, phone := RoomKey{NS: "chat", Room: "r"}, SessionID{NS: "chat", User: "ann", Client: "phone"}
	text := &Append{
		Room: room, From: Actor{User: "ann", Name: "Ann"}, Device: "phone", Type: "text", Tail: []byte(`,"text":"hi"`), CID: "c1",
		Hash: [16]byte{1}, Epoch: 3, Dup: true, PacketID: 7, AutoCreate: Public,
	}
	for _, c := range []Command{
		&Claimed{Claim: Claim{Number: 1, IsContested: true}, Command: text},
		text, &RoomCreate{Room: room, Kind: Public},
		&Take{Session: phone, Node: "a", Boot: 1, Will: text},
		&Release{Session: phone, Epoch: 1, Unacknowledged: []Unacknowledged{{PacketID: 1}}, Expiry: new(uint32(3))},
		&Subscribe{Session: phone, Add: []Subscription{{Filter: "f", QoS: 1}}, Positions: []RoomSeq{{"r", 1}}},
		&SavePositions{Node: "a", Boot: 1, Pos: 1, Lags: []LagOf{{phone, 1, "r", 2}}}, &NodeLost{Node: "a"}, &Secret{Name: "k"},
		&Append{Room: BroadcastLog("chat"), Type: "text", Mentions: []string{"ann", "bob"}, AutoCreate: Broadcast},
		&Contact{NS: "chat", User: "ann", Name: "A", Other: "bob", On: true, Max: 5}, &Block{NS: "chat", User: "ann", Other: "bob", On: true},
		&InboxRead{NS: "chat", User: "ann", Seq: 3},
		&FeedHooks{Names: []string{"h"}}, &SaveHookPositions{Positions: []HookPosition{{Name: "h", Pos: 1}}}, &FeedDead{Hook: "h", ID: 1}, &FeedRetry{Hook: "h", IDs: []uint64{1}},
	} {
		f.Add(Encode(c))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := Decode(data)
		if err != nil {
			return
		}
		stable(t, c, func(c Command) (Command, error) { return Decode(Encode(c)) })
		Valid(c)
	})
}

func FuzzResult(f *testing.F) {
	f.Add((&Result{Outcome: CIDConflict, Created: true, Seq: 1, TS: 2, number: 3, Outbox: 4, Detail: "why"}).Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := DecodeResult(data)
		if err != nil {
			return
		}
		_ = r.Outcome.String()
		stable(t, r, func(r Result) (Result, error) { return DecodeResult(r.Encode()) })
	})
}
