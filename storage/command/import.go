package command

// Import adds lines of an export to a room. The first line creates the room, and the entries keep their numbers. From level 4
// on the name may be that of a deleted room, whose last seq is then added to all numbers. Until the last line the room is
// private, and it gets its members only after all entries.
//
// Lines are counted, and each has the hash of the file up to it. An interrupted import can therefore resume, and a
// repeated one changes nothing. Result.Count has the lines imported so far, whatever the outcome. If a line is
// refused, the lines before it in the same command stay imported.
type Import struct {
	Room  RoomKey      `cbor:"1,keyasint"`
	By    Actor        `cbor:"2,keyasint"`
	File  [16]byte     `cbor:"3,keyasint"` // hash of its first line
	From  uint64       `cbor:"4,keyasint"` // number of the first line in the file, from 1
	Lines []ImportLine `cbor:"5,keyasint"`

	// ExportedAt is the time whose users the names in the file mean; 0 = those of today. From level 5 on.
	ExportedAt int64 `cbor:"6,keyasint,omitempty"`
}

// Apply checks the lines one by one.
func (c *Import) valid() bool { return validRoom(c.Room) && ValidName(c.By.User) }

// ImportLine is one line of an export. Exactly one field is set besides Upto and FileLines.
type ImportLine struct {
	Upto     [16]byte        `cbor:"1,keyasint"` // hash of the file up to and including this line
	Room     *ImportRoom     `cbor:"2,keyasint,omitempty"`
	Entry    *ImportEntry    `cbor:"3,keyasint,omitempty"`
	State    *ImportState    `cbor:"4,keyasint,omitempty"`
	Member   *ImportMember   `cbor:"5,keyasint,omitempty"`
	Mark     *ImportMark     `cbor:"6,keyasint,omitempty"`
	Reaction *ImportReaction `cbor:"7,keyasint,omitempty"`
	End      bool            `cbor:"8,keyasint,omitempty"`

	ThreadMark *ImportThreadMark `cbor:"85,keyasint,omitempty"` // from level 3 on
	Annotation *ImportAnnotation `cbor:"86,keyasint,omitempty"` // from level 9 on

	// FileLines is the number of lines with files and their bytes before this one. They count only together with it, so
	// that an import never resumes between a file and its message. From level 3 on.
	FileLines uint32 `cbor:"140,keyasint,omitempty"`
}

// ImportRoom is the first line: the settings that the room gets at the end of the import.
type ImportRoom struct {
	Kind    RoomKind    `cbor:"1,keyasint"`
	Name    string      `cbor:"2,keyasint,omitempty"`
	Guest   GuestAccess `cbor:"3,keyasint,omitempty"`
	Frozen  bool        `cbor:"4,keyasint,omitempty"`
	Slow    int64       `cbor:"5,keyasint,omitempty"`
	Pinned  []uint64    `cbor:"6,keyasint,omitempty"`
	StateBy StateBy     `cbor:"7,keyasint,omitempty"`
	StateMS int64       `cbor:"8,keyasint,omitempty"`
	LiveMS  int64       `cbor:"9,keyasint,omitempty"`
	Made    int64       `cbor:"10,keyasint,omitempty"` // ms; 0 = now
	Owner   string      `cbor:"11,keyasint,omitempty"`

	Notify Notify `cbor:"90,keyasint,omitempty"` // from level 3 on

	BeforeSend BeforeSend  `cbor:"12,keyasint,omitempty"`
	Attributes []Attribute `cbor:"13,keyasint,omitempty"` // from level 2 on

	HistoryFrom uint64 `cbor:"95,keyasint,omitempty"` // members from this seq on read nothing from before their joining; from level 3 on

	IsManaged bool `cbor:"105,keyasint,omitempty"` // from level 5 on

	// These fields exist from level 6 on.
	MaxLength uint32 `cbor:"110,keyasint,omitempty"`
	NoFiles   bool   `cbor:"111,keyasint,omitempty"`

	// These fields exist from level 7 on.
	MinLevel  int64 `cbor:"115,keyasint,omitempty"`
	NoRepeats bool  `cbor:"116,keyasint,omitempty"`

	BeforeSendByAdmin bool `cbor:"71,keyasint,omitempty"` // from level 8 on

	HeldAt int64 `cbor:"120,keyasint,omitempty"` // ms; the room is on hold from the first line on; from level 8 on

	// These fields exist from level 9 on.
	IsQuiet    bool       `cbor:"122,keyasint,omitempty"`
	Parent     string     `cbor:"123,keyasint,omitempty"` // gives the room its members at the end of the import
	MentionAll MentionAll `cbor:"125,keyasint,omitempty"`
}

// ImportEntry is an entry with its original numbers. With Seq 0 it gets the next number, with N 0 the current count of
// messages.
type ImportEntry struct {
	Seq      uint64 `cbor:"1,keyasint,omitempty"`
	N        uint64 `cbor:"2,keyasint,omitempty"`
	TS       int64  `cbor:"3,keyasint"`
	Type     string `cbor:"4,keyasint"`
	From     Actor  `cbor:"5,keyasint,omitempty"`
	Role     Role   `cbor:"6,keyasint,omitempty"`
	Device   string `cbor:"7,keyasint,omitempty"`
	Tail     []byte `cbor:"8,keyasint"` // JSON members that follow "from", each with a leading comma
	TTL      int64  `cbor:"9,keyasint,omitempty"`
	Collapse string `cbor:"10,keyasint,omitempty"`
	Target   uint64 `cbor:"11,keyasint,omitempty"`
	ReplyTo  uint64 `cbor:"12,keyasint,omitempty"`
	Emoji    string `cbor:"13,keyasint,omitempty"`
	Off      bool   `cbor:"14,keyasint,omitempty"`
	Erased   bool   `cbor:"15,keyasint,omitempty"`

	Files []string `cbor:"140,keyasint,omitempty"` // ids of files that AddFile has imported; from level 3 on

	Avatar string `cbor:"110,keyasint,omitempty"` // The picture of the sender exists from level 6 on.
}

// ImportState is the value of a state key.
type ImportState struct {
	Key  string `cbor:"1,keyasint"`
	Ver  uint64 `cbor:"2,keyasint"`
	Tail []byte `cbor:"3,keyasint"` // JSON members of the value that follow "room"
}

// ImportMember is a user of the room: a member, or a user who is muted or banned.
type ImportMember struct {
	User   string `cbor:"1,keyasint"`
	Member Member `cbor:"2,keyasint"`
}

// ImportMark is the read position of a member.
type ImportMark struct {
	User      string `cbor:"1,keyasint"`
	Read      uint64 `cbor:"2,keyasint"`
	Delivered uint64 `cbor:"3,keyasint,omitempty"`
}

// ImportReaction is a reaction to a message. Reactions of large rooms have no entry of their own.
type ImportReaction struct {
	Seq   uint64 `cbor:"1,keyasint"`
	User  string `cbor:"2,keyasint"`
	Emoji string `cbor:"3,keyasint"`
}

// ImportAnnotation has the annotations of a message.
type ImportAnnotation struct {
	Seq  uint64 `cbor:"1,keyasint"`
	Data []byte `cbor:"2,keyasint"`
}

// RepairImports gives the next page of records that were imported before level 8 the node's form of JSON. After the
// last page it changes nothing.
type RepairImports struct{}

func (c *RepairImports) valid() bool { return true }
