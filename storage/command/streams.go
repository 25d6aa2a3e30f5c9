package command

// StreamEnd says why a stream has ended. Its name is that of the API.
type StreamEnd string

// The ends of a stream.
const (
	StreamDone        StreamEnd = "done"
	StreamStopped     StreamEnd = "stopped"
	StreamInterrupted StreamEnd = "interrupted"
)

// The tail of an Append begins with one of these if it opens a stream, or is the writer's last edit of one.
const (
	OpenTail = `,"open":true`
	DoneTail = `,"end":"done"`
)

// EndStream ends a stream in place of its writer, who may have lost the right to write.
type EndStream struct {
	Room RoomKey   `cbor:"1,keyasint"`
	Seq  uint64    `cbor:"2,keyasint"`
	End  StreamEnd `cbor:"3,keyasint"`
	Text string    `cbor:"4,keyasint,omitempty"`
}

func (c *EndStream) valid() bool { return isRoom(c.Room) && ValidName(string(c.End)) }
