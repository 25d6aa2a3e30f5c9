package transfer

import (
	"encoding/json"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func FuzzHistoryLine(f *testing.F) {
	f.Add([]byte(`{"madang":"history","version":1,"source":"a","room":{"kind":"public"}}`))
	f.Add([]byte(`{"message":{"id":"7","ts":1,"user":"ann","text":"a\"\u0000","reactions":[{"emoji":"x","users":["bob"]}]}}`))
	f.Add([]byte(`{"message":{"id":7,"ts":1,"user":"ann","type":"order","data":{"n": 1}}}`))
	f.Add([]byte(`{"message":{"id":7,"ts":1,"user":"ann","in_room":true,"meta": { "uuid": "a" } }}`))
	f.Add([]byte(`{"message":{"id":7,"ts":1,"user":"ann","meta":{ }}}`))
	f.Add([]byte(`{"message":{"id":7,"ts":1,"user":"ann","meta":null}}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		head, room, err := parseHistoryHead(line, command.GuestNone)
		if err == nil && (head.Source == "" || room == nil) {
			t.Errorf("the head has the source %q and the room %v", head.Source, room)
		}
		l, err := parseHistoryLine(line)
		if m := l.Message; err == nil && m != nil && (!json.Valid(m.Data) || !json.Valid(m.Meta)) {
			t.Errorf("the data is %s, and meta is %s", m.Data, m.Meta)
		}
	})
}
