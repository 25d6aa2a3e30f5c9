package command

import (
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
)

// Limits of files.
const (
	MaxFiles        = 10   // of one message
	MaxFileName     = 1024 // bytes
	MaxDroppedFiles = 256  // of one DropFiles

	fileIDLength = 26
	maxFileField = 255     // bytes of a media type or a blurhash
	maxFileSize  = 1 << 50 // keeps the sums of sizes in an int64
)

// NewFileID returns a random id with at least 128 bits.
func NewFileID() string { return strings.ToLower(rand.Text()[:fileIDLength]) }

// ValidFileID reports whether id has the form of a file's id: 26 characters of lower-case base32.
func ValidFileID(id string) bool {
	return len(id) == fileIDLength && !strings.ContainsFunc(id, func(c rune) bool { return (c < 'a' || c > 'z') && (c < '2' || c > '7') })
}

// FileKey identifies a file. The avatar of a user has the room of their inbox.
type FileKey struct {
	Room RoomKey `cbor:"1,keyasint"`
	ID   string  `cbor:"2,keyasint"`
}

func (k FileKey) isValid() bool { return validRoom(k.Room) && ValidFileID(k.ID) }

// Content describes the bytes of a file or of its thumbnail.
type Content struct {
	Type   string   `cbor:"1,keyasint"`
	Size   int64    `cbor:"2,keyasint"`
	SHA256 [32]byte `cbor:"3,keyasint"`
}

func (c *Content) isValid() bool {
	return len(c.Type) <= maxFileField && ValidName(c.Type) && c.Size >= 0 && c.Size < maxFileSize
}

// FileInfo is what readers learn about a file.
type FileInfo struct {
	ID       string `cbor:"1,keyasint"`
	Name     string `cbor:"2,keyasint,omitempty"`
	Content  `cbor:"3,keyasint"`
	Width    int      `cbor:"4,keyasint,omitempty"`
	Height   int      `cbor:"5,keyasint,omitempty"`
	Duration float64  `cbor:"6,keyasint,omitempty"` // seconds
	Blurhash string   `cbor:"7,keyasint,omitempty"`
	Thumb    *Content `cbor:"8,keyasint,omitempty"`
}

// Valid reports whether a file can be stored and written as JSON.
func (f *FileInfo) Valid() bool {
	return ValidFileID(f.ID) && len(f.Name) <= MaxFileName && len(f.Blurhash) <= maxFileField && f.isValid() &&
		(f.Thumb == nil || f.Thumb.isValid()) && f.Width >= 0 && f.Height >= 0 && f.Duration >= 0 && f.Duration < Forever
}

// AppendJSON appends the object that an upload returns and that messages list. Entries store it, so a change needs a level.
func (f *FileInfo) AppendJSON(b []byte) []byte {
	b = AppendString(append(b, `{"id":`...), f.ID)
	b = AppendString(append(b, `,"name":`...), f.Name)
	b = AppendString(append(b, `,"type":`...), f.Type)
	b = strconv.AppendInt(append(b, `,"size":`...), f.Size, 10)
	b = append(hex.AppendEncode(append(b, `,"sha256":"`...), f.SHA256[:]), '"')
	if f.Width > 0 {
		b = strconv.AppendInt(append(b, `,"width":`...), int64(f.Width), 10)
	}
	if f.Height > 0 {
		b = strconv.AppendInt(append(b, `,"height":`...), int64(f.Height), 10)
	}
	if f.Duration > 0 {
		b = strconv.AppendFloat(append(b, `,"duration":`...), f.Duration, 'f', -1, 64)
	}
	if f.Blurhash != "" {
		b = AppendString(append(b, `,"blurhash":`...), f.Blurhash)
	}
	if f.Thumb != nil {
		b = append(b, `,"thumb":true`...)
	}
	return append(b, '}')
}

// AddFile records an upload. The sender needs the right to write a message, but no room is created. The file is due after 24
// hours, unless a message or SetAvatar attaches it. Result.TS is the log time.
type AddFile struct {
	Room     RoomKey  `cbor:"1,keyasint"`
	From     Actor    `cbor:"2,keyasint"`
	File     FileInfo `cbor:"3,keyasint"`
	InBucket bool     `cbor:"4,keyasint,omitempty"`
	Quota    int64    `cbor:"5,keyasint,omitempty"` // limit of bytes of one user, 0 = no limit

	AutoCreate RoomKind `cbor:"6,keyasint,omitempty"` // as in the Append that would create the room
	ByService  bool     `cbor:"7,keyasint,omitempty"` // as in that Append

	// Avatar means that the file is for SetAvatar. The sender then needs the right to change the user or the room.
	Avatar bool `cbor:"8,keyasint,omitempty"`
	// Imported means that an admin adds the file for an Import. The command can be repeated until the file is attached.
	Imported bool `cbor:"9,keyasint,omitempty"`
}

func (c *AddFile) valid() bool {
	return (isRoom(c.Room) || c.Avatar && hasAvatar(c.Room)) && ValidName(c.From.User) && c.File.Valid()
}

// Actor returns the user who uploads.
func (c *AddFile) Actor() UserKey { return c.From.in(c.Room) }

// hasAvatar reports whether k is a room, or the inbox of a user.
func hasAvatar(k RoomKey) bool {
	user, isInbox := k.InboxUser()
	return isRoom(k) || isInbox && validUser(UserKey{NS: k.NS, User: user})
}

// SetAvatar attaches a file, and sets the attribute avatar of a user or picture of a room to its address. The previous file is
// due. An empty ID removes the attribute.
type SetAvatar struct {
	Room    RoomKey `cbor:"1,keyasint"` // the inbox for a user
	By      Actor   `cbor:"2,keyasint"`
	ID      string  `cbor:"3,keyasint,omitempty"`
	Address string  `cbor:"4,keyasint,omitempty"`
}

func (c *SetAvatar) valid() bool {
	return hasAvatar(c.Room) && ValidName(c.By.User) && (c.ID == "" || ValidFileID(c.ID))
}

// Actor returns the user who sets the avatar.
func (c *SetAvatar) Actor() UserKey { return c.By.in(c.Room) }

// AbandonFile makes an unattached file due, and frees its quota.
type AbandonFile struct {
	File FileKey `cbor:"1,keyasint"`
}

func (c *AbandonFile) valid() bool { return c.File.isValid() }

// DropFiles deletes the records of those files that are due. Result.Count is their number.
type DropFiles struct {
	Files []FileKey `cbor:"1,keyasint"`
}

func (c *DropFiles) valid() bool {
	return !slices.ContainsFunc(c.Files, func(k FileKey) bool { return !k.isValid() })
}

// Object names the objects of one file in a bucket.
type Object struct {
	NS      string `cbor:"1,keyasint"`
	Name    string `cbor:"2,keyasint"` // without the ending of a thumbnail
	Subject string `cbor:"3,keyasint"` // of the markers that name its owner; see package owner
}

// PostponeDeletions records objects that this cluster must delete once it owns them.
type PostponeDeletions struct {
	Objects []Object `cbor:"1,keyasint"`
	AreDone bool     `cbor:"2,keyasint,omitempty"` // the objects are deleted, so their records go
}

func (c *PostponeDeletions) valid() bool {
	return !slices.ContainsFunc(c.Objects, func(o Object) bool {
		return !ValidName(o.NS) || !ValidName(o.Name) || !ValidName(o.Subject)
	})
}
