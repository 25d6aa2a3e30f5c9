package broker

import (
	"bytes"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"
)

// FuzzProperties passes any bytes as properties of MQTT 5. Where scanProperties and the codec both accept a list, they must
// read the same number of bytes.
func FuzzProperties(f *testing.F) {
	f.Add([]byte{0})
	f.Add([]byte("\x05\x02\x00\x00\x00\x00rest"))
	f.Add([]byte("\x0e\x26\x00\x01a\x00\x01b\x26\x00\x01a\x00\x01b"))
	f.Add([]byte("\x0a\x02\x00\x00\x00\x01\x02\x00\x00\x00\x01"))
	f.Add([]byte("\x03\x0b\xff\x7f"))
	f.Add([]byte("\x04\x1f\x00\xff\xff"))
	f.Fuzz(func(t *testing.T, b []byte) {
		checkSubscribe(b, 5)
		publishProperties(b, 1)
		_, size, reason := scanProperties(b)
		if reason != 0 {
			return
		}
		for typ := range byte(packets.WillProperties + 1) {
			var p packets.Properties
			if n, err := p.Decode(typ, bytes.NewBuffer(bytes.Clone(b))); err == nil && n != size {
				t.Errorf("%x: the codec reads %d bytes as packet type %d, not %d", b, n, typ, size)
			}
		}
	})
}
