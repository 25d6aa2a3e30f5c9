package command

// ReportReasons are the reasons for which users report a message.
var ReportReasons = []string{"spam", "abuse", "sexual", "violence", "other"}

// ReportActions are the decisions with which moderators resolve the reports of a message.
var ReportActions = []string{"dismiss", "delete", "mute", "ban"}

// Report reports a message to the moderators of its room. A second report of the same user changes nothing.
type Report struct {
	Room     RoomKey `cbor:"1,keyasint"`
	By       Actor   `cbor:"2,keyasint"`
	ReadsAll bool    `cbor:"3,keyasint,omitempty"` // the reporter reads rooms without being a member
	Seq      uint64  `cbor:"4,keyasint"`
	Reason   string  `cbor:"5,keyasint"` // one of ReportReasons
	Text     string  `cbor:"6,keyasint,omitempty"`

	// Copy is the message as the reporter's node showed it, so an edit on its way to the log does not change the report.
	Copy []byte `cbor:"7,keyasint"`
	Edit uint64 `cbor:"8,keyasint,omitempty"` // seq of the newest edit in Copy; 0 = none

	PerDay int `cbor:"9,keyasint,omitempty"` // limit of the reporter's reports; 0 = no limit
}

func (c *Report) valid() bool { return isRoom(c.Room) && validPerson(c.By.User) }

// Actor returns the reporter.
func (c *Report) Actor() UserKey { return c.By.in(c.Room) }

// ResolveReport records a moderator's decision about the reports of a message. Other commands carry it out.
type ResolveReport struct {
	Room   RoomKey `cbor:"1,keyasint"`
	By     Actor   `cbor:"2,keyasint"`
	Seq    uint64  `cbor:"3,keyasint"`
	Action string  `cbor:"4,keyasint"` // one of ReportActions
	Note   string  `cbor:"5,keyasint,omitempty"`
}

func (c *ResolveReport) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }

// Actor returns the moderator.
func (c *ResolveReport) Actor() UserKey { return c.By.in(c.Room) }

// DropReports removes the reports of messages whose newest report is older than MaxAge (ms). Apply checks the age again.
type DropReports struct {
	Room   RoomKey  `cbor:"1,keyasint"`
	Seqs   []uint64 `cbor:"2,keyasint"`
	MaxAge int64    `cbor:"3,keyasint"`
}

func (c *DropReports) valid() bool { return isRoom(c.Room) }
