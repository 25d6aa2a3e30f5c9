package frame

import (
	"slices"
	"testing"
)

func TestSummaries(t *testing.T) {
	packets := "\x32\x0c\x00\x01t\x00\x07\x00secret" + "\x82\x0b\x00\x08\x00\x00\x01a\x01\x00\x01b\x00" + "\x90\x05\x00\x08\x00\x01\x87" +
		"\x40\x03\x00\x07\x97" + "\x30\x7f\x00"
	want := []Summary{
		{Type: "PUBLISH", Topic: "t", Bytes: 14, ID: 7, QoS: 1},
		{Type: "SUBSCRIBE", Topic: "a b", Bytes: 13, ID: 8, QoS: 1},
		{Type: "SUBACK", Bytes: 7, ID: 8, Code: 0x87},
		{Type: "PUBACK", Bytes: 5, ID: 7, Code: 0x97},
	}
	if got := slices.Collect(Summaries(V5, []byte(packets))); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func FuzzSummaries(f *testing.F) {
	f.Add(byte(V5), []byte("\x82\x0b\x00\x08\x00\x00\x01a\x01\x00\x01b\x00\x30\x02\xff\xff\xa2\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, version byte, packets []byte) {
		for s := range Summaries(version, packets) {
			if len(s.Topic) > maxSummaryTopic || s.Bytes > len(packets) {
				t.Fatalf("%+v", s)
			}
		}
	})
}
