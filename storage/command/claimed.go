package command

import (
	"encoding/binary"
	"fmt"

	"github.com/madang-chat/madang/internal/wire"
)

// Claim identifies one connection of a device.
type Claim struct {
	Device [16]byte // hash of the device's id
	Number uint64   // rises with each connection of the device that the node knows of, and with its clock
	Since  uint64   // how many claims the log had recorded when the connection began

	// IsContested means that a node did not confirm the end of the device's older connection. The log then records the claim.
	IsContested bool
}

// Claimed is a write of an MQTT connection. It has the result of Command, or Fenced if the log has recorded the claim of
// a newer connection of the device.
//
// After version and kind follow the device, the uvarints number, since and contested, and the encoded command.
type Claimed struct {
	Claim   Claim
	Command Command `cbor:"-"`
}

const kindClaimed = 105

func (c *Claimed) valid() bool {
	return c.Command != nil && !rows[KindOf(c.Command)].alone && c.Command.valid()
}

func (c *Claimed) hasNewerField(level int) bool {
	return hasNewerField(c.Command, level)
}

// encode returns the bytes of c for the log.
func (c *Claimed) encode() []byte {
	var buf [2 + len(c.Claim.Device) + 2*binary.MaxVarintLen64 + 1]byte
	b := append(append(buf[:0], version, kindClaimed), c.Claim.Device[:]...)
	b = append(binary.AppendUvarint(binary.AppendUvarint(b, c.Claim.Number), c.Claim.Since), 0)
	if c.Claim.IsContested {
		b[len(b)-1] = 1
	}
	if c.Command == nil {
		return append([]byte(nil), b...)
	}
	return encodeAfter(b, c.Command)
}

// cutClaim decodes the claim at the start of a Claimed, and returns the encoded command.
func cutClaim(data []byte) (c Claim, cmd []byte, ok bool) {
	r := wire.Reader{Rest: data[2:]}
	copy(c.Device[:], r.Fixed(uint64(len(c.Device))))
	c.Number, c.Since, c.IsContested = r.Uvarint(), r.Uvarint(), r.Uvarint() != 0
	return c, r.Rest, !r.Bad && (len(r.Rest) < 2 || r.Rest[1] != kindClaimed)
}

// decodeClaimed is DecodeShared for a Claimed.
func decodeClaimed(data []byte, a *Append) (_ Command, err error) {
	claim, cmd, ok := cutClaim(data)
	if !ok {
		return nil, fmt.Errorf("%w (claim)", ErrDamaged)
	}
	c := &Claimed{Claim: claim}
	if len(cmd) > 0 {
		c.Command, err = DecodeShared(cmd, a)
	}
	return c, err
}

// unwrap returns the command inside a Claimed. It returns any other command unchanged.
func unwrap(c Command) Command {
	if w, ok := c.(*Claimed); ok {
		return w.Command
	}
	return c
}
